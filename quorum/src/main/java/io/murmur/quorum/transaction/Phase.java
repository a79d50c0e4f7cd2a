package io.murmur.quorum.transaction;

/** The phase that drives a {@link Transaction}. Locking counts as execution, because the two alternate. */
sealed interface Phase permits ExecutionPhase, TransferPhase, CommitPhase, ReleasePhase {

    /** Returns whether a transaction may go from one phase directly to another. */
    static boolean allows(Phase current, Phase next) {
        return switch (current) {
            case ExecutionPhase ignored -> next instanceof TransferPhase || next instanceof CommitPhase;
            // Back to execution if the recipient has rejected the transfer.
            case TransferPhase ignored -> next instanceof ExecutionPhase;
            case CommitPhase ignored -> next instanceof ReleasePhase;
            case ReleasePhase ignored -> false;
        };
    }
}
