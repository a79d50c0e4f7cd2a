package io.murmur.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.simulation.SeedRunner;
import io.murmur.simulation.Transcript;
import java.io.IOException;
import java.io.InputStream;
import java.util.EnumSet;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Properties;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Verifies that the simulator kills every mutant in {@link Mutant}.
 *
 * <p>The test replays the seed stored for the mutant in {@code killing-seeds.properties}. A change to the protocol can
 * alter what a seed does. If the stored seed no longer kills its mutant, the test searches for another one and prints
 * the line to store.
 */
class MutantsTest {

    private static final String FILE = "killing-seeds.properties";
    private static final int MAX_SEED = 200;
    private static final Properties STORED_SEEDS = new Properties();

    @BeforeAll
    static void loadStoredSeeds() throws IOException {
        try (InputStream in = Objects.requireNonNull(MutantsTest.class.getResourceAsStream("/" + FILE))) {
            STORED_SEEDS.load(in);
        }
    }

    static Set<Mutant> mutants() {
        return EnumSet.complementOf(EnumSet.of(
                Mutant.NONE,
                // Killed by RetriedOperationTest.
                Mutant.OMIT_KEY_HISTORY,
                Mutant.IGNORE_OVERWRITTEN_RESULTS,
                // Killed by TtlOperationsTest.
                Mutant.REPLACE_DROPS_TTL,
                Mutant.REPEAT_RETRIED_TOUCH,
                Mutant.DROP_LARGE_RESULTS,
                Mutant.HIDE_EXPIRED_STUBS,
                // Killed by ConflictingSettingsTest.
                Mutant.USE_CONFIGURED_CACHES,
                Mutant.OMIT_FIXED_SETTINGS,
                // Killed by FinalizationTest.
                Mutant.FORGET_VERSION_PLEDGE,
                Mutant.FINALIZE_WITH_OUTDATED_NODE,
                Mutant.FOUND_WITH_NEWEST_VERSION,
                // Killed by ViewRulesTest.
                Mutant.REPEAT_RETRIED_VIEW_OPERATION,
                Mutant.RECORD_POSTPONED_ATTEMPT,
                // Killed by LockRulesTest.
                Mutant.SKIP_LOCK_QUEUE,
                Mutant.FORGET_CANCELLED_CLAIM,
                Mutant.COMPARE_MONOTONIC_CLOCKS,
                Mutant.EXPIRE_PERMITS_BY_CLUSTER_TIME,
                Mutant.FORGET_LAST_TOKEN,
                // Killed by RegionLossTest.
                Mutant.RECOVER_WITHOUT_ALL_SURVIVORS,
                Mutant.FORGET_RECOVERY_VOTE,
                Mutant.ADOPT_RING_OF_LOST_NODES,
                Mutant.TRUST_FENCED_NODES,
                Mutant.IGNORE_THE_FENCE,
                Mutant.ACCEPT_RING_WITHOUT_FENCES,
                // Killed by ReplicationChangeTest.
                Mutant.IGNORE_NEXT_FACTOR,
                Mutant.KEEP_FACTOR_ON_REROUTE,
                // Killed by SharedTransactionTest.
                Mutant.GUEST_ASSUMES_ABORT,
                Mutant.GUEST_ASSUMES_COMMIT,
                Mutant.GUEST_ACCEPTS_ANY_OUTCOME,
                Mutant.HOST_IGNORES_LOST_LOCK,
                Mutant.HOST_OFFERS_TRANSACTION_TWICE,
                Mutant.TREAT_MISSING_RECEIPT_AS_OLD,
                Mutant.SKIP_TRANSACTION_FENCE,
                // Killed by CrossSlotTransactionTest.
                Mutant.SKIP_READ_VALIDATION,
                Mutant.LOCK_CHANGED_KEY,
                Mutant.SKIP_LOCK_VALIDATION,
                Mutant.LOCK_NAMES_WRONG_DECISION,
                Mutant.WAIT_FOR_OLDER_TRANSACTION,
                Mutant.DECIDE_IN_CLEARED_CACHE,
                Mutant.HIDE_GUESSED_KEYS,
                // Killed by PageRulesTest.
                Mutant.WRITE_PAGES_AT_ONE,
                Mutant.WRITE_PAGES_DURING_BACKUP,
                Mutant.READ_PAGES_AT_ONE,
                Mutant.DROP_UNWRITTEN_PAGES,
                Mutant.SKIP_OWNER_RECORD,
                Mutant.FLUSH_OVERWRITES_OWNER,
                Mutant.RENAME_KEEPS_OWNER,
                Mutant.RETIRE_CHANGED_OWNER,
                Mutant.SKIP_ROOT_FENCE,
                Mutant.UPLOAD_WITHOUT_LEASE,
                Mutant.COMMIT_EXPIRED_UPLOAD,
                Mutant.KEEP_UNCOMMITTED_PAGES,
                Mutant.SWEEP_IN_ONE_REGION,
                Mutant.SWEEP_WITHOUT_GRACE,
                Mutant.IGNORE_LATE_PAGES,
                // Killed by WatchTest.
                Mutant.WATCH_COMPARES_VALUES,
                Mutant.REWRITE_COUNTS_AS_CHANGE,
                // Killed by ClockErrorsTest.
                Mutant.USE_THE_SYSTEM_CLOCK,
                Mutant.AGREE_WITH_EVERY_CLOCK,
                Mutant.IGNORE_HIGH_WATER_MARKS,
                // Killed by NearCacheBoundTest.
                Mutant.HIDE_INVALIDATION_GAPS,
                Mutant.CONFIRM_WITHOUT_REPLICAS,
                Mutant.OMIT_MARKS_FROM_INVALIDATIONS,
                Mutant.IGNORE_MESSAGES_OF_SILENT_NODES,
                // Killed by TagRecordsTest.
                Mutant.READ_TAGS_AT_ONE,
                Mutant.SKIP_TAG_EXTENSION,
                // Killed by RegionRulesTest.
                Mutant.KEEP_RESULTS_IN_REGION,
                Mutant.IGNORE_REGIONS,
                Mutant.OMIT_REGION_FROM_LOCKS,
                // Killed by CleanupTest.
                Mutant.SKIP_CLEANUP,
                Mutant.SKIP_HANDOVER,
                Mutant.HAND_OVER_OLD_CELLS,
                Mutant.KEEP_DIGESTS_AFTER_CLEANUP,
                Mutant.CONTINUE_CLEANUP_AFTER_RETURN,
                // Killed by HotKeysTest.
                Mutant.SKIP_RENEWALS_WHEN_BEHIND,
                // Killed by LockedKeyListingTest.
                Mutant.LIST_LOCKS_AS_VALUES,
                Mutant.SKIP_UNCOUNTED_PARTITIONS,
                // Killed by KeyCountsAndPatternsTest.
                Mutant.COMPARE_ONLY_KEY_COUNTS,
                Mutant.COUNT_EXPIRED_KEYS,
                Mutant.END_LISTING_AT_UNMATCHED_KEY,
                // Killed by EvictionRaceTest.
                Mutant.EVICTION_BYPASSES_ACCEPTOR,
                // Killed by OldHintTest.
                Mutant.ACCEPT_EXPIRED_HINT,
                // Killed by StaleCoordinatorTest.
                Mutant.IGNORE_ACCEPT_CONDITION,
                Mutant.STORE_UNCONFIRMED_PROPOSAL,
                Mutant.CONFIRM_EVERY_ABSENCE,
                Mutant.SKIP_HINT_AFTER_FAILED_CONDITION,
                Mutant.ACCEPT_KNOWN_OPERATION,
                // Killed by DurablePromiseTest.
                Mutant.PROMISE_BEYOND_THE_BOUND,
                Mutant.BALLOT_NOT_DURABLE));
    }

    @Test
    void everyMutantHasAStoredSeed() {
        assertThat(STORED_SEEDS.stringPropertyNames())
                .as("mutants in %s (store seed 1 for a new mutant; this test class prints a better one)", FILE)
                .containsExactlyInAnyOrderElementsOf(
                        mutants().stream().map(Mutant::name).toList());
    }

    @ParameterizedTest
    @MethodSource("mutants")
    @Tag("slow")
    void mutantIsKilled(Mutant mutant) {
        if (fails(mutant.applied(), storedSeed(mutant))) {
            return;
        }
        OptionalLong found = LongStream.rangeClosed(1, MAX_SEED)
                .filter(seed -> fails(mutant.applied(), seed) && !fails(mutant.baseline(), seed))
                .findFirst();

        assertThat(found).as("a seed up to %d that kills %s", MAX_SEED, mutant).isPresent();
        System.out.printf("Update %s: %s=%d%n", FILE, mutant, found.getAsLong());
    }

    /** A seed that fails without the mutant would prove nothing about the mutant. */
    @ParameterizedTest
    @MethodSource("mutants")
    @Tag("soak")
    void storedSeedPassesWithoutTheMutant(Mutant mutant) {
        assertThat(mutant.baseline().run(storedSeed(mutant), Transcript.NONE).violations())
                .isEmpty();
    }

    private static long storedSeed(Mutant mutant) {
        return Long.parseLong(STORED_SEEDS.getProperty(mutant.name(), "1"));
    }

    private static boolean fails(SeedRunner.Scenario scenario, long seed) {
        return !scenario.run(seed, Transcript.NONE).violations().isEmpty();
    }
}
