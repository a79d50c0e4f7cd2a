package io.murmur.scenarios;

import static io.murmur.simulation.BoundedCaches.withSizeLimit;

import io.murmur.model.CacheSettings;
import io.murmur.model.CacheSizeLimit;
import io.murmur.model.KeyEvent;
import io.murmur.simulation.ClusterScenario;
import io.murmur.simulation.DiscardedHints;
import io.murmur.simulation.ScenarioSettings;
import io.murmur.spi.Hints;
import java.time.Duration;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Node configurations for simulations (hint window, tombstone retention, repair mechanisms and cache size limits).
 *
 * <p>One profile cannot cover everything: frequent purges need a short hint window, while hints that count as
 * acknowledgements must not expire during the run.
 */
enum SimulationProfile {
    /** Hints expire after a few seconds, which leaves the repair to anti-entropy. Tombstones are purged soon after. */
    BRIEF(Duration.ofSeconds(6), Duration.ofSeconds(8), 0),

    /** Hints outlive the run, and some writes count them as acknowledgements. */
    LONG(Duration.ofMinutes(40), Duration.ofMinutes(45), 0.4),

    /** Anti-entropy is disabled, so replicas converge through hinted handoff only. */
    HINTS_ALONE(LONG.hintWindow, LONG.purgeAfter, 0),

    /** Like {@link #HINTS_ALONE}, with files for thousands of writes. */
    BULK(LONG.hintWindow, LONG.purgeAfter, 0),

    /** Like {@link #BULK}, with several shards on every node and the page sizes of a real node. */
    FULL_SIZE(LONG.hintWindow, LONG.purgeAfter, 0),

    /** Anti-entropy runs only every few minutes, as on a real node. Files hold thousands of writes. */
    RARE_REPAIRS(LONG.hintWindow, LONG.purgeAfter, 0),

    /**
     * Like {@link #BRIEF}, but copying is not throttled, so a ring change can take less than the term of a read lease.
     */
    QUICK_MOVES(BRIEF.hintWindow, BRIEF.purgeAfter, 0),

    /** All hints are discarded, so replicas converge through anti-entropy only. */
    ROUNDS_ALONE(LONG.hintWindow, LONG.purgeAfter, 0),

    /** Each cache holds a few entries per node, with LRU eviction. */
    BOUNDED(smallEntryLimit(CacheSizeLimit.Eviction.LRU)),

    /** Like {@link #BOUNDED}, with S3-FIFO eviction. */
    BOUNDED_LFU(smallEntryLimit(CacheSizeLimit.Eviction.LFU)),

    /** Like {@link #BOUNDED}, but only values with a TTL are evicted. */
    BOUNDED_TTL(smallEntryLimit(CacheSizeLimit.Eviction.TTL)),

    /** Like {@link #BOUNDED}, with a size limit in bytes. */
    BYTES(smallByteLimit(CacheSizeLimit.Eviction.LRU)),

    /** Like {@link #BOUNDED_LFU}, with a size limit in bytes. */
    BYTES_LFU(smallByteLimit(CacheSizeLimit.Eviction.LFU)),

    /** Like {@link #BYTES}, but only values with a TTL are evicted. */
    BYTES_TTL(smallByteLimit(CacheSizeLimit.Eviction.VOLATILE_LRU)),

    /** {@link SuddenEvictions} evicts values during atomic operations, and reads skip the Paxos prepare phase. */
    YOUNG_MARKS(largeEntryLimit()),

    /** {@link SuddenEvictions} evicts values that are older than the purge boundary. */
    OLD_MARKS(largeEntryLimit()),

    /** Like {@link #BRIEF}, and replicas {@linkplain TransactionInbox.LosingLocksAndVotes lose locks and votes}. */
    LOST_LOCKS(BRIEF.hintWindow, BRIEF.purgeAfter, 0),

    /** Atomic operations run at LOCAL_SERIAL, and plain writes at LOCAL_QUORUM. */
    REGIONAL(BRIEF.hintWindow, BRIEF.purgeAfter, 0),

    /** Like {@link #BRIEF}, and unreachable pages are deleted. */
    PAGED(BRIEF.hintWindow, BRIEF.purgeAfter, 0),
    /** Like {@link #PAGED}, with larger memtables, so that not every change of a stream causes a flush. */
    QUEUES(BRIEF.hintWindow, BRIEF.purgeAfter, 0),

    /** Like {@link #QUEUES}, with LRU eviction above a few more entries than there are queues. */
    BOUNDED_QUEUES(new CacheSizeLimit(Long.MAX_VALUE, 12, CacheSizeLimit.Eviction.LRU)),

    /** Like {@link #BOUNDED_QUEUES}, with S3-FIFO eviction and a size limit that the queues can exceed. */
    BYTES_QUEUES(new CacheSizeLimit(8_000, Long.MAX_VALUE, CacheSizeLimit.Eviction.LFU)),

    /** Like {@link #HINTS_ALONE}, and unreachable pages are deleted. */
    PAGED_WITHOUT_REPAIR(LONG.hintWindow, LONG.purgeAfter, 0),

    /** Like {@link #PAGED}, with a size limit that the roots alone would not reach. */
    PAGED_BYTES(new CacheSizeLimit(3_000, Long.MAX_VALUE, CacheSizeLimit.Eviction.LFU)),

    /** Like {@link #QUEUES}, with a Redis server and the page sizes of a real node. */
    REDIS(BRIEF.hintWindow, BRIEF.purgeAfter, 0),
    /** Like {@link #REDIS}, with keyspace notifications. */
    REDIS_EVENTS(BRIEF.hintWindow, BRIEF.purgeAfter, 0),
    /** Clients cache values until they receive an invalidation. */
    KEPT(BRIEF.hintWindow, BRIEF.purgeAfter, 0),

    /** Clients consume the change feed. */
    FOLLOWED(LONG.hintWindow, LONG.purgeAfter, 0.2),

    /** Like {@link #FOLLOWED}, with short tombstone retention. */
    FOLLOWED_BRIEFLY(BRIEF.hintWindow, BRIEF.purgeAfter, 0);

    private final Duration hintWindow;
    private final Duration purgeAfter;
    private final double sloppyFraction;
    private final long maxBytes;
    private final long maxEntries;
    private final CacheSizeLimit.Eviction eviction;

    SimulationProfile(Duration hintWindow, Duration purgeAfter, double sloppyFraction) {
        this(
                hintWindow,
                purgeAfter,
                sloppyFraction,
                new CacheSizeLimit(Long.MAX_VALUE, Long.MAX_VALUE, CacheSizeLimit.Eviction.NONE));
    }

    SimulationProfile(CacheSizeLimit sizeLimit) {
        this(Duration.ofSeconds(6), Duration.ofSeconds(8), 0, sizeLimit);
    }

    SimulationProfile(Duration hintWindow, Duration purgeAfter, double sloppyFraction, CacheSizeLimit sizeLimit) {
        this.maxBytes = sizeLimit.maxBytes();
        this.maxEntries = sizeLimit.maxEntries();
        this.eviction = sizeLimit.eviction();
        this.hintWindow = hintWindow;
        this.purgeAfter = purgeAfter;
        this.sloppyFraction = sloppyFraction;
    }

    private static CacheSizeLimit smallEntryLimit(CacheSizeLimit.Eviction eviction) {
        return new CacheSizeLimit(Long.MAX_VALUE, 4, eviction);
    }

    private static CacheSizeLimit largeEntryLimit() {
        return new CacheSizeLimit(Long.MAX_VALUE, 20, CacheSizeLimit.Eviction.LRU);
    }

    /** Returns a size limit that fits two to four values. */
    private static CacheSizeLimit smallByteLimit(CacheSizeLimit.Eviction eviction) {
        return new CacheSizeLimit(256, Long.MAX_VALUE, eviction);
    }

    ScenarioSettings settings(boolean hasConsumers, boolean changesReplicas) {
        // With OLD_MARKS, values must be older than the eviction marks by the time of the final reads.
        Duration settling = Duration.ofSeconds(this == OLD_MARKS ? 40 : 3);
        return new ScenarioSettings(
                sloppyFraction,
                settling,
                purgeAfter,
                SimulatedJavaClient::new,
                true,
                true,
                eviction,
                this == KEPT,
                hasConsumers,
                changesReplicas,
                false,
                false);
    }

    static SimulationProfile bySeed(long seed) {
        return seed % 3 == 0 ? LONG : BRIEF;
    }

    /** Returns the caches of a node. */
    Map<String, CacheSettings> caches(Mutant mutant) {
        if (this == REDIS_EVENTS) {
            return ClusterScenario.CACHES.values().stream()
                    .collect(Collectors.toMap(CacheSettings::name, SimulationProfile::withEvents));
        }
        CacheSizeLimit sizeLimit =
                mutant.mutation().mutateSizeLimit(new CacheSizeLimit(maxBytes, maxEntries, eviction));
        return sizeLimit.isBounded()
                ? ClusterScenario.CACHES.values().stream()
                        .collect(Collectors.toMap(CacheSettings::name, cache -> withSizeLimit(cache, sizeLimit)))
                : ClusterScenario.CACHES;
    }

    private static CacheSettings withEvents(CacheSettings cache) {
        return new CacheSettings(
                cache.name(),
                cache.replicas(),
                cache.readLevel(),
                cache.writeLevel(),
                cache.durability(),
                cache.timeToLive(),
                cache.sizeLimit(),
                KeyEvent.parse("Kg$l"),
                cache.isCompressed(),
                cache.hasReadLeases(),
                cache.idleSeconds());
    }

    /** Returns the hint store to use, which discards all hints for {@link #ROUNDS_ALONE}. */
    Hints hints(Hints real) {
        return this == ROUNDS_ALONE ? new DiscardedHints() : real;
    }

    /** Returns whether nodes cache rows. If they do, the few keys of a run are hardly ever read from SSTables. */
    boolean hasRowCache() {
        return this != LONG;
    }

    boolean hasQueues() {
        return this == QUEUES || this == BOUNDED_QUEUES || this == BYTES_QUEUES;
    }

    boolean hasRedisPort() {
        return this == REDIS || this == REDIS_EVENTS;
    }

    private boolean hasCollections() {
        return this == PAGED || hasQueues() || this == PAGED_WITHOUT_REPAIR || this == PAGED_BYTES;
    }

    /** Returns whether unreachable pages and old decision records are deleted. */
    boolean hasSweepers() {
        return hasCollections() || hasRedisPort() || this == LOST_LOCKS || this == REGIONAL;
    }

    /** Returns whether anti-entropy is enabled. */
    boolean hasAntiEntropy() {
        return this != HINTS_ALONE && this != BULK && this != FULL_SIZE && this != PAGED_WITHOUT_REPAIR;
    }

    /** Selects an eviction profile by the seed modulo 7, independently of the choices that use moduli 2 to 5. */
    static SimulationProfile evicting(long seed) {
        return switch ((int) (seed % 7)) {
            case 0, 1 -> BOUNDED_LFU;
            case 2 -> BYTES_LFU;
            case 3 -> BOUNDED;
            case 4 -> BYTES;
            case 5 -> BOUNDED_TTL;
            default -> BYTES_TTL;
        };
    }

    Duration hintWindow() {
        return hintWindow;
    }

    Duration purgeAfter() {
        return purgeAfter;
    }
}
