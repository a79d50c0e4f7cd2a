package io.murmur.node.config;

import com.google.common.collect.Comparators;
import io.murmur.model.CacheSettings;
import io.murmur.model.Limits;
import io.murmur.node.memory.MemoryPlan;
import io.murmur.peer.ExternalAddress;
import io.murmur.redis.RespSettings;
import io.murmur.security.SecuritySettings;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The validated configuration of a node. {@link Setting} describes each value.
 *
 * @param redis the settings of Redis commands, which the scripts of Java clients use even without a Redis port
 * @param external null if this node has no external address
 * @param fixedSettings this node's values for {@link io.murmur.model.ring.Ring#fixedSettings}
 * @param security null if security is off
 * @param audit null if there is no audit log
 * @param rawValues the raw value and the source of every setting
 */
public record NodeConfiguration(
        String cluster,
        String name,
        Path data,
        String host,
        String advertisedHost,
        int port,
        String httpHost,
        int httpPort,
        List<String> httpAllowedHosts,
        @Nullable Secret httpToken,
        @Nullable Path httpTokenFile,
        RespSettings redis,
        boolean isRespEnabled,
        @Nullable ExternalAddress external,
        List<Subnet> internalNetworks,
        String region,
        String zone,
        int weight,
        List<String> seeds,
        int initialNodes,
        Duration foundingDelay,
        boolean join,
        String replace,
        RejoinPolicy rejoin,
        String instanceId,
        int partitions,
        int replicas,
        Map<String, String> fixedSettings,
        Map<String, CacheSettings> caches,
        long maxBytes,
        Limits limits,
        Duration readTimeout,
        Duration writeTimeout,
        Duration maxClockDrift,
        Duration drainTimeout,
        int maxPending,
        double hedgeShare,
        Duration slowRequestThreshold,
        long streamingBytesPerSecond,
        Duration repairInterval,
        boolean hints,
        Duration hintWindow,
        MemoryPlan memory,
        int minShardThreads,
        int logSegmentBytes,
        Duration syncInterval,
        double freeDiskFloor,
        @Nullable SecuritySettings security,
        @Nullable AuditSettings audit,
        List<SettingValue> rawValues) {

    public static final String DEFAULT_REGION = "region-1";
    public static final String DEFAULT_ZONE = "zone-a";

    /**
     * Caps the purge margin that is derived from the hint window. The margin delays the purging of tombstones, to allow
     * for clock drift and for hints that are in flight when the window ends.
     */
    private static final Duration MAX_PURGE_MARGIN = Duration.ofMinutes(10);

    private static final Duration MIN_PURGE_MARGIN = Duration.ofSeconds(5);

    /** Returns the minimum age at which tombstones and expired cells are purged: the hint window plus a margin. */
    public Duration purgeAfter() {
        Duration margin = Comparators.min(hintWindow.dividedBy(10), MAX_PURGE_MARGIN);
        return hintWindow.plus(
                Comparators.max(margin, maxClockDrift.multipliedBy(4).plus(MIN_PURGE_MARGIN)));
    }

    /** Returns the {@code host:port} at which peers and internal clients reach this node. */
    public String address() {
        return advertisedHost + ":" + port;
    }

    /** Returns whether a client that connects from this address is given the nodes' external addresses. */
    public boolean isExternalClient(@Nullable SocketAddress client) {
        return external != null
                && client instanceof InetSocketAddress remote
                && internalNetworks.stream().noneMatch(network -> network.contains(remote.getAddress()));
    }

    /** Returns whether the seeds list this node by its own address. If no seeds are configured, it is the only seed. */
    public boolean isSeed() {
        return seeds.isEmpty() || seeds.contains(address()) || seeds.contains(host + ":" + port);
    }

    /** Returns whether this node is a cluster of its own: it creates one without a request, and rejects all peers. */
    public boolean isStandalone() {
        return seeds.isEmpty() && initialNodes == 1;
    }

    /** Returns whether {@code initial-nodes} is set, and not derived from the number of seeds. */
    public boolean hasInitialNodes() {
        return rawValues.stream()
                .anyMatch(raw -> raw.setting() == Setting.INITIAL_NODES
                        && Long.parseLong(raw.value().strip()) > 0);
    }

    /** Returns the seed addresses, excluding this node's. */
    public List<String> otherSeeds() {
        return seeds.stream()
                .filter(seed -> !seed.equals(address()) && !seed.equals(host + ":" + port))
                .toList();
    }

    /** Returns the number of event loops. */
    public int shards() {
        return memory.shards();
    }

    /** Returns the number of threads that run the event loops under load. */
    public int maxShardThreads() {
        return Math.clamp(Runtime.getRuntime().availableProcessors(), minShardThreads, shards());
    }

    /** Returns the settings of the Redis port, or null if it is disabled. */
    public @Nullable RespSettings resp() {
        return isRespEnabled ? redis : null;
    }
}
