package io.murmur.quorum.paxos;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.fixtures.Seeds;
import io.murmur.quorum.common.QuorumCounter;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks that atomic operations are linearizable under random schedules of messages, fsyncs and crashes. */
class CasPropertyTest {

    private static final int SEEDS = 15;
    private static final int STEPS = 800;

    private static RegisterWorkload run(long seed, double faultRate, double plainShare, boolean withCrashes) {
        return run(seed, new RegisterWorkload(seed, faultRate, plainShare), withCrashes);
    }

    private static RegisterWorkload run(long seed, RegisterWorkload register, boolean withCrashes) {
        try {
            register.run(STEPS, withCrashes);
            register.check();
        } catch (AssertionError e) {
            throw new AssertionError("seed " + seed, e);
        }
        return register;
    }

    @Test
    void allOperationsSucceedWithoutFaults() {
        long combined = 0;
        long conflicts = 0;
        long oneTrips = 0;
        for (int seed = 0; seed < SEEDS; seed++) {
            RegisterWorkload register = run(seed, 0, 0, false);
            assertThat(register.calls).as("seed %d", seed).allMatch(RegisterWorkload.Call::isDone);
            combined += register.sum(QuorumCounter.CHANGES_COMBINED);
            conflicts += register.sum(QuorumCounter.CHANGE_CONFLICTS);
            oneTrips += register.sum(QuorumCounter.CHANGES_IN_ONE_TRIP);
        }
        assertThat(combined).isPositive();
        assertThat(conflicts).isPositive();
        assertThat(oneTrips).isPositive();
    }

    @Test
    void linearizableWithLostAndDuplicatedMessages() {
        for (int seed = 0; seed < SEEDS; seed++) {
            run(seed, 0.2, 0, false);
        }
    }

    @Test
    void linearizableWithCrashes() {
        for (int seed = 0; seed < SEEDS; seed++) {
            run(seed, 0.1, 0, true);
        }
    }

    @Test
    void linearizableWithMajorityWrites() {
        long writes = 0;
        for (int seed = 0; seed < SEEDS; seed++) {
            writes += run(seed, 0.1, 0.3, seed % 2 == 0).sum(QuorumCounter.WRITES);
        }
        assertThat(writes).isPositive();
    }

    @Test
    void linearizableWithPlainWrites() {
        long restamps = 0;
        long unknown = 0;
        for (int seed = 0; seed < SEEDS; seed++) {
            RegisterWorkload register = new RegisterWorkload(seed, 0.1, 0.3);
            register.hasPlainWrites = true;
            run(seed, register, seed % 2 == 0);
            restamps += register.sum(QuorumCounter.RESTAMPS);
            unknown += register.sum(QuorumCounter.CHANGES_UNKNOWN);
        }
        assertThat(restamps).isPositive();
        assertThat(unknown).isPositive();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void linearizableWithQuorumReads(boolean hasPlainWrites) {
        long shared = 0;
        long repairs = 0;
        for (int seed = 0; seed < 2 * SEEDS; seed++) {
            RegisterWorkload register = new RegisterWorkload(seed, seed % 3 * 0.1, seed % 4 * 0.2);
            register.isBursty = true;
            register.hasPlainWrites = hasPlainWrites;
            run(seed, register, seed % 2 == 0);
            shared += register.sum(QuorumCounter.REPAIRS_SHARED);
            repairs += register.sum(QuorumCounter.REPAIRS);
        }
        assertThat(shared).isPositive();
        assertThat(repairs).isGreaterThan(shared);
    }

    @Test
    @Tag("random")
    void linearizableUnderManySeeds() {
        Seeds.runFor(Duration.ofSeconds(20), seed -> {
            RegisterWorkload register = new RegisterWorkload(seed, seed % 3 * 0.1, seed % 4 * 0.2);
            register.isBursty = seed % 5 < 2;
            register.hasPlainWrites = seed % 7 < 3;
            run(seed, register, seed % 11 < 5);
        });
    }
}
