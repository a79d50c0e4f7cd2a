package io.murmur.simulation;

import io.murmur.model.Key;
import io.murmur.model.Level;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure.Effect;
import io.murmur.simulation.Operation.Failed;
import io.murmur.simulation.Operation.Get;
import io.murmur.simulation.Operation.Put;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * Check of listed keys against the history: a key whose value was acknowledged by a majority before is in the list, and one whose deletion was is not (invariant 2).
 * Where anything else may have happened to a key meanwhile, nothing is said of it. Pure.
 */
final class ListingCheck {

    private static final Set<Level> MAJORITIES = Set.of(Level.QUORUM, Level.ALL);

    private final History history;
    private final boolean areValuesEvicted;

    /** @param areValuesEvicted whether values may go by themselves */
    ListingCheck(History history, boolean areValuesEvicted) {
        this.history = history;
        this.areValuesEvicted = areValuesEvicted;
    }

    List<Violation> check(List<Listing> listings) {
        List<Violation> violations = new ArrayList<>();
        for (List<Operation> operations : history.byKey()) {
            List<Operation> writes = operations.stream()
                    .filter(operation -> !(operation.action() instanceof Get) && mayHaveHappened(operation))
                    .toList();
            Key key = operations.get(0).key();
            for (Listing listing : listings) {
                if (listing.cache().equals(key.cache())) {
                    check(key, writes, listing, violations);
                }
            }
        }
        return violations;
    }

    private void check(Key key, List<Operation> writes, Listing listing, List<Violation> violations) {
        for (Operation last : writes) {
            boolean isLast = last.isAcknowledgedWrite()
                    && MAJORITIES.contains(last.level())
                    && !last.sloppy()
                    && last.completedNanos() < listing.invokedNanos()
                    && writes.stream().allMatch(other -> other.equals(last) || isOver(other, last, listing));
            boolean isForGood = !(last.action() instanceof Put put)
                    || (put.timeToLiveMillis() == ClientRequest.TTL_NONE && !areValuesEvicted);
            boolean isThere = last.action() instanceof Put;
            if (isLast && isForGood && isThere != listing.keys().contains(key)) {
                violations.add(new Violation(
                        "what is listed is what is there (invariant 2)",
                        key + (isThere ? " is missing from " : " is in ") + listing + " after " + last));
            }
        }
    }

    /** Whether a write has taken effect before another began, or began when the keys had been listed. */
    private static boolean isOver(Operation write, Operation last, Listing listing) {
        boolean isKnown = !(write.result() instanceof Failed);
        return (isKnown && write.precedes(last)) || write.invokedNanos() > listing.completedNanos();
    }

    private static boolean mayHaveHappened(Operation write) {
        return !(write.result() instanceof Failed failed && failed.effect() == Effect.NONE);
    }
}
