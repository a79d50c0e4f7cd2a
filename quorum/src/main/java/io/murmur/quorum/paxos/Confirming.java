package io.murmur.quorum.paxos;

import io.murmur.model.Version;
import io.murmur.peer.PeerRequest;

/** Checks that the near replica's cell is current, for operations that change nothing. */
record Confirming(CasProposer proposer, CasBatch batch, DigestRound round) implements ProposerState.InRound {

    Confirming(CasProposer proposer, CasBatch batch, int near) {
        this(
                proposer,
                batch,
                new DigestRound(
                        proposer.context(),
                        proposer,
                        proposer.plan(),
                        proposer.level(),
                        near,
                        proposer.context().calls().nextId(),
                        batch.current()));
    }

    void start() {
        if (proposer.tryStart(this)) {
            round.start(new PeerRequest.ReadDigest(
                    round.id(), round.plan().epoch(), proposer.deadlineNanos(), proposer.key()));
        }
    }

    @Override
    public Version ballot() {
        return Version.ZERO;
    }

    @Override
    public void advance() {
        if (round.isMet()) {
            proposer.complete(batch.operations(), batch.current(), round.acknowledged(), proposer.roundNanos());
        } else {
            // Run both phases instead of waiting for the other peer, which may be stalled.
            proposer.start();
        }
    }
}
