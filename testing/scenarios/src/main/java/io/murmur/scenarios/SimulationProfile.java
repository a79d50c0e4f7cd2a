package io.murmur.scenarios;

import io.murmur.cluster.Hints;
import io.murmur.model.CacheSettings;
import io.murmur.model.CacheSizeLimit;
import io.murmur.simulation.AtomicScenario;
import io.murmur.simulation.ChangeScenario;
import io.murmur.simulation.ClusterScenario;
import io.murmur.simulation.CutsScenario;
import io.murmur.simulation.HealingScenario;
import io.murmur.simulation.PermitScenario;
import io.murmur.simulation.QueueWorkload;
import io.murmur.simulation.RegionScenario;
import io.murmur.simulation.ScenarioSettings;
import io.murmur.simulation.SeedRunner;
import io.murmur.simulation.TagScenario;
import io.murmur.simulation.TransactionScenario;
import io.murmur.simulation.UpgradeScenario;
import java.time.Duration;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Node configurations for simulations (hint window, tombstone retention, repair mechanisms and cache size limits), and
 * factories for the scenarios that use them.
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

    /** Like {@link #BOUNDED_TTL}, with a size limit in bytes. */
    BYTES_TTL(smallByteLimit(CacheSizeLimit.Eviction.TTL)),

    /** {@link SuddenEvictions} evicts values during atomic operations, and reads skip the Paxos prepare phase. */
    YOUNG_MARKS(largeEntryLimit()),

    /** {@link SuddenEvictions} evicts values that are older than the purge boundary. */
    OLD_MARKS(largeEntryLimit()),

    /** Atomic operations run at LOCAL_SERIAL, and plain writes at LOCAL_QUORUM. */
    REGIONAL(BRIEF.hintWindow, BRIEF.purgeAfter, 0),

    /** Like {@link #BRIEF}, and unreachable pages are deleted. */
    PAGED(BRIEF.hintWindow, BRIEF.purgeAfter, 0),
    /** Like {@link #PAGED}, with larger memtables, so that not every change of a stream causes a flush. */
    QUEUES(BRIEF.hintWindow, BRIEF.purgeAfter, 0),

    /** Like {@link #HINTS_ALONE}, and unreachable pages are deleted. */
    PAGED_WITHOUT_REPAIR(LONG.hintWindow, LONG.purgeAfter, 0),

    /** Like {@link #PAGED}, with a size limit that the roots alone would not reach. */
    PAGED_BYTES(new CacheSizeLimit(3_000, Long.MAX_VALUE, CacheSizeLimit.Eviction.LFU)),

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

    private ScenarioSettings scenario() {
        return scenario(false);
    }

    private ScenarioSettings scenario(boolean hasConsumers) {
        return scenario(hasConsumers, false);
    }

    private ScenarioSettings scenario(boolean hasConsumers, boolean changesReplicas) {
        // With OLD_MARKS, values must be older than the eviction marks by the time of the final reads.
        Duration settling = Duration.ofSeconds(this == OLD_MARKS ? 40 : 3);
        return new ScenarioSettings(
                sloppyFraction,
                settling,
                purgeAfter,
                true,
                true,
                eviction,
                this == KEPT,
                hasConsumers,
                changesReplicas);
    }

    static SimulationProfile of(long seed) {
        return seed % 3 == 0 ? LONG : BRIEF;
    }

    /** Returns the caches of a node. */
    Map<String, CacheSettings> caches(Mutant mutant) {
        CacheSizeLimit sizeLimit =
                mutant.unlessDisabled().mutateSizeLimit(new CacheSizeLimit(maxBytes, maxEntries, eviction));
        return sizeLimit.isBounded()
                ? ClusterScenario.CACHES.values().stream()
                        .collect(Collectors.toMap(CacheSettings::name, cache -> cache.withSizeLimit(sizeLimit)))
                : ClusterScenario.CACHES;
    }

    /** Returns the hint store to use, which discards all hints for {@link #ROUNDS_ALONE}. */
    Hints hints(Hints real) {
        return this == ROUNDS_ALONE ? Hints.NONE : real;
    }

    boolean hasCollections() {
        return this == PAGED || this == QUEUES || this == PAGED_WITHOUT_REPAIR || this == PAGED_BYTES;
    }

    /** Returns whether anti-entropy is enabled. */
    boolean hasAntiEntropy() {
        return this != HINTS_ALONE && this != PAGED_WITHOUT_REPAIR;
    }

    SeedRunner.Scenario healing(Mutant mutant, boolean hasConsumers) {
        return (seed, transcript) ->
                HealingScenario.run(seed, hasConsumers, MurmurProcess.with(mutant, this), transcript);
    }

    static SeedRunner.Scenario cluster(Mutant mutant) {
        return (seed, transcript) ->
                ClusterScenario.run(seed, of(seed).scenario(), MurmurProcess.with(mutant, of(seed)), transcript);
    }

    /** Returns the scenario with size-limited caches. The ring changes in every fifth seed. */
    static SeedRunner.Scenario bounded(Mutant mutant) {
        return (seed, transcript) -> {
            SimulationProfile profile = evicting(seed);
            return seed % 5 == 0
                    ? ChangeScenario.run(seed, profile.scenario(), MurmurProcess.changing(mutant, profile), transcript)
                    : ClusterScenario.run(seed, profile.scenario(), MurmurProcess.with(mutant, profile), transcript);
        };
    }

    /**
     * Returns the scenario with atomic operations on size-limited caches. The ring changes in every fifth seed, and
     * four seeds in eleven use {@link SuddenEvictions}.
     */
    static SeedRunner.Scenario atomicBounded(Mutant mutant) {
        return (seed, transcript) -> {
            SimulationProfile profile = seed % 11 < 2 ? YOUNG_MARKS : seed % 11 < 4 ? OLD_MARKS : evicting(seed);
            return seed % 5 == 0
                    ? AtomicScenario.run(seed, profile.scenario(), MurmurProcess.changing(mutant, profile), transcript)
                    : AtomicScenario.run(seed, profile.scenario(), MurmurProcess.with(mutant, profile), transcript);
        };
    }

    /** Selects an eviction profile by the seed modulo 7, independently of the choices that use moduli 2 to 5. */
    private static SimulationProfile evicting(long seed) {
        return switch ((int) (seed % 7)) {
            case 0, 1 -> BOUNDED_LFU;
            case 2 -> BYTES_LFU;
            case 3 -> BOUNDED;
            case 4 -> BYTES;
            case 5 -> BOUNDED_TTL;
            default -> BYTES_TTL;
        };
    }

    /** Returns the scenario with client-side caching. The ring changes in every fifth seed. */
    static SeedRunner.Scenario clientCaching(Mutant mutant) {
        return (seed, transcript) -> seed % 5 == 0
                ? ChangeScenario.run(seed, KEPT.scenario(), MurmurProcess.changing(mutant, KEPT), transcript)
                : ClusterScenario.run(seed, KEPT.scenario(), MurmurProcess.with(mutant, KEPT), transcript);
    }

    /** Returns the scenario with change-feed consumers. The ring changes in every fifth seed. */
    static SeedRunner.Scenario changeFeed(Mutant mutant, boolean isAtomic, boolean isBounded) {
        return (seed, transcript) -> {
            SimulationProfile profile = isBounded ? evicting(seed) : seed % 3 == 0 ? FOLLOWED_BRIEFLY : FOLLOWED;
            ScenarioSettings settings = profile.scenario(true);
            if (isAtomic) {
                return seed % 5 == 0
                        ? AtomicScenario.run(seed, settings, MurmurProcess.changing(mutant, profile), transcript)
                        : AtomicScenario.run(seed, settings, MurmurProcess.with(mutant, profile), transcript);
            }
            return seed % 5 == 0
                    ? ChangeScenario.run(seed, settings, MurmurProcess.changing(mutant, profile), transcript)
                    : ClusterScenario.run(seed, settings, MurmurProcess.with(mutant, profile), transcript);
        };
    }

    /** Returns the scenario with atomic operations. Ring changes are slow, so only every fifth seed has them. */
    static SeedRunner.Scenario atomic(Mutant mutant) {
        return (seed, transcript) -> seed % 5 == 0
                ? atomicChanges(mutant).run(seed, transcript)
                : AtomicScenario.run(seed, of(seed).scenario(), MurmurProcess.with(mutant, of(seed)), transcript);
    }

    /** Returns the scenario with atomic operations in one of two regions. The ring changes in every fifth seed. */
    static SeedRunner.Scenario regions(Mutant mutant) {
        return (seed, transcript) -> seed % 5 == 0
                ? RegionScenario.run(seed, REGIONAL.scenario(), MurmurProcess.changing(mutant, REGIONAL), transcript)
                : RegionScenario.run(seed, REGIONAL.scenario(), MurmurProcess.with(mutant, REGIONAL), transcript);
    }

    /** Returns the scenario with a queue view. The ring changes in every third seed. */
    static SeedRunner.Scenario queues(Mutant mutant) {
        return (seed, transcript) -> seed % 3 == 0
                ? ChangeScenario.run(
                        seed, QUEUES.scenario(), MurmurProcess.changing(mutant, QUEUES), QueueWorkload::new, transcript)
                : ClusterScenario.run(
                        seed, QUEUES.scenario(), MurmurProcess.with(mutant, QUEUES), QueueWorkload::new, transcript);
    }

    /** Returns the scenario with locks, semaphores and rate limiters. The ring changes in every third seed. */
    static SeedRunner.Scenario locks(Mutant mutant) {
        return (seed, transcript) -> seed % 3 == 0
                ? PermitScenario.run(seed, BRIEF.scenario(), MurmurProcess.changing(mutant, BRIEF), transcript)
                : PermitScenario.run(seed, BRIEF.scenario(), MurmurProcess.with(mutant, BRIEF), transcript);
    }

    /** Returns the scenario with transactions. Of five seeds, one changes the ring, and another also upgrades. */
    static SeedRunner.Scenario transactions(Mutant mutant) {
        return (seed, transcript) -> switch ((int) (seed % 5)) {
            case 0 ->
                TransactionScenario.run(
                        seed, of(seed).scenario(), MurmurProcess.changing(mutant, of(seed)), transcript);
            case 4 ->
                TransactionScenario.run(
                        seed, of(seed).scenario(), MurmurProcess.upgrading(mutant, of(seed)), transcript);
            default ->
                TransactionScenario.run(seed, of(seed).scenario(), MurmurProcess.with(mutant, of(seed)), transcript);
        };
    }

    /**
     * Returns the scenario with large collections. Caches evict in every third seed. Of five seeds, one changes the ring,
     * and another also upgrades.
     */
    static SeedRunner.Scenario collections(Mutant mutant) {
        return (seed, transcript) -> {
            SimulationProfile profile = seed % 3 == 0 ? PAGED_BYTES : PAGED;
            ScenarioSettings settings = profile.scenario();
            return switch ((int) (seed % 5)) {
                case 0 ->
                    ChangeScenario.run(
                            seed,
                            settings,
                            MurmurProcess.changing(mutant, profile),
                            CollectionWorkload::new,
                            transcript);
                case 4 ->
                    UpgradeScenario.run(
                            seed,
                            settings,
                            MurmurProcess.upgrading(mutant, profile),
                            CollectionWorkload::new,
                            transcript);
                default ->
                    ClusterScenario.run(
                            seed, settings, MurmurProcess.with(mutant, profile), CollectionWorkload::new, transcript);
            };
        };
    }

    /** Returns the scenario with tags. Caches evict in every fourth seed, and the ring changes in every fifth. */
    static SeedRunner.Scenario tags(Mutant mutant) {
        return (seed, transcript) -> {
            SimulationProfile profile = seed % 4 == 0 ? evicting(seed) : of(seed);
            return seed % 5 == 0
                    ? TagScenario.run(seed, profile.scenario(), MurmurProcess.changing(mutant, profile), transcript)
                    : TagScenario.run(seed, profile.scenario(), MurmurProcess.with(mutant, profile), transcript);
        };
    }

    /** Returns the scenario in which replication factors change. The seed modulo 11 selects the workload. */
    static SeedRunner.Scenario replicas(Mutant mutant) {
        return (seed, transcript) -> {
            int workload = (int) (seed % 11);
            SimulationProfile profile = switch (workload) {
                case 3 -> BRIEF;
                case 5 -> KEPT;
                case 6 -> seed % 3 == 0 ? FOLLOWED_BRIEFLY : FOLLOWED;
                case 7, 8 -> evicting(seed);
                case 9 -> seed % 2 == 0 ? YOUNG_MARKS : OLD_MARKS;
                default -> of(seed);
            };
            ScenarioSettings settings = profile.scenario(profile == FOLLOWED || profile == FOLLOWED_BRIEFLY, true);
            ChangeScenario.ClusterFactory factory = MurmurProcess.changing(mutant, profile);
            return switch (workload) {
                case 2, 8, 9, 10 -> AtomicScenario.run(seed, settings, factory, transcript);
                case 3 -> PermitScenario.run(seed, settings, factory, transcript);
                case 4 -> TagScenario.run(seed, settings, factory, transcript);
                default -> ChangeScenario.run(seed, settings, factory, transcript);
            };
        };
    }

    /** Returns the rolling upgrade. Two seeds in five also request a newer feature: changing replication factors. */
    static SeedRunner.Scenario upgrade(Mutant mutant) {
        return (seed, transcript) -> UpgradeScenario.run(
                seed, of(seed).scenario(false, seed % 5 < 2), MurmurProcess.upgrading(mutant, of(seed)), transcript);
    }

    static SeedRunner.Scenario atomicChanges(Mutant mutant) {
        return (seed, transcript) ->
                AtomicScenario.run(seed, of(seed).scenario(), MurmurProcess.changing(mutant, of(seed)), transcript);
    }

    static SeedRunner.Scenario cuts(Mutant mutant, boolean hasConsumers) {
        return (seed, transcript) ->
                CutsScenario.run(seed, hasConsumers, MurmurProcess.changing(mutant, of(seed)), transcript);
    }

    static SeedRunner.Scenario changes(Mutant mutant) {
        return (seed, transcript) ->
                ChangeScenario.run(seed, of(seed).scenario(), MurmurProcess.changing(mutant, of(seed)), transcript);
    }

    Duration hintWindow() {
        return hintWindow;
    }

    Duration purgeAfter() {
        return purgeAfter;
    }
}
