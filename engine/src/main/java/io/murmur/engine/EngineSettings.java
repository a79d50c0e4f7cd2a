package io.murmur.engine;

import io.murmur.antientropy.SyncSettings;
import io.murmur.datatypes.page.PageSettings;
import io.murmur.handoff.HintSettings;
import io.murmur.model.ring.Member;
import io.murmur.quorum.common.QuorumSettings;
import io.murmur.spi.HeapShare;
import io.murmur.storage.StoreSettings;
import java.time.Duration;
import java.util.function.IntFunction;

/**
 * Settings of an {@link Engine}.
 *
 * @param self this node's entry in the ring
 * @param quorum returns the quorum settings for a shard index
 * @param hints returns the hinted handoff settings for a shard index
 * @param sync returns the anti-entropy settings for a shard index
 * @param hintsEnabled whether to store hints for unreachable replicas
 * @param inspectionTimeout how long {@link ReplicaInspector} waits for replicas to reply
 * @param minKeysPerReport minimum number of changed keys, per shard in the cluster, for which the change feed takes the
 *     values from the replicas' change reports; fewer keys are cheaper to read directly
 * @param cleanupDelay time between the end of a ring change and the {@link Cleanup}, in which earlier requests finish
 * @param heapBytes the size of the node's heap, from which each {@link HeapShare} is computed
 */
public record EngineSettings(
        Member self,
        Membership.Settings membership,
        StoreSettings store,
        IntFunction<QuorumSettings> quorum,
        IntFunction<HintSettings> hints,
        IntFunction<SyncSettings> sync,
        boolean hintsEnabled,
        Duration inspectionTimeout,
        int minKeysPerReport,
        Duration cleanupDelay,
        PageSettings pages,
        long heapBytes) {}
