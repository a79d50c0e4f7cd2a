package io.murmur.engine;

import io.murmur.antientropy.SyncSettings;
import io.murmur.handoff.HintSettings;
import io.murmur.model.ring.Member;
import io.murmur.quorum.common.QuorumSettings;
import io.murmur.storage.StoreSettings;
import java.time.Duration;
import java.util.function.IntFunction;

/**
 * Settings of an {@link Engine}.
 *
 * @param self this node, as its cluster is to know it
 * @param quorum by shard
 * @param hints by shard
 * @param sync by shard
 * @param keepsHints whether writes are kept for owners that are away
 * @param copiesTimeout how long owners may take to say which version of a key they hold
 * @param keysWorthAReport followers are told of values when there are so many keys for each shard of the cluster: fewer cost less to read
 */
public record EngineSettings(
        Member self,
        Membership.Settings membership,
        StoreSettings store,
        IntFunction<QuorumSettings> quorum,
        IntFunction<HintSettings> hints,
        IntFunction<SyncSettings> sync,
        boolean keepsHints,
        Duration copiesTimeout,
        int keysWorthAReport) {}
