package io.murmur.quorum.replica;

import io.murmur.cluster.CellObserver;
import io.murmur.cluster.Storage;
import io.murmur.cluster.Timers;
import io.murmur.cluster.message.PeerRequest;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.TaggedValue;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Pause in which a shard's replica stores no {@code GroupDecision}, so that a backup has each change of several keys wholly or not at all. Requests with a
 * decision wait, as if the network were slow; all other requests are served. On the shard's thread.
 *
 * <p>All nodes of a backup pause before the first one makes its snapshot, and until the last one has made it. Every majority of owners has one of these nodes.
 * So a change that takes effect before the last snapshot was decided before the first one, and the backup has its locks and its decision, or what came of them.
 * Of any other change the backup has locks at most, and {@code SavedValue} finds the former values in them.
 */
public final class DecisionPause implements CellObserver {

    private final Storage storage;
    private final Timers timers;
    private final Runnable serveWaiting;

    /** Ends the pause when nobody else does; null while requests are served. */
    private Timers.@Nullable Timer limit;

    /** Whether no decision has been stored since the pause took effect. */
    private boolean isUnbroken;

    /** @param serveWaiting serves the requests that have waited */
    DecisionPause(Storage storage, Timers timers, Runnable serveWaiting) {
        this.storage = storage;
        this.timers = timers;
        this.serveWaiting = serveWaiting;
    }

    /**
     * Begins a pause.
     *
     * @param longest after this time requests are served again, also without {@link #end}
     * @param then run when the decisions that came before have been stored
     */
    public void begin(Duration longest, Runnable then) {
        if (limit != null) {
            limit.cancel();
        }
        limit = timers.after(longest, this::resume);
        storage.settled(() -> {
            isUnbroken = true;
            then.run();
        });
    }

    /** Ends the pause, and returns whether no decision was stored in it: a repair may have brought one, or the pause was too long. */
    public boolean end() {
        boolean wasUnbroken = isUnbroken;
        isUnbroken = false;
        resume();
        return wasUnbroken;
    }

    private void resume() {
        if (limit != null) {
            limit.cancel();
            limit = null;
            serveWaiting.run();
        }
    }

    /** Returns whether a request has to wait for the end of the pause. */
    boolean delays(PeerRequest request) {
        return limit != null
                && ((request instanceof PeerRequest.Accept accept && isDecision(accept.cell()))
                        || (request instanceof PeerRequest.Write write && isDecision(write.cell())));
    }

    private static boolean isDecision(Cell cell) {
        return cell instanceof Cell.Live live && TaggedValue.kindOf(live.value()) == TaggedValue.Kind.DECISION;
    }

    @Override
    public void changed(Key key, @Nullable Cell former, Cell now) {
        overwritten(key, now, true);
    }

    @Override
    public void overwritten(Key key, Cell written, boolean isRead) {
        if (isUnbroken && isDecision(written)) {
            isUnbroken = false;
        }
    }

    @Override
    public void changed(int firstSlot, int lastSlot) {
        // Cells have gone, and none has come.
    }
}
