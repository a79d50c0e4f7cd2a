package io.murmur.quorum.transaction;

import io.murmur.cluster.atomic.UpdateFunction;
import io.murmur.model.Cell;
import io.murmur.model.Version;
import io.murmur.quorum.paxos.TransactionStep;

/**
 * Stores the outcome of a transaction in its {@linkplain DecisionRecords decision record}, unless the record already
 * decides it. The result is whether the transaction is committed.
 *
 * @param deadlineMillis the cluster time after which a commit becomes an abort, because the record may have held an
 *     abort that has been deleted
 */
public record Decide(Decision decision, long deadlineMillis)
        implements TransactionStep<Boolean>, UpdateFunction.OfCell<Boolean> {

    @Override
    public Update<Boolean> applyToCell(Cell current, long wallMillis) {
        Version id = decision.transactionId();
        Decision last = Decision.in(current);
        if (last != null && !id.isAfter(last.transactionId())) {
            return new Update.Keep<>(last.commits(id));
        }
        Decision next = isLate(current.version(), wallMillis) ? Decision.of(id, false) : decision;
        return new Update.Put<>(next.value(), Cell.NEVER, next.isCommit());
    }

    /**
     * Returns whether the deadline has passed. Also compares the record's version, which shows that the record was
     * deleted after the deadline even if this node's clock lags.
     */
    boolean isLate(Version recordVersion, long wallMillis) {
        return Math.max(wallMillis, recordVersion.wallMillis()) > deadlineMillis;
    }
}
