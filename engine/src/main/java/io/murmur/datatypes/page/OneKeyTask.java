package io.murmur.datatypes.page;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.Version;
import io.murmur.spi.atomic.UpdateFunction;

/** Runs the function of a transaction as a Paxos operation, which is cheaper but can use only one key. */
record OneKeyTask<R>(Key key, TransactionRun.Task<R> task, AtomicExecutor operation)
        implements UpdateFunction.OfCell<R> {
    @Override
    public Update<R> applyToCell(Cell current, long wallMillis) {
        TransactionRun run = new TransactionRun(
                used -> {
                    requireOwnKey(used);
                    return current;
                },
                used -> false,
                wallMillis,
                false,
                operation.newRunMemory());
        R result = task.run(run);
        run.keys().forEach(this::requireOwnKey);
        return switch (run.written(key)) {
            case null -> new Update.Keep<>(result);
            case Cell.Live live -> new Update.Put<>(live.value(), live.expiresAtMillis(), result, run.keepsTags(key));
            case Cell.Tombstone ignored -> new Update.Remove<>(result, true);
        };
    }

    private void requireOwnKey(Key used) {
        if (!used.equals(key)) {
            throw new RunResult.NeedKey(used).toException();
        }
    }

    /** Performs the opposite conversion, for a Paxos operation that must continue as a transaction. */
    static <R> TransactionRun.Task<R> asTask(Key key, UpdateFunction<R> function) {
        if (function instanceof OneKeyTask<R> converted) {
            return converted.task;
        }
        return run -> {
            Cell current = run.get(key);
            Update<R> update = function.applyToCell(current, run.wallMillis());
            if (update instanceof Update.Put<R> put) {
                run.put(key, new Cell.Live(Version.ZERO, put.expiresAtMillis(), put.value()), put.keepsTags());
            } else if (update instanceof Update.Remove<R> remove
                    && (current instanceof Cell.Live || remove.isAlwaysChange())) {
                run.put(key, new Cell.Tombstone(Version.ZERO));
            }
            return update.result();
        };
    }
}
