package io.murmur.scenarios;

import io.murmur.model.Clock;
import io.murmur.peer.ClockMessage.Reading;

/** Mutants of the cluster time. */
final class ClockMutants {

    /** Versions, expiry and purging use the system clock instead of the cluster time. */
    static final Mutant USE_THE_SYSTEM_CLOCK =
            new Mutant("ClockErrorsTest#killsMutantThatUsesTheSystemClock", new Mutation() {
                @Override
                Clock mutateClock(Clock cluster, Clock system) {
                    return system;
                }
            });

    /** A node finds that every peer's system clock agrees with its own. */
    static final Mutant AGREE_WITH_EVERY_CLOCK =
            new Mutant("ClockErrorsTest#killsMutantThatAgreesWithEveryClock", new Mutation() {
                @Override
                Reading mutateClockReading(Reading reading, Clock system) {
                    return new Reading(
                            reading.id(),
                            system.wallMillis(),
                            reading.offsetMillis(),
                            reading.highWaterMillis(),
                            reading.isSynchronized());
                }
            });

    /**
     * A node ignores the highest timestamps that its peers report, so its cluster time may lag behind stored versions.
     */
    static final Mutant IGNORE_HIGH_WATER_MARKS =
            new Mutant("ClockErrorsTest#killsMutantThatIgnoresHighWaterMarks", new Mutation() {
                @Override
                Reading mutateClockReading(Reading reading, Clock system) {
                    return new Reading(
                            reading.id(), reading.systemMillis(), reading.offsetMillis(), 0, reading.isSynchronized());
                }
            });

    private ClockMutants() {}
}
