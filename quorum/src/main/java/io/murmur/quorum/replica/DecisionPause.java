package io.murmur.quorum.replica;

import io.murmur.cluster.CellObserver;
import io.murmur.cluster.Storage;
import io.murmur.cluster.Timers;
import io.murmur.cluster.message.PeerRequest;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.KeyKind;
import io.murmur.model.SystemCache;
import io.murmur.model.TypedValue;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Pauses transaction commits on a shard's replica, so that a backup contains each transaction completely or not at all.
 * Requests that store or delete a decision are delayed, as if by a slow network. Use it only on the shard's thread.
 *
 * <p>All nodes of a backup pause from before the first snapshot until after the last, and every majority of replicas
 * includes one of them. A transaction that takes effect before the last snapshot was therefore decided before the
 * first, and the backup has its intents and decision, or its final values: a decision record is reused or deleted only
 * after a majority has stored the final values. Any other transaction leaves at most intents, from which
 * {@code BackupValueResolver} recovers the previous values.
 *
 * <p>Writes of collection pages are delayed too. The root of a collection keeps its new pages inline until a majority
 * has stored them, so each page of a root in the backup is inline, or was stored before the pause. Pages are deleted
 * only when they have been unreachable for longer than a pause lasts.
 */
public final class DecisionPause implements CellObserver {

    private final Storage storage;
    private final Timers timers;
    private final Runnable serveWaiting;

    /** Ends the pause on timeout; null while not paused. */
    private Timers.@Nullable Timer timeoutTimer;

    /** Whether no decision has been stored since the pause took effect. */
    private boolean isIntact;

    /**
     * Creates a pause that is inactive until {@link #start}.
     *
     * @param serveWaiting serves the delayed requests
     */
    DecisionPause(Storage storage, Timers timers, Runnable serveWaiting) {
        this.storage = storage;
        this.timers = timers;
        this.serveWaiting = serveWaiting;
    }

    /**
     * Starts a pause.
     *
     * @param timeout the time after which the pause ends even without {@link #end}
     * @param callback runs when all earlier decisions have been stored
     */
    public void start(Duration timeout, Runnable callback) {
        Timers.cancel(timeoutTimer);
        timeoutTimer = timers.after(timeout, this::resume);
        storage.afterPendingWrites(() -> {
            isIntact = true;
            callback.run();
        });
    }

    /**
     * Ends the pause. Returns false if a repair stored a decision meanwhile, or a decision or page changed after the
     * pause timed out.
     */
    public boolean end() {
        boolean wasIntact = isIntact;
        isIntact = false;
        resume();
        return wasIntact;
    }

    private void resume() {
        if (timeoutTimer != null) {
            timeoutTimer.cancel();
            timeoutTimer = null;
            serveWaiting.run();
        }
    }

    /** Returns whether a request has to wait for the end of the pause. */
    boolean delays(PeerRequest request) {
        return timeoutTimer != null
                && ((request instanceof PeerRequest.Accept accept && changesDecision(accept.key(), accept.cell()))
                        || (request instanceof PeerRequest.Write write
                                && (changesDecision(write.key(), write.cell()) || isPage(write.key(), write.cell()))));
    }

    private static boolean isPage(Key key, Cell cell) {
        return SystemCache.is(key.cache()) && cell instanceof Cell.Live;
    }

    private static boolean changesDecision(Key key, Cell cell) {
        return cell instanceof Cell.Live live
                ? live.kind() == TypedValue.Kind.DECISION
                : key.kind() == KeyKind.DECISION;
    }

    @Override
    public void overwritten(Key key, Cell written, boolean isRead) {
        // A repair may store pages during the pause, because no writer counts that as an acknowledgement.
        if (isIntact && (changesDecision(key, written) || (timeoutTimer == null && SystemCache.is(key.cache())))) {
            isIntact = false;
        }
    }

    @Override
    public void changed(int firstSlot, int lastSlot) {
        // This event only removes cells, so it cannot add a decision.
    }
}
