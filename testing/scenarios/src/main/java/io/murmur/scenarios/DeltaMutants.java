package io.murmur.scenarios;

import static io.murmur.scenarios.Mutations.dropping;
import static io.murmur.scenarios.Mutations.onPeerReply;

import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerRequest;

/** Mutants of the proposals that replicas receive as deltas (docs/design/replication.md#deltas). */
final class DeltaMutants {

    /** A replica acknowledges a delta whose parent it lacks. */
    static final Mutant ACKNOWLEDGE_WITHOUT_PARENT = new Mutant(
            "DeltaTest#laggingReplicaFormsTheMajority",
            onPeerReply((request, reply) -> reply instanceof PeerReply.ParentMissing
                    ? new PeerReply.Accepted(reply.id(), reply.epoch())
                    : reply));

    /** A replica that lacks the parent of a committed cell has to wait for a hint. */
    static final Mutant SKIP_REPAIR_AFTER_MISSED_DELTA = new Mutant(
            "DeltaTest#lateReplicaReceivesTheWholeCell",
            dropping((peer, message) -> message instanceof PeerRequest.Write));

    private DeltaMutants() {}
}
