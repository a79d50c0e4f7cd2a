package io.murmur.membership;

import io.murmur.model.Invariants;
import io.murmur.model.ring.Ring;
import io.murmur.peer.Ballot;
import org.jspecify.annotations.Nullable;

/**
 * The immutable acceptor state for one Paxos instance (Lamport, "Paxos Made Simple", section 2.2).
 *
 * @param epoch the epoch of the ring being decided
 * @param promised the highest promised ballot; lower ballots are rejected
 * @param acceptedIn the highest ballot in which a ring was accepted, or null
 * @param accepted the ring accepted in that ballot, or null
 */
record Vote(
        long epoch,
        Ballot promised,
        @Nullable Ballot acceptedIn,
        @Nullable Ring accepted) {

    static Vote none(long epoch) {
        return new Vote(epoch, Ballot.ZERO, null, null);
    }

    /**
     * Returns whether the ballot can be promised (P1b). It must be strictly higher, because a repeated ballot could
     * come from another process that reused the number. A proposer that missed the reply retries with a higher ballot.
     */
    boolean canPromise(Ballot ballot) {
        return ballot.compareTo(promised) > 0;
    }

    Vote promise(Ballot ballot) {
        Invariants.check(canPromise(ballot), "the promise for a ring went back from %s to %s", promised, ballot);
        return new Vote(epoch, ballot, acceptedIn, accepted);
    }

    /** Returns true unless a higher ballot was promised (P1a). */
    boolean canAccept(Ballot ballot) {
        return ballot.compareTo(promised) >= 0;
    }

    Vote accept(Ballot ballot, Ring ring) {
        Invariants.check(canAccept(ballot), "a ring was accepted in ballot %s despite promise %s", ballot, promised);
        return new Vote(epoch, ballot, ballot, ring);
    }
}
