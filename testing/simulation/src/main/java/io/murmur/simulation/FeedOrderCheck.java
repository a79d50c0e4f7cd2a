package io.murmur.simulation;

import io.murmur.model.Key;
import io.murmur.model.Version;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Checks that a change-feed consumer never receives an older state of a key after a newer one.
 *
 * <p>An absence without a version is either the key's initial state or the result of a purge (invariant 5). After a
 * version, it requires a deletion or an expired write in the history that is at least as new, and old enough to be
 * purged. Later values must then be newer than that write.
 */
final class FeedOrderCheck {

    /** For scenarios without a {@link History}: rejects every absence without a version that follows a version. */
    static final FeedOrderCheck WITHOUT_PURGES = new FeedOrderCheck(new History(), Duration.ZERO);

    /** The clock error between two events, each of which is timed by another node. */
    private static final Duration SKEW = ClusterScenario.MAX_CLOCK_DRIFT.multipliedBy(2);

    /** A state that the consumer received at the simulated time {@code nanos}. */
    record Delivery(Key key, @Nullable Version version, boolean isPresent, long nanos) {}

    private final History history;
    private final Duration purgeAfter;

    /** Creates a check for nodes that keep tombstones and expired values for at least {@code purgeAfter}. */
    FeedOrderCheck(History history, Duration purgeAfter) {
        this.history = history;
        this.purgeAfter = purgeAfter;
    }

    /** Checks the deliveries from the start of one snapshot to that of the next. */
    List<Violation> check(List<Delivery> deliveries) {
        List<Violation> violations = new ArrayList<>();
        Map<Key, Version> newest = new HashMap<>();
        Map<Key, Version> purged = new HashMap<>();
        for (Delivery delivery : deliveries) {
            Key key = delivery.key();
            Version before = newest.get(key);
            Version version = delivery.version();
            if (version == null && before != null) {
                version = oldestPurgedVersion(delivery, before).orElse(null);
                if (version != null) {
                    purged.put(key, version);
                }
            }
            boolean isOlder = before != null && (version == null || before.isAfter(version));
            if (isOlder || (delivery.isPresent() && Objects.equals(version, purged.get(key)))) {
                violations.add(new Violation(
                        "a consumer never receives an older version after a newer one", delivery + " after " + before));
            } else if (version != null) {
                newest.put(key, version);
            }
        }
        return violations;
    }

    /** Returns the lowest version, from {@code before} upwards, whose purge can have caused an absence. */
    private Optional<Version> oldestPurgedVersion(Delivery absence, Version before) {
        return history.byKey().stream()
                .flatMap(List::stream)
                .filter(write -> write.key().equals(absence.key()) && isPurgeable(write, absence.nanos()))
                .filter(write -> mayBeAsNew(write, before))
                .map(write -> Objects.requireNonNullElse(write.version(), before))
                .min(Comparator.naturalOrder());
    }

    private boolean isPurgeable(Operation operation, long nowNanos) {
        Duration ageAtBoundary = Duration.ofNanos(nowNanos - operation.invokedNanos())
                .minus(purgeAfter)
                .plus(SKEW);
        return switch (operation.action()) {
            case Operation.Delete ignored -> ageAtBoundary.isPositive();
            case Operation.Put put ->
                put.timeToLiveMillis() != ClientRequest.TTL_NONE && ageAtBoundary.toMillis() >= put.timeToLiveMillis();
            case Operation.Get ignored -> false;
        };
    }

    private static boolean mayBeAsNew(Operation write, Version before) {
        if (write.result() instanceof Operation.Failed failed) {
            long lastArrivalMillis = SimulatedClock.GENESIS_MILLIS
                    + write.completedNanos() / 1_000_000
                    + FaultSchedule.MAX_STRAGGLER_MICROS / 1_000;
            return failed.effect() == Failure.Effect.UNKNOWN
                    && lastArrivalMillis + SKEW.toMillis() >= before.wallMillis();
        }
        // A clear has no version. Its range tombstone is never purged.
        Version version = write.version();
        return version != null && !before.isAfter(version);
    }
}
