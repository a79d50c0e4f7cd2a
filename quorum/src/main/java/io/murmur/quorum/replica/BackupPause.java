package io.murmur.quorum.replica;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.SystemCache;
import io.murmur.peer.PeerRequest;
import io.murmur.spi.CellObserver;
import io.murmur.spi.Storage;
import io.murmur.spi.Timers;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Pauses transactions on a shard's replica, so that a backup contains each completely or not at all. Use it only on the
 * shard's thread.
 *
 * <p>The replica votes no, and the pause takes effect once its open votes are closed. Delaying the votes instead could
 * deadlock: a transaction would wait for the pause on one shard, and the pause for that transaction on another. The next
 * attempt waits for its locks. All nodes of a backup pause from before the first snapshot until after the last, and every
 * majority of replicas includes one of them. The backup therefore has every cell of each committed transaction.
 *
 * <p>Writes of collection pages are delayed. The root of a collection keeps its new pages inline until a majority
 * has stored them, so each page of a root in the backup is inline, or was stored before the pause. Pages are deleted
 * only when they have been unreachable for longer than a pause lasts.
 */
public final class BackupPause implements CellObserver {

    private final Storage storage;
    private final Timers timers;
    private final Votes votes;
    private final Runnable serveWaiting;

    /** Ends the pause on timeout; null while not paused. */
    private Timers.@Nullable Timer timeoutTimer;

    /** Whether no vote or page has been admitted since the pause took effect. */
    private boolean isIntact;

    /**
     * Creates a pause that is inactive until {@link #start}.
     *
     * @param serveWaiting serves the delayed requests
     */
    BackupPause(Storage storage, Timers timers, Votes votes, Runnable serveWaiting) {
        this.storage = storage;
        this.timers = timers;
        this.votes = votes;
        this.serveWaiting = serveWaiting;
    }

    /**
     * Starts a pause.
     *
     * @param timeout the time after which the pause ends even without {@link #end}
     * @param callback runs when all earlier transactions and pages have been stored
     */
    public void start(Duration timeout, Runnable callback) {
        Timers.cancel(timeoutTimer);
        Timers.Timer timer = timers.after(timeout, this::resume);
        timeoutTimer = timer;
        isIntact = false;
        votes.afterOpenIn(
                slot -> true,
                () -> storage.afterPendingWrites(() -> {
                    isIntact |= timer.equals(timeoutTimer);
                    callback.run();
                }));
    }

    /** Ends the pause. Returns false if it has timed out, and a transaction or a page may have been stored since. */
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

    /** Returns whether the replica may hold keys for a transaction, which it then does. */
    boolean admitsVote() {
        isIntact &= timeoutTimer != null;
        return timeoutTimer == null;
    }

    /** Returns whether a request has to wait for the end of the pause. */
    boolean delays(PeerRequest request) {
        return timeoutTimer != null
                && (request instanceof PeerRequest.Lock
                        || (request instanceof PeerRequest.Write write
                                && SystemCache.is(write.key().cache())
                                && write.cell() instanceof Cell.Live));
    }

    @Override
    public void overwritten(Key key, Cell written, boolean isRead) {
        // A repair may store pages during the pause, because no writer counts that as an acknowledgement.
        if (isIntact && timeoutTimer == null && SystemCache.is(key.cache())) {
            isIntact = false;
        }
    }

    @Override
    public void changed(int firstSlot, int lastSlot) {
        // This event only removes cells.
    }
}
