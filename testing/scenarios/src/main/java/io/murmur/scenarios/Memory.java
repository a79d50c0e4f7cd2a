package io.murmur.scenarios;

import io.murmur.cluster.Hints;
import io.murmur.model.CacheBudget;
import io.murmur.model.CacheSettings;
import io.murmur.simulation.AtomicScenario;
import io.murmur.simulation.ChangeScenario;
import io.murmur.simulation.ClusterScenario;
import io.murmur.simulation.CutsScenario;
import io.murmur.simulation.HealingScenario;
import io.murmur.simulation.ScenarioSettings;
import io.murmur.simulation.Seeds;
import java.time.Duration;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * How long the nodes of a run keep what others miss, and their dead; and by what they become equal. Two things cannot be tried in one run: that much is forgotten, for which
 * the hint window must be short; and that hints count as acknowledgements, which outlast no window.
 */
enum Memory {
    /** Hints are dropped after some seconds, and left to anti-entropy; soon after, the dead are forgotten. */
    BRIEF(Duration.ofSeconds(6), Duration.ofSeconds(8), 0),

    /** Hints are kept for longer than a run takes, and some writes count them. */
    LONG(Duration.ofMinutes(40), Duration.ofMinutes(45), 0.4),

    /** Owners compare nothing by themselves. */
    HINTS_ALONE(LONG.hintWindow, LONG.purgeAfter, 0),

    /** All hints are lost. */
    ROUNDS_ALONE(LONG.hintWindow, LONG.purgeAfter, 0),

    /** Caches have a budget of few values on each node, and evict the others. */
    BOUNDED(fewValues(CacheBudget.Eviction.LRU)),

    /** The same by S3-FIFO. */
    BOUNDED_LFU(fewValues(CacheBudget.Eviction.LFU)),

    /** The same, but that only values with a time to live go. */
    BOUNDED_TTL(fewValues(CacheBudget.Eviction.TTL)),

    /** As {@link #BOUNDED}, with a budget of bytes. */
    BYTES(fewBytes(CacheBudget.Eviction.LRU)),

    /** As {@link #BOUNDED_LFU}, with a budget of bytes. */
    BYTES_LFU(fewBytes(CacheBudget.Eviction.LFU)),

    /** As {@link #BOUNDED_TTL}, with a budget of bytes. */
    BYTES_TTL(fewBytes(CacheBudget.Eviction.TTL)),

    /** {@link SuddenEvictions} take values while atomic operations change them, and reads ask for no promises. */
    YOUNG_MARKS(mostValues()),

    /** {@link SuddenEvictions} take values that the purge boundary has passed. */
    OLD_MARKS(mostValues()),

    /** Clients keep what they have read until they are told that it has changed. */
    KEPT(BRIEF.hintWindow, BRIEF.purgeAfter, 0),

    /** Clients follow all changes. */
    FOLLOWED(LONG.hintWindow, LONG.purgeAfter, 0.2),

    /** The same, while deletions are soon forgotten. */
    FOLLOWED_BRIEFLY(BRIEF.hintWindow, BRIEF.purgeAfter, 0);

    private final Duration hintWindow;
    private final Duration purgeAfter;
    private final double looseShare;
    private final long maxBytes;
    private final long maxEntries;
    private final CacheBudget.Eviction eviction;

    Memory(Duration hintWindow, Duration purgeAfter, double looseShare) {
        this(
                hintWindow,
                purgeAfter,
                looseShare,
                new CacheBudget(Long.MAX_VALUE, Long.MAX_VALUE, CacheBudget.Eviction.NONE));
    }

    Memory(CacheBudget budget) {
        this(Duration.ofSeconds(6), Duration.ofSeconds(8), 0, budget);
    }

    Memory(Duration hintWindow, Duration purgeAfter, double looseShare, CacheBudget budget) {
        this.maxBytes = budget.maxBytes();
        this.maxEntries = budget.maxEntries();
        this.eviction = budget.eviction();
        this.hintWindow = hintWindow;
        this.purgeAfter = purgeAfter;
        this.looseShare = looseShare;
    }

    private static CacheBudget fewValues(CacheBudget.Eviction eviction) {
        return new CacheBudget(Long.MAX_VALUE, 4, eviction);
    }

    private static CacheBudget mostValues() {
        return new CacheBudget(Long.MAX_VALUE, 20, CacheBudget.Eviction.LRU);
    }

    /** Returns room for two to four values. */
    private static CacheBudget fewBytes(CacheBudget.Eviction eviction) {
        return new CacheBudget(256, Long.MAX_VALUE, eviction);
    }

    private ScenarioSettings scenario() {
        return scenario(false);
    }

    private ScenarioSettings scenario(boolean isFollowed) {
        // Values are to be older than the marks when they are read for the last time.
        Duration settling = Duration.ofSeconds(this == OLD_MARKS ? 40 : 3);
        return new ScenarioSettings(looseShare, settling, purgeAfter, true, true, eviction, this == KEPT, isFollowed);
    }

    static Memory of(long seed) {
        return seed % 3 == 0 ? LONG : BRIEF;
    }

    /** Returns the caches of a node. */
    Map<String, CacheSettings> caches(PlantedBug bug) {
        CacheBudget budget = bug.inBudget(new CacheBudget(maxBytes, maxEntries, eviction));
        return budget.isBounded()
                ? ClusterScenario.CACHES.values().stream()
                        .collect(Collectors.toMap(CacheSettings::name, cache -> cache.within(budget)))
                : ClusterScenario.CACHES;
    }

    /** What is to keep hints. */
    Hints hints(Hints real) {
        return this == ROUNDS_ALONE ? Hints.NONE : real;
    }

    /** Whether owners compare what they hold. */
    boolean hasRounds() {
        return this != HINTS_ALONE;
    }

    Seeds.Scenario healing(PlantedBug bug) {
        return healing(bug, false);
    }

    Seeds.Scenario healing(PlantedBug bug, boolean isFollowed) {
        return (seed, transcript) -> HealingScenario.run(seed, isFollowed, MurmurProcess.with(bug, this), transcript);
    }

    static Seeds.Scenario cluster(PlantedBug bug) {
        return (seed, transcript) ->
                ClusterScenario.run(seed, of(seed).scenario(), MurmurProcess.with(bug, of(seed)), transcript);
    }

    /** The ring changes in every fifth seed. */
    static Seeds.Scenario bounded(PlantedBug bug) {
        return (seed, transcript) -> {
            Memory memory = evicting(seed);
            return seed % 5 == 0
                    ? ChangeScenario.run(seed, memory.scenario(), MurmurProcess.changing(bug, memory), transcript)
                    : ClusterScenario.run(seed, memory.scenario(), MurmurProcess.with(bug, memory), transcript);
        };
    }

    /** The ring changes in every fifth seed, and four seeds of eleven have {@link SuddenEvictions}. */
    static Seeds.Scenario atomicBounded(PlantedBug bug) {
        return (seed, transcript) -> {
            Memory memory = seed % 11 < 2 ? YOUNG_MARKS : seed % 11 < 4 ? OLD_MARKS : evicting(seed);
            return seed % 5 == 0
                    ? AtomicScenario.run(seed, memory.scenario(), MurmurProcess.changing(bug, memory), transcript)
                    : AtomicScenario.run(seed, memory.scenario(), MurmurProcess.with(bug, memory), transcript);
        };
    }

    /** By sevens, since seeds choose other things by twos to fives. */
    private static Memory evicting(long seed) {
        return switch ((int) (seed % 7)) {
            case 0, 1 -> BOUNDED_LFU;
            case 2 -> BYTES_LFU;
            case 3 -> BOUNDED;
            case 4 -> BYTES;
            case 5 -> BOUNDED_TTL;
            default -> BYTES_TTL;
        };
    }

    /** The ring changes in every fifth seed. */
    static Seeds.Scenario kept(PlantedBug bug) {
        return (seed, transcript) -> seed % 5 == 0
                ? ChangeScenario.run(seed, KEPT.scenario(), MurmurProcess.changing(bug, KEPT), transcript)
                : ClusterScenario.run(seed, KEPT.scenario(), MurmurProcess.with(bug, KEPT), transcript);
    }

    /** The ring changes in every fifth seed. */
    static Seeds.Scenario followed(PlantedBug bug, boolean isAtomic, boolean isBounded) {
        return (seed, transcript) -> {
            Memory memory = isBounded ? evicting(seed) : seed % 3 == 0 ? FOLLOWED_BRIEFLY : FOLLOWED;
            ScenarioSettings settings = memory.scenario(true);
            if (isAtomic) {
                return seed % 5 == 0
                        ? AtomicScenario.run(seed, settings, MurmurProcess.changing(bug, memory), transcript)
                        : AtomicScenario.run(seed, settings, MurmurProcess.with(bug, memory), transcript);
            }
            return seed % 5 == 0
                    ? ChangeScenario.run(seed, settings, MurmurProcess.changing(bug, memory), transcript)
                    : ClusterScenario.run(seed, settings, MurmurProcess.with(bug, memory), transcript);
        };
    }

    /** The ring changes in every fifth seed: those runs take longest. */
    static Seeds.Scenario atomic(PlantedBug bug) {
        return (seed, transcript) -> seed % 5 == 0
                ? atomicChanges(bug).run(seed, transcript)
                : AtomicScenario.run(seed, of(seed).scenario(), MurmurProcess.with(bug, of(seed)), transcript);
    }

    static Seeds.Scenario atomicChanges(PlantedBug bug) {
        return (seed, transcript) ->
                AtomicScenario.run(seed, of(seed).scenario(), MurmurProcess.changing(bug, of(seed)), transcript);
    }

    static Seeds.Scenario cuts(PlantedBug bug) {
        return cuts(bug, false);
    }

    static Seeds.Scenario cuts(PlantedBug bug, boolean isFollowed) {
        return (seed, transcript) ->
                CutsScenario.run(seed, isFollowed, MurmurProcess.changing(bug, of(seed)), transcript);
    }

    static Seeds.Scenario changes(PlantedBug bug) {
        return (seed, transcript) ->
                ChangeScenario.run(seed, of(seed).scenario(), MurmurProcess.changing(bug, of(seed)), transcript);
    }

    Duration hintWindow() {
        return hintWindow;
    }

    Duration purgeAfter() {
        return purgeAfter;
    }
}
