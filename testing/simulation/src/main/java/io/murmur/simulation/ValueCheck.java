package io.murmur.simulation;

import io.murmur.model.Version;
import io.murmur.protocol.Failure.Effect;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Checks that reads return only values that were written. For every read, at any consistency level:
 * <ul>
 *   <li>The value comes from a put to that key that started before the read completed and was not rejected without
 *       effect.
 *   <li>The value has not outlived its TTL by more than the clock drift.
 *   <li>A read with the version of an acknowledged write returns that write's value. {@link OrderCheck} covers
 *       restamped values.
 *   <li>A key that is never deleted, expired or evicted is not read as a tombstone.
 * </ul>
 */
final class ValueCheck {

    private final long driftNanos;
    private final long maxDelayNanos;
    private final boolean areValuesEvicted;
    private final Function<Operation, String> formatter;

    /**
     * Creates a check whose expiry rules tolerate the given clock drift and message delay.
     *
     * @param maxClockDrift the maximum difference between two wall clocks
     * @param maxDelay how long after the client's timeout a request may still arrive
     * @param areValuesEvicted whether the cache evicts values
     * @param formatter formats an operation for violation reports
     */
    ValueCheck(
            Duration maxClockDrift,
            Duration maxDelay,
            boolean areValuesEvicted,
            Function<Operation, String> formatter) {
        this.driftNanos = maxClockDrift.toNanos();
        this.maxDelayNanos = maxDelay.toNanos();
        this.areValuesEvicted = areValuesEvicted;
        this.formatter = formatter;
    }

    List<Violation> check(History history) {
        List<Violation> violations = new ArrayList<>();
        for (List<Operation> operations : history.byKey()) {
            new KeyCheck(operations, violations).check();
        }
        return violations;
    }

    /** Checks the history of one key. */
    private final class KeyCheck {
        private final List<Operation> operations;
        private final List<Violation> violations;
        private final Map<String, Operation> puts = new HashMap<>();
        private final Map<Version, Operation> acknowledged = new HashMap<>();

        KeyCheck(List<Operation> operations, List<Violation> violations) {
            this.operations = operations;
            this.violations = violations;
            for (Operation operation : operations) {
                String value = operation.valueToPut();
                if (value != null) {
                    puts.put(value, operation);
                }
                if (operation.result() instanceof Operation.Written written && written.version() != null) {
                    acknowledged.put(written.version(), operation);
                }
            }
        }

        void check() {
            for (Operation operation : operations) {
                if (operation.result() instanceof Operation.Read read) {
                    if (read.value() != null) {
                        checkValue(operation, read.value(), read.seen());
                    } else if (read.seen() != null) {
                        checkAbsence(operation, read.seen());
                    }
                }
            }
        }

        private void checkValue(Operation read, String value, @Nullable Version seen) {
            Operation put = puts.get(value);
            if (put == null || read.completedNanos() < put.invokedNanos()) {
                violate("reads return only written values", read);
                return;
            }
            if (put.result() instanceof Operation.Failed failed && failed.effect() == Effect.NONE) {
                violate("a rejected write is never visible", put, read);
            }
            if (mustHaveExpired(put, read)) {
                violate("expired values are not returned (invariant 5)", put, read);
            }
            if (seen == null) {
                violate("a value comes with a version", put, read);
            }
            Operation matchingWrite = acknowledged.get(seen);
            if (matchingWrite != null && !matchingWrite.equals(put) && !mayShareVersion(put, matchingWrite)) {
                violate("a read matches the acknowledged write with its version", matchingWrite, read);
            }
        }

        private boolean mustHaveExpired(Operation put, Operation read) {
            Long ttlNanos = timeToLiveNanos(put);
            return ttlNanos != null
                    && read.invokedNanos() > put.completedNanos() + maxDelayNanos + ttlNanos + driftNanos;
        }

        private void checkAbsence(Operation read, Version seen) {
            Operation matchingWrite = acknowledged.get(seen);
            if (matchingWrite != null && matchingWrite.valueToPut() != null) {
                Long ttlNanos = timeToLiveNanos(matchingWrite);
                boolean mayHaveExpired = ttlNanos != null
                        && read.completedNanos() + driftNanos >= matchingWrite.invokedNanos() + ttlNanos;
                boolean mayBeDeleted = operations.stream()
                        .anyMatch(other -> !other.equals(matchingWrite)
                                && (other.action() instanceof Operation.Delete || timeToLiveNanos(other) != null)
                                && mayShareVersion(other, matchingWrite));
                if (!mayHaveExpired && !mayBeDeleted) {
                    violate("a read matches the acknowledged write with its version", matchingWrite, read);
                }
            }
            boolean mayBeAbsent = areValuesEvicted
                    || operations.stream()
                            .anyMatch(other ->
                                    other.action() instanceof Operation.Delete || timeToLiveNanos(other) != null);
            if (!mayBeAbsent) {
                violate("no value disappears without a delete, expiry or eviction", read);
            }
        }

        /**
         * Returns whether two writes may have the same version. A node whose clock is behind may reuse a version that
         * it lost in a crash, and the cell merge breaks the tie. Only the version of an unacknowledged write can be
         * lost. A write at a majority level reports a ballot, under which a later write may have replaced it.
         */
        private boolean mayShareVersion(Operation other, Operation write) {
            boolean isEarlier = other.isDone() && other.hasMajorityLevel(1) && other.precedes(write);
            return (write.hasMajorityLevel(1) && !isEarlier && !write.precedes(other))
                    || (!other.isDone() && other.coordinator().equals(write.coordinator()));
        }

        private void violate(String invariant, Operation... evidence) {
            List<String> lines = new ArrayList<>();
            for (Operation operation : evidence) {
                lines.add(formatter.apply(operation));
            }
            violations.add(new Violation(invariant, String.join(", then ", lines)));
        }
    }

    private static @Nullable Long timeToLiveNanos(Operation operation) {
        return operation.action() instanceof Operation.Put put && put.timeToLiveMillis() > 0
                ? Duration.ofMillis(put.timeToLiveMillis()).toNanos()
                : null;
    }
}
