package io.murmur.simulation;

import io.murmur.model.Consistency;
import io.murmur.model.Version;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Checks that no acknowledged write is lost (invariants 1 and 4). Reads may miss a sloppy write or a write at ANY while
 * a replica is down. After the faults end and hints are delivered, a read at ALL must return that write or a newer one.
 */
final class LostWriteCheck {

    private final long healedNanos;
    private final Duration purgeAfter;
    private final boolean areValuesEvicted;
    private final Function<Operation, String> formatter;

    /**
     * Creates a check of the reads at ALL that start at or after {@code healedNanos}.
     *
     * @param healedNanos the simulated time by which all replicas must have converged
     * @param purgeAfter the minimum age at which tombstones and expired values are purged
     * @param areValuesEvicted whether the cache evicts values
     * @param formatter formats an operation for violation reports
     */
    LostWriteCheck(
            long healedNanos, Duration purgeAfter, boolean areValuesEvicted, Function<Operation, String> formatter) {
        this.healedNanos = healedNanos;
        this.purgeAfter = purgeAfter;
        this.areValuesEvicted = areValuesEvicted;
        this.formatter = formatter;
    }

    List<Violation> check(History history) {
        List<Violation> violations = new ArrayList<>();
        for (List<Operation> operations : history.byKey()) {
            PurgeRules purgeRules = new PurgeRules(operations, purgeAfter, areValuesEvicted);
            Operation newest = null;
            for (Operation write : operations) {
                if (write.isAcknowledgedWrite() && (newest == null || isBelow(newest.version(), write.version()))) {
                    newest = write;
                }
            }
            for (Operation read : operations) {
                if (newest != null
                        && isFinalReadAtLevelAll(read)
                        && isBelow(read.version(), newest.version())
                        && !purgeRules.mayExplain(newest, read)) {
                    violations.add(new Violation(
                            "no acknowledged write is lost (invariants 1, 4)",
                            formatter.apply(newest) + ", then " + formatter.apply(read)));
                }
            }
        }
        return violations;
    }

    private boolean isFinalReadAtLevelAll(Operation read) {
        return read.result() instanceof Operation.Read
                && read.level().equals(Consistency.ALL)
                && read.invokedNanos() >= healedNanos;
    }

    private static boolean isBelow(@Nullable Version one, @Nullable Version other) {
        return other != null && (one == null || other.isAfter(one));
    }
}
