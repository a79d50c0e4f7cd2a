package io.murmur.simulation;

import io.murmur.model.Version;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Checks that version order matches real-time order for operations whose quorums intersect.
 *
 * <p>If one operation on a key completes before another starts and their quorums share a replica, the second must not
 * have a lower version. A lower version means:
 * <ul>
 *   <li>for a read after a write, that an acknowledged write was missed (invariants 1 and 2)
 *   <li>for a read after a read, that reads are not monotonic (invariant 3)
 *   <li>for a write after a read or write, that it was acknowledged but is never visible (invariants 2 and 6)
 * </ul>
 *
 * <p>As an exception, a read may find no version once a tombstone or expired value is old enough to be purged
 * (invariant 5).
 *
 * <p>Regardless of versions, a read must not return an overwritten value. A value is overwritten if a second write
 * started after it was acknowledged and completed before the read started, all with intersecting quorums.
 *
 * <p>A value that is restamped must not jump over a write whose quorum intersects every majority, because only the
 * newest value of a majority is accepted again. The reported versions do not order concurrent writes, since a retry
 * may report a higher one. A read orders them: at any time for a write at a majority level, and after both have
 * completed for a last-write-wins write.
 */
final class OrderCheck {

    private final Function<Operation, Quorum> quorums;
    private final Function<Operation, String> formatter;
    private final Duration purgeAfter;
    private final boolean areValuesEvicted;

    /**
     * Creates a version-order check for a cache with the given purge and eviction behaviour.
     *
     * @param quorums returns the quorum that an operation's level guarantees
     * @param purgeAfter the minimum age at which tombstones and expired values are purged
     * @param areValuesEvicted whether the cache evicts values
     * @param formatter formats an operation for violation reports
     */
    OrderCheck(
            Function<Operation, Quorum> quorums,
            Duration purgeAfter,
            boolean areValuesEvicted,
            Function<Operation, String> formatter) {
        this.quorums = quorums;
        this.purgeAfter = purgeAfter;
        this.areValuesEvicted = areValuesEvicted;
        this.formatter = formatter;
    }

    /** An operation and the quorum that its level guarantees. */
    private record QuorumOperation(Operation operation, Quorum quorum) {
        boolean precedesAndIntersects(QuorumOperation later) {
            return operation.precedes(later.operation) && quorum.intersects(later.quorum);
        }
    }

    List<Violation> check(History history) {
        List<Violation> violations = new ArrayList<>();
        for (List<Operation> operations : history.byKey()) {
            List<QuorumOperation> done = operations.stream()
                    .filter(Operation::isDone)
                    .map(operation -> new QuorumOperation(operation, quorums.apply(operation)))
                    .toList();
            checkVersions(done, operations, new PurgeRules(operations, purgeAfter, areValuesEvicted), violations);
            checkOverwritten(done, violations);
        }
        return violations;
    }

    /** Returns whether an operation relies only on versions. At majority levels, operations are linearizable. */
    private static boolean isLastWriteWins(QuorumOperation write) {
        return !write.operation.hasMajorityLevel(write.quorum.owners().size());
    }

    private void checkVersions(
            List<QuorumOperation> done, List<Operation> all, PurgeRules purgeRules, List<Violation> violations) {
        for (QuorumOperation later : done) {
            if (isLastWriteWins(later) && overlapsClear(all, later.operation)) {
                continue;
            }
            QuorumOperation worst = null;
            for (QuorumOperation earlier : done) {
                if (earlier.precedesAndIntersects(later)
                        && hasLowerVersion(later.operation, earlier.operation)
                        && !isCachedCopy(later.operation, earlier.operation)
                        && !purgeRules.mayExplain(earlier.operation, later.operation)
                        && (worst == null || hasLowerVersion(worst.operation, earlier.operation))) {
                    worst = earlier;
                }
            }
            if (worst != null) {
                violations.add(new Violation(
                        violatedInvariant(worst.operation, later.operation),
                        formatter.apply(worst.operation) + ", then " + formatter.apply(later.operation)));
            }
        }
    }

    /**
     * Returns whether {@code write} was acknowledged and overlapped a cache clear or a failed delete, either of which
     * may have removed it.
     */
    private static boolean overlapsClear(List<Operation> all, Operation write) {
        return write.isAcknowledgedWrite()
                && all.stream()
                        .anyMatch(other -> other.action() instanceof Operation.Delete
                                && other.version() == null
                                && !other.precedes(write)
                                && !write.precedes(other));
    }

    /** A rewrite of an unchanged value invalidates no client-side cache, whose copy keeps the older version. */
    private static boolean isCachedCopy(Operation later, Operation earlier) {
        return (later.client().equals(CachingClients.NAME) || later.client().equals(NearCacheClient.NAME))
                && later.result() instanceof Operation.Read cached
                && Objects.equals(
                        cached.value(),
                        earlier.result() instanceof Operation.Read read ? read.value() : earlier.valueToPut());
    }

    private static boolean hasLowerVersion(Operation later, Operation earlier) {
        Version before = earlier.version();
        Version after = later.version();
        boolean isClear = after == null && later.isAcknowledgedWrite();
        return before != null && !isClear && (after == null || before.isAfter(after));
    }

    private static String violatedInvariant(Operation earlier, Operation later) {
        if (later.isAcknowledgedWrite()) {
            return "an acknowledged write is not lost to an earlier one (invariants 2, 6)";
        }
        return earlier.isAcknowledgedWrite()
                ? "an acknowledged write is read (invariants 1, 2)"
                : "reads never go back in time (invariant 3)";
    }

    private void checkOverwritten(List<QuorumOperation> done, List<Violation> violations) {
        List<QuorumOperation> writes = done.stream()
                .filter(entry -> entry.operation.isAcknowledgedWrite())
                .toList();
        for (QuorumOperation read : done) {
            if (!(read.operation.result() instanceof Operation.Read result) || result.value() == null) {
                continue;
            }
            QuorumOperation written = find(writes, result.value());
            if (written == null) {
                continue;
            }
            if (!isLastWriteWins(written) && !isLastWriteWins(read)) {
                checkTakesEffectOnce(done, written, read, result.value(), violations);
            }
            for (QuorumOperation overwrite : writes) {
                if (written.precedesAndIntersects(overwrite) && overwrite.precedesAndIntersects(read)) {
                    violations.add(new Violation(
                            "overwritten or deleted values never reappear (invariants 2, 5)",
                            formatter.apply(written.operation) + ", then " + formatter.apply(overwrite.operation)
                                    + ", then " + formatter.apply(read.operation)));
                    break;
                }
                if (isBetween(overwrite, written.operation.version(), result.seen())
                        && (!isConcurrent(written, overwrite) || isReadBetween(done, written, overwrite, read))) {
                    violations.add(new Violation(
                            "a restamped value hides no acknowledged write",
                            formatter.apply(written.operation) + ", then " + formatter.apply(overwrite.operation)
                                    + ", then " + formatter.apply(read.operation)));
                    break;
                }
            }
        }
    }

    /** Checks that no majority read found another value between the version of a write and that of a read of it. */
    private void checkTakesEffectOnce(
            List<QuorumOperation> done,
            QuorumOperation written,
            QuorumOperation read,
            String value,
            List<Violation> violations) {
        done.stream()
                .filter(other -> other.operation.result() instanceof Operation.Read found
                        && found.value() != null
                        && !found.value().equals(value)
                        && !isLastWriteWins(other)
                        && isBetween(other, written.operation.version(), read.operation.version()))
                .findFirst()
                .ifPresent(other -> violations.add(new Violation(
                        "a majority write takes effect once",
                        formatter.apply(written.operation) + ", then " + formatter.apply(other.operation) + ", then "
                                + formatter.apply(read.operation))));
    }

    private static boolean isConcurrent(QuorumOperation one, QuorumOperation other) {
        return !one.operation.precedes(other.operation) && !other.operation.precedes(one.operation);
    }

    /**
     * Returns whether a client read the overwriting value after both writes completed and before {@code read} started.
     */
    private static boolean isReadBetween(
            List<QuorumOperation> done, QuorumOperation written, QuorumOperation overwrite, QuorumOperation read) {
        return done.stream()
                .anyMatch(each -> each.operation.result() instanceof Operation.Read seen
                        && seen.value() != null
                        && seen.value().equals(overwrite.operation.valueToPut())
                        && written.operation.precedes(each.operation)
                        && overwrite.operation.precedes(each.operation)
                        && each.operation.precedes(read.operation));
    }

    private static boolean isBetween(QuorumOperation write, @Nullable Version lower, @Nullable Version upper) {
        Version version = write.operation.version();
        return version != null
                && lower != null
                && upper != null
                && version.isAfter(lower)
                && upper.isAfter(version)
                && write.quorum.intersectsEveryMajority();
    }

    private static @Nullable QuorumOperation find(List<QuorumOperation> writes, String value) {
        for (QuorumOperation write : writes) {
            if (value.equals(write.operation.valueToPut())) {
                return write;
            }
        }
        return null;
    }
}
