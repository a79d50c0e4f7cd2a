package io.murmur.simulation;

import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure.Effect;
import io.murmur.simulation.Operation.Failed;
import io.murmur.simulation.Operation.Get;
import io.murmur.simulation.Operation.Put;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * Checks key listings against the history (invariant 2). A key must be listed if its last write was a put acknowledged
 * by a majority, and must not be listed if it was such a delete. Skips keys whose state during the listing is
 * ambiguous.
 */
final class ListingCheck {

    private static final Set<Consistency> MAJORITIES = Set.of(Consistency.QUORUM, Consistency.ALL);

    private final History history;
    private final boolean areValuesEvicted;

    /**
     * Creates a check against the writes in {@code history}.
     *
     * @param areValuesEvicted whether the cache evicts values
     */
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
                    && writes.stream()
                            .allMatch(other -> other.equals(last) || cannotAffectListing(other, last, listing));
            boolean isPermanent = !(last.action() instanceof Put put)
                    || (put.timeToLiveMillis() == ClientRequest.TTL_NONE && !areValuesEvicted);
            boolean shouldBeListed = last.action() instanceof Put;
            if (isLast && isPermanent && shouldBeListed != listing.keys().contains(key)) {
                violations.add(new Violation(
                        "key listings match acknowledged writes (invariant 2)",
                        key + (shouldBeListed ? " is missing from " : " is in ") + listing + " after " + last));
            }
        }
    }

    /** Returns whether {@code write} succeeded before {@code last} started, or started after the listing completed. */
    private static boolean cannotAffectListing(Operation write, Operation last, Listing listing) {
        boolean isKnown = !(write.result() instanceof Failed);
        return (isKnown && write.precedes(last)) || write.invokedNanos() > listing.completedNanos();
    }

    private static boolean mayHaveHappened(Operation write) {
        return !(write.result() instanceof Failed failed && failed.effect() == Effect.NONE);
    }
}
