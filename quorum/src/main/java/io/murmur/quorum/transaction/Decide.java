package io.murmur.quorum.transaction;

import io.murmur.model.Cell;
import io.murmur.model.Version;
import io.murmur.quorum.paxos.TransactionStep;
import io.murmur.spi.atomic.UpdateFunction;

/**
 * Stores the outcome of a transaction in its {@linkplain DecisionRecords decision record}, unless the record already
 * decides it. A record that holds a later transaction counts as an abort.
 *
 * @param deadlineMillis the cluster time after which the record may have held the opposite outcome, and been deleted
 */
public record Decide(Decision decision, long deadlineMillis)
        implements TransactionStep<Decide.Result>, UpdateFunction.OfCell<Decide.Result> {

    /** The content of the record after the step. */
    public enum Result {
        COMMITTED,
        ABORTED,
        /** The deadline has passed, and the record does not have the transaction. */
        LATE;

        static Result of(boolean isCommit) {
            return isCommit ? COMMITTED : ABORTED;
        }
    }

    @Override
    public Update<Result> applyToCell(Cell current, long wallMillis) {
        Version id = decision.transactionId();
        Decision last = Decision.in(current);
        if (last != null && id.equals(last.transactionId())) {
            return new Update.Keep<>(Result.of(last.isCommit()));
        }
        // The record's version shows that it was deleted after the deadline, even if this node's clock lags.
        if (Math.max(wallMillis, current.version().wallMillis()) > deadlineMillis) {
            return new Update.Keep<>(Result.LATE);
        }
        return last != null && last.transactionId().isAfter(id)
                ? new Update.Keep<>(Result.ABORTED)
                : new Update.Put<>(decision.value(), Cell.NEVER, Result.of(decision.isCommit()));
    }
}
