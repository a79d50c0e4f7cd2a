package io.murmur.node;

import io.murmur.antientropy.SyncSettings;
import io.murmur.datatypes.page.PageSettings;
import io.murmur.datatypes.tree.TreeShape;
import io.murmur.engine.Cleanup;
import io.murmur.engine.EngineSettings;
import io.murmur.engine.Membership;
import io.murmur.gossip.GossipSettings;
import io.murmur.handoff.HintSettings;
import io.murmur.model.NodeId;
import io.murmur.model.Slots;
import io.murmur.model.ring.Caches;
import io.murmur.model.ring.ClusterVersion;
import io.murmur.model.ring.Member;
import io.murmur.node.config.NodeConfiguration;
import io.murmur.quorum.common.QuorumSettings;
import io.murmur.redis.monitor.SlowLog;
import io.murmur.spi.HeapShare;
import io.murmur.storage.StoreSettings;
import java.time.Duration;
import java.util.Collections;
import java.util.List;

/** Derives the engine's settings from the node configuration. */
final class EngineConfiguration {

    /** How long to wait for replies when inspecting the replicas of a key. */
    private static final Duration INSPECTION_TIMEOUT = Duration.ofMillis(500);

    /** The cost of requesting one change report, expressed as the number of key reads that cost about the same. */
    private static final int MIN_KEYS_PER_REPORT = 4;

    private final NodeConfiguration configuration;
    private final Caches caches;
    private final SlowLog slowLog;

    EngineConfiguration(NodeConfiguration configuration, Caches caches, SlowLog slowLog) {
        this.configuration = configuration;
        this.caches = caches;
        this.slowLog = slowLog;
    }

    /**
     * Derives the engine's settings from the node's configuration.
     *
     * @param generation a number that increases with each start of the node
     */
    static EngineSettings of(
            NodeConfiguration configuration,
            Caches caches,
            SlowLog slowLog,
            TreeShape pages,
            NodeId self,
            long generation) {
        EngineConfiguration parts = new EngineConfiguration(configuration, caches, slowLog);
        Member member = new Member(
                self,
                configuration.name(),
                configuration.advertisedHost(),
                configuration.port(),
                configuration.region(),
                configuration.zone(),
                configuration.weight());
        long heapBytes = configuration.memory().heapBytes();
        return new EngineSettings(
                member,
                parts.membership(member, generation),
                parts.store(),
                parts::quorum,
                index -> HintSettings.of(index, configuration.shards(), heapBytes, configuration.hintWindow()),
                parts::sync,
                configuration.hints(),
                INSPECTION_TIMEOUT,
                MIN_KEYS_PER_REPORT,
                Collections.max(List.of(Cleanup.MIN_DELAY, configuration.readTimeout(), configuration.writeTimeout())),
                PageSettings.of(pages, heapBytes),
                heapBytes);
    }

    /** Returns the shard that a slot belongs to. */
    static int shardOfSlot(NodeConfiguration configuration, int slot) {
        return slot * configuration.partitions() / Slots.COUNT % configuration.shards();
    }

    private Membership.Settings membership(Member self, long generation) {
        return new Membership.Settings(
                self,
                generation,
                configuration.isSeed(),
                configuration.isStandalone(),
                configuration.otherSeeds().size(),
                configuration.initialNodes(),
                configuration.foundingDelay(),
                configuration.partitions(),
                configuration.replicas(),
                configuration.fixedSettings(),
                configuration.join(),
                configuration.replace(),
                caches,
                GossipSettings.DEFAULT,
                ClusterVersion.SUPPORTED);
    }

    private StoreSettings store() {
        StoreSettings defaults = StoreSettings.of(configuration.shards(), slot -> shardOfSlot(configuration, slot));
        return new StoreSettings(
                configuration.shards(),
                defaults.shardOfSlot(),
                configuration.memory().memtableBytes(),
                configuration.memory().rowCacheBytes(),
                configuration.logSegmentBytes(),
                defaults.maxLogSegments(),
                configuration.syncInterval(),
                // One batch fills while another is logged.
                Math.min(
                        defaults.maxPendingBytes(),
                        configuration.memory().bytes(HeapShare.COMMIT_LOG) / 2 / configuration.shards()),
                configuration.freeDiskFloor(),
                StoreSettings.DEFAULT_PURGE_INTERVAL);
    }

    private QuorumSettings quorum(int index) {
        QuorumSettings defaults = QuorumSettings.of(caches, index);
        return new QuorumSettings(
                caches,
                configuration.limits(),
                configuration.readTimeout(),
                configuration.writeTimeout(),
                configuration.maxClockDrift(),
                configuration.maxPending(),
                defaults.maxReplyBytes(),
                configuration.hedgeShare(),
                defaults.backgroundRepairShare(),
                configuration.purgeAfter(),
                slowLog::thresholdNanos,
                index,
                configuration.shards(),
                configuration.memory().heapBytes());
    }

    private SyncSettings sync(int index) {
        return SyncSettings.of(
                index,
                configuration.shards(),
                configuration.streamingBytesPerSecond() / configuration.shards(),
                configuration.repairInterval(),
                configuration.purgeAfter(),
                caches::replicas);
    }
}
