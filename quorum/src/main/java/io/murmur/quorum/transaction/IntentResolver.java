package io.murmur.quorum.transaction;

import io.murmur.cluster.atomic.CasOutcome;
import io.murmur.cluster.atomic.TransactionIntent;
import io.murmur.cluster.timing.WaitRecorder;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.Version;
import io.murmur.quorum.paxos.TransactionStep;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Replaces the intents that a transaction has left behind, one key at a time.
 *
 * <p>A running transaction holds the locks of its keys on a majority of their replicas, where prepare requests wait.
 * An intent that a prepare phase finds is therefore abandoned, and its transaction is aborted immediately unless it has
 * committed.
 */
public final class IntentResolver {

    /**
     * Maximum number of keys that a transaction releases with separate atomic operations. Any further key is released
     * by the next request that uses it.
     */
    static final int MAX_CONCURRENT_RELEASES = 1024;

    private final TransactionCoordinator coordinator;
    private final Set<Key> resolving = new HashSet<>();

    IntentResolver(TransactionCoordinator coordinator) {
        this.coordinator = coordinator;
    }

    /** Starts to resolve an intent that a prepare phase has found. Call it again while the intent stays. */
    public void resolve(Key key, TransactionIntent intent) {
        if (resolving.add(key)) {
            coordinator.decisions().abortIfUndecided(intent, outcome -> {
                if (outcome instanceof CasOutcome.Done<Boolean> done) {
                    release(key, intent, done.result(), released -> resolving.remove(key));
                } else {
                    resolving.remove(key);
                }
            });
        }
    }

    /** Replaces the intent of a decided transaction. After a success, the key is certain not to hold the intent. */
    void release(Key key, TransactionIntent intent, boolean isCommitted, Consumer<CasOutcome<Boolean>> callback) {
        coordinator.update(
                key,
                intent.levelFrom(coordinator.context().plans().localRegion()),
                new Release(intent.transactionId(), isCommitted),
                WaitRecorder.NONE,
                callback);
    }

    /** Replaces a transaction's intent with the final value, if the key still holds the intent. */
    public record Release(Version transactionId, boolean isCommitted) implements TransactionStep<Boolean> {

        @Override
        public boolean isRewrite() {
            return !isCommitted;
        }

        @Override
        public Update<Boolean> apply(Cell.@Nullable Live current, long wallMillis) {
            TransactionIntent intent = TransactionIntent.of(current);
            if (intent == null || !intent.transactionId().equals(transactionId)) {
                return new Update.Keep<>(false);
            }
            Cell.Live value = intent.outcome(isCommitted);
            return value == null
                    ? new Update.Remove<>(true)
                    : new Update.Put<>(value.value(), value.expiresAtMillis(), true);
        }
    }
}
