package io.murmur.hibernate;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.hibernate.cache.spi.CacheTransactionSynchronization;
import org.hibernate.engine.spi.SharedSessionContractImplementor;
import org.jspecify.annotations.Nullable;

/** The timestamp and the locks of one session's current transaction. Not thread-safe, like the session. */
final class SessionLocks implements CacheTransactionSynchronization {

    /**
     * Beyond this number of locks, a transaction locks whole entity types or collection roles instead of rows. This
     * bounds the time to renew and release its locks.
     */
    private static final int MAX_ROW_LOCKS = 1000;

    private final Guards guards;
    private final SharedSessionContractImplementor session;
    private final Map<String, Guard.Lease> held = new HashMap<>();
    private @Nullable UUID owner;
    private boolean hasCallbacks;
    private long timestamp;

    SessionLocks(Guards guards, SharedSessionContractImplementor session) {
        this.guards = guards;
        this.session = session;
        this.timestamp = guards.timestamp();
    }

    static SessionLocks of(SharedSessionContractImplementor session) {
        return (SessionLocks) session.getCacheTransactionSynchronization();
    }

    /**
     * Returns whether the session may cache the data that it loads. After a write, that data may be uncommitted; and a
     * stateless session does not report its inserts.
     */
    boolean mayStore() {
        return held.isEmpty() && !session.isStateless();
    }

    void lockRow(String group, String row) {
        lock(held.size() < MAX_ROW_LOCKS || held.containsKey(row) ? row : group);
    }

    /**
     * Locks the named {@link Guard} until the transaction ends, so that no JVM uses the cache entries that it covers.
     * Idempotent.
     */
    void lock(String name) {
        if (!hasCallbacks && session.isTransactionInProgress()) {
            hasCallbacks = true;
            session.getTransactionCompletionCallbacks().registerCallback(committing -> renew());
            session.getTransactionCompletionCallbacks().registerCallback((isCommitted, completed) -> unlock());
        }
        if (owner == null) {
            owner = UUID.randomUUID();
        }
        Guard.Lease lease = held.get(name);
        if (lease == null || guards.needsRenewal(lease)) {
            // Hibernate ignores some lock failures. Record an expired lease first, so that a failed lock is retried
            // before the commit.
            held.put(name, new Guard.Lease(owner, 0));
            held.put(name, guards.lock(name, owner));
        }
    }

    private void renew() {
        List.copyOf(held.keySet()).forEach(this::lock);
    }

    void unlockIfOutsideTransaction() {
        if (!session.isTransactionInProgress()) {
            unlock();
        }
    }

    private void unlock() {
        if (owner != null && !held.isEmpty()) {
            guards.unlock(held.keySet(), owner);
        }
        held.clear();
        owner = null;
        hasCallbacks = false;
    }

    @Override
    public long getCachingTimestamp() {
        return timestamp;
    }

    @Override
    public void transactionJoined() {
        timestamp = guards.timestamp();
    }

    // A stateless session calls neither of the next two methods, so lock() registers callbacks instead.

    @Override
    public void transactionCompleting() {}

    @Override
    public void transactionCompleted(boolean isCommitted) {}
}
