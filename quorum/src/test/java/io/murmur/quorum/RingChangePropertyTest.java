package io.murmur.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.fixtures.Seeds;
import io.murmur.quorum.common.QuorumCounter;
import java.time.Duration;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks under random schedules that reads see acknowledged writes while the ring changes. */
class RingChangePropertyTest {

    private static final int TRIES = 60;
    private static final String SEED = "20260101";

    /**
     * Checks invariants 2, 3, 6 and 7 with lost, duplicated and reordered messages, while nodes are partitioned,
     * removed, replaced and reconnected.
     */
    @Property(tries = TRIES, seed = SEED)
    void resultsAreMonotonicDuringRingChanges(@ForAll long seed) {
        RingChangeSimulation moving = new RingChangeSimulation(seed, false);

        moving.run(600);

        moving.quiesce();
    }

    /** Nodes join, leave and move one at a time without client errors. */
    @Property(tries = TRIES / 3, seed = SEED)
    void plannedRingChangeFailsNoRequest(@ForAll long seed) {
        RingChangeSimulation moving = new RingChangeSimulation(seed, true);

        moving.run(600);

        moving.quiesce();
        assertThat(moving.failures).isEmpty();
        assertThat(moving.completed).isPositive();
    }

    /** Both replicas reject a proposal after its coordinator has a new ring, and then both lose the partition. */
    @Test
    void rejectedProposalIsNotInDoubtAfterRingChange() {
        plannedRingChangeFailsNoRequest(802347422);
    }

    /** The coordinator of an in-doubt proposal becomes the only replica, and receives that cell by streaming. */
    @Test
    void newReplicaKnowsAncestryOfItsOwnProposal() {
        plannedRingChangeFailsNoRequest(802352629);
    }

    /** A key moves while an operation is in doubt, and only a former replica has a link of its ancestry. */
    @ParameterizedTest
    @ValueSource(longs = {1002902, 1003977, 1004076, 1004403, 1005702, 1006654})
    void formerReplicasResolveProposalInDoubt(long seed) {
        plannedRingChangeFailsNoRequest(seed);
    }

    /** Guards against the properties above passing vacuously. */
    @Test
    void schedulesCoverReroutingParkingAndStaleRejections() {
        long reroutes = 0;
        long parked = 0;
        long rejected = 0;
        long completed = 0;
        long changed = 0;
        long transactions = 0;
        for (long seed = 0; seed < 100; seed++) {
            RingChangeSimulation moving = new RingChangeSimulation(seed, false);
            moving.run(600);
            reroutes += moving.sum(QuorumCounter.REROUTES);
            parked += moving.sum(QuorumCounter.PARKED_REQUESTS);
            rejected += moving.sum(QuorumCounter.REPLICA_REJECTIONS);
            completed += moving.completed;
            changed += moving.changed;
            transactions += moving.transactions;
        }

        assertThat(reroutes).isGreaterThan(100);
        assertThat(parked).isGreaterThan(100);
        assertThat(rejected).isGreaterThan(100);
        assertThat(completed).isGreaterThan(1_000);
        assertThat(changed).isGreaterThan(60);
        assertThat(transactions).isGreaterThan(20);
    }

    @Test
    @Tag("random")
    void propertiesHoldUnderManySeeds() {
        Seeds.runFor(Duration.ofSeconds(15), seed -> {
            resultsAreMonotonicDuringRingChanges(seed);
            plannedRingChangeFailsNoRequest(seed);
        });
    }
}
