package io.murmur.transport;

import io.netty.channel.EventLoop;
import io.netty.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Share that one connection has taken of a {@link ByteBudget}: for each long thing that it is about to read, before it reads on. When there is
 * too little the connection has to stop reading until it is told that it may go on, or, when that takes too long, that it has to do without.
 * On the connection's loop alone.
 */
public final class BudgetShare {

    /** What a connection is told. */
    public interface Listener {

        /** What was asked for is there: the next {@link #take} gets it. */
        void granted();

        /** What was asked for does not come in time. */
        void refused();

        /** Others wait, and what the last bytes were taken for has not come whole in {@value #COMING_SECONDS} s. */
        void tooSlow();
    }

    static final int COMING_SECONDS = 30;

    /** How long a connection waits. */
    public enum Patience {
        /** As long as the budget says. */
        LIMITED,
        /** Until there is enough. */
        UNLIMITED
    }

    private final ByteBudget budget;
    private final EventLoop loop;
    private final Patience patience;
    private final Listener listener;
    private long takenBytes;
    private ByteBudget.@Nullable Claim claim;
    private @Nullable ScheduledFuture<?> refusal;
    private long grantedBytes;
    private @Nullable ScheduledFuture<?> coming;
    private boolean isClosed;

    public BudgetShare(ByteBudget budget, EventLoop loop, Patience patience, Listener listener) {
        this.budget = budget;
        this.loop = loop;
        this.patience = patience;
        this.listener = listener;
    }

    /** Takes bytes; false when there are too few. Then the listener is told, and the same bytes are to be asked for again. */
    public boolean take(long bytes) {
        if (grantedBytes > 0) {
            grantedBytes = 0;
            isComing();
            return true;
        }
        if (claim != null) {
            return false;
        }
        if (budget.take(bytes, takenBytes)) {
            takenBytes += bytes;
            isComing();
            return true;
        }
        claim = budget.await(bytes, takenBytes, loop, () -> granted(bytes));
        if (patience == Patience.LIMITED) {
            refusal = loop.schedule(this::refuse, budget.patience().toNanos(), TimeUnit.NANOSECONDS);
        }
        return false;
    }

    /** Whoever stops in the middle, as a process that is frozen does, must not keep others waiting. */
    private void isComing() {
        if (coming == null) {
            coming = loop.schedule(this::checkComing, COMING_SECONDS, TimeUnit.SECONDS);
        }
    }

    private void checkComing() {
        coming = null;
        if (budget.isWanted()) {
            listener.tooSlow();
        } else {
            isComing();
        }
    }

    /** Notes that what bytes were taken for has come whole. */
    public void hasCome() {
        if (coming != null) {
            coming.cancel(false);
            coming = null;
        }
    }

    private void granted(long bytes) {
        claim = null;
        if (isClosed) {
            budget.give(bytes, null);
            return;
        }
        cancelRefusal();
        takenBytes += bytes;
        grantedBytes = bytes;
        listener.granted();
    }

    private void cancelRefusal() {
        if (refusal != null) {
            refusal.cancel(false);
        }
    }

    private void refuse() {
        if (claim != null && budget.forget(claim)) {
            claim = null;
            listener.refused();
        }
    }

    /** Returns whether the connection waits for bytes. */
    public boolean isWaiting() {
        return claim != null;
    }

    /** Gives bytes back of a request that has been answered, so long after it had come. */
    public void answered(long bytes, long tookNanos) {
        if (bytes > 0) {
            budget.learn(bytes, tookNanos);
            give(bytes);
        }
    }

    /** Gives bytes back that were taken. */
    public void give(long bytes) {
        if (bytes > 0) {
            takenBytes -= bytes;
            budget.give(bytes, claim);
        }
    }

    /**
     * Gives back all but what is still used, of which each part is to be given back when it is not any more.
     *
     * @param usedBytes of calls that are under way
     */
    public void close(long usedBytes) {
        isClosed = true;
        hasCome();
        cancelRefusal();
        if (claim != null && budget.forget(claim)) {
            claim = null;
        }
        give(takenBytes - usedBytes);
    }
}
