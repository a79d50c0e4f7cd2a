package io.murmur.membership;

import io.murmur.model.NodeId;
import io.murmur.model.ring.Ring;
import io.murmur.peer.RingMessage;
import io.murmur.spi.Network;
import org.jspecify.annotations.Nullable;

/**
 * The Paxos acceptor for the next ring. Persists its vote before replying, and discards it only after the decided ring
 * is stored.
 */
final class RingVoter {

    private final RingStore store;
    private final Network network;
    private final Runnable accepted;
    private Vote vote;

    /**
     * Creates an acceptor that resumes from {@code vote}.
     *
     * @param accepted called each time a ring is accepted
     */
    RingVoter(RingStore store, Network network, Vote vote, Runnable accepted) {
        this.store = store;
        this.network = network;
        this.vote = vote;
        this.accepted = accepted;
    }

    /** Moves to the next Paxos instance after the ring of {@code epoch} was adopted. */
    void advancePast(long epoch) {
        if (vote.epoch() <= epoch) {
            vote = Vote.none(epoch + 1);
        }
    }

    /** Returns the ring most recently accepted in the current instance, or null. */
    @Nullable
    Ring accepted() {
        return vote.accepted();
    }

    void prepare(NodeId from, RingMessage.Prepare prepare) {
        if (!vote.canPromise(prepare.ballot())) {
            rejectBallot(from, prepare.id());
            return;
        }
        vote = vote.promise(prepare.ballot());
        RingMessage.Promise promise = new RingMessage.Promise(
                prepare.id(), vote.epoch(), prepare.ballot(), vote.acceptedIn(), vote.accepted());
        reply(from, promise);
    }

    void accept(NodeId from, RingMessage.Accept accept) {
        if (!vote.canAccept(accept.ballot())) {
            rejectBallot(from, accept.id());
            return;
        }
        vote = vote.accept(accept.ballot(), accept.ring());
        reply(from, new RingMessage.Accepted(accept.id(), vote.epoch(), accept.ballot()));
        accepted.run();
    }

    /** Persists the vote and then sends the reply. Promises made in between do not invalidate the reply. */
    private void reply(NodeId to, RingMessage reply) {
        store.save(RingFiles.VOTE, RingFiles.vote(vote), () -> network.send(to, reply));
    }

    /** Rejects a ballot. Nothing is persisted, because a rejection makes no promise. */
    private void rejectBallot(NodeId to, long id) {
        network.send(to, new RingMessage.Preempted(id, vote.epoch(), vote.promised()));
    }
}
