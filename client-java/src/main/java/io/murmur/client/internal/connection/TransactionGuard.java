package io.murmur.client.internal.connection;

import static io.murmur.model.Checks.checkState;

/** Tracks the threads that run a transaction of one client, and rejects their writes that bypass it. Thread-safe. */
public final class TransactionGuard {
    private final ThreadLocal<Boolean> isInTransaction = new ThreadLocal<>();

    /** Marks the calling thread until {@link #exit}. Throws {@link IllegalStateException} if it is marked already. */
    public void enter() {
        checkState(
                isInTransaction.get() == null,
                "transactions cannot be nested; pass the TransactionContext to the inner code instead");
        isInTransaction.set(true);
    }

    public void exit() {
        isInTransaction.remove();
    }

    /**
     * Throws {@link IllegalStateException} if the calling thread runs a transaction.
     *
     * @param target the name of the cache or topic
     */
    public void checkWriteAllowed(String target) {
        if (isInTransaction.get() != null) {
            throw new IllegalStateException("cannot write to '" + target
                    + "' directly inside a transaction, because each run of the function would repeat the write;"
                    + " use the TransactionContext, as in tx.put(cache, key, value), or write after the transaction");
        }
    }
}
