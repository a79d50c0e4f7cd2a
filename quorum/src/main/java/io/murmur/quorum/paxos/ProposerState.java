package io.murmur.quorum.paxos;

import io.murmur.model.Version;
import io.murmur.spi.timing.WaitCause;

/** The step that a {@link CasProposer} is waiting for. */
sealed interface ProposerState permits ProposerState.Paused, ProposerState.InRound, ProposerState.Ended, Forwarder {

    ProposerState IDLE = new Paused(WaitCause.QUEUE);
    ProposerState ENDED = new Ended();

    /** Returns the cause to record for the waits of queued operations that are not part of a round. */
    WaitCause waitCause();

    /** Between two rounds. */
    record Paused(WaitCause waitCause) implements ProposerState {}

    /** Waiting for the replies to a round. */
    sealed interface InRound extends ProposerState permits PreparingNear, Preparing, Confirming, Accepting {
        PaxosRound round();

        Version ballot();

        /** Takes the next step if the replies so far allow it. */
        void advance();

        @Override
        default WaitCause waitCause() {
            return WaitCause.QUEUE;
        }
    }

    /** All operations have completed. */
    record Ended() implements ProposerState {
        @Override
        public WaitCause waitCause() {
            return WaitCause.QUEUE;
        }
    }

    /** Returns whether a proposer may go from one state directly to another. */
    static boolean allows(ProposerState current, ProposerState next) {
        boolean isStop = next instanceof Paused || next instanceof Ended;
        return switch (current) {
            case Paused ignored -> true;
            case PreparingNear ignored -> isStop || next instanceof Accepting || next instanceof Confirming;
            case Preparing ignored -> isStop || next instanceof Accepting;
            case Ended ignored -> false;
            default -> isStop;
        };
    }
}
