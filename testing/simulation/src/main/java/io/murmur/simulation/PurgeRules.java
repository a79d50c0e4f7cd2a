package io.murmur.simulation;

import io.murmur.model.Version;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Decides whether a purge can explain a read that returned no version, or only an older eviction mark. Tombstones and
 * expired values may be purged once they are old enough (invariant 5).
 */
final class PurgeRules {

    private final List<Operation> purgeable;
    private final long purgeAfterMillis;
    private final boolean areValuesEvicted;

    /**
     * Collects the operations on one key whose cells may later be purged.
     *
     * @param operations the history of the key
     * @param purgeAfter the minimum age at which tombstones and expired values are purged
     * @param areValuesEvicted whether the cache evicts values
     */
    PurgeRules(List<Operation> operations, Duration purgeAfter, boolean areValuesEvicted) {
        this.areValuesEvicted = areValuesEvicted;
        this.purgeable = areValuesEvicted ? operations : purgeable(operations);
        // Allow for clock skew twice: at the write and at the purge.
        this.purgeAfterMillis = purgeAfter
                .minus(ClusterScenario.MAX_CLOCK_DRIFT.multipliedBy(2))
                .toMillis();
    }

    /** Returns the values that were written with a TTL. */
    private static Set<String> expiring(List<Operation> operations) {
        Set<String> values = new HashSet<>();
        for (Operation operation : operations) {
            if (operation.action() instanceof Operation.Put put && put.timeToLiveMillis() != ClientRequest.TTL_NONE) {
                values.add(put.value());
            }
        }
        return values;
    }

    /** Returns the operations that may have written or read a tombstone or an expiring value. */
    private static List<Operation> purgeable(List<Operation> operations) {
        Set<String> expiring = expiring(operations);
        return operations.stream()
                .filter(operation -> switch (operation.result()) {
                    case Operation.Read read -> read.value() == null || expiring.contains(read.value());
                    case Operation.Written ignored -> writesPurgeableCell(operation, expiring);
                    case Operation.Failed failed ->
                        failed.effect() == Failure.Effect.UNKNOWN && writesPurgeableCell(operation, expiring);
                })
                .toList();
    }

    private static boolean writesPurgeableCell(Operation operation, Set<String> expiring) {
        return switch (operation.action()) {
            case Operation.Delete ignored -> true;
            case Operation.Put put -> expiring.contains(put.value());
            case Operation.Get ignored -> false;
        };
    }

    /**
     * Returns whether {@code later} may have found nothing because a cell at least as new as {@code earlier} was
     * purged.
     */
    boolean mayExplain(Operation earlier, Operation later) {
        if (!(later.result() instanceof Operation.Read read)
                || (read.seen() != null && !(areValuesEvicted && read.seen().isSynthetic()))) {
            return false;
        }
        long nowMillis = wallMillis(later.completedNanos());
        for (Operation candidate : purgeable) {
            Version version = candidate.version();
            Version before = earlier.version();
            boolean isAsNew = version == null || before == null || !before.isAfter(version);
            long writtenMillis = version == null ? wallMillis(candidate.invokedNanos()) : version.wallMillis();
            if (isAsNew && nowMillis - writtenMillis >= purgeAfterMillis) {
                return true;
            }
        }
        return false;
    }

    private static long wallMillis(long nanos) {
        return SimulatedClock.GENESIS_MILLIS + nanos / 1_000_000;
    }
}
