package io.murmur.transport;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Bytes that many may take and give back. Who finds too few waits, and gets them in the order of asking: so a large claim is not passed by
 * small ones for ever. More than there are in all are given to who is the only one that has any. From any thread.
 *
 * <p>How many there are goes by how long those take that have some: what disks, processors and other nodes do not finish soon is not begun, so
 * that a few long requests are done in time where many would all be late (as TCP finds its window, by what comes back).
 */
public final class ByteBudget {

    /** There are never fewer than all by this, and no more at the beginning, when nothing is known yet. */
    private static final int MIN_PART = 8;

    /** What takes longer than this part of the patience is slow. */
    private static final int SLOW_PART = 4;

    private final long allBytes;
    private final Duration patience;
    private final BooleanSupplier isHeldUp;
    private final Deque<Claim> waiting = new ArrayDeque<>();
    private long givenBytes;
    private long takenBytes;

    /** Bytes that somebody waits for. */
    static final class Claim {
        private final long bytes;
        private final Executor loop;
        private final Runnable then;

        /** What its maker has already. */
        private long ownBytes;

        private Claim(long bytes, long ownBytes, Executor loop, Runnable then) {
            this.bytes = bytes;
            this.ownBytes = ownBytes;
            this.loop = loop;
            this.then = then;
        }
    }

    /**
     * @param patience how long it may take until a claim has its turn
     * @param isHeldUp whether nobody is to be given any now; once that has changed, {@link #lookAgain} is due. From any thread, at once
     */
    public ByteBudget(long bytes, Duration patience, BooleanSupplier isHeldUp) {
        this.allBytes = bytes;
        this.patience = patience;
        this.isHeldUp = isHeldUp;
        this.givenBytes = bytes / MIN_PART;
    }

    /** Returns the most bytes that there are in all. */
    public long allBytes() {
        return allBytes;
    }

    /** Returns how long it may take until a claim has its turn. */
    Duration patience() {
        return patience;
    }

    /** Returns how many bytes are taken. */
    public synchronized long takenBytes() {
        return takenBytes;
    }

    /** Returns whether anybody waits. */
    synchronized boolean isWanted() {
        return !waiting.isEmpty();
    }

    /**
     * Takes bytes if they are free and nobody waits.
     *
     * @param ownBytes what the same one has already
     */
    synchronized boolean take(long bytes, long ownBytes) {
        if (!waiting.isEmpty() || !isFree(bytes, ownBytes)) {
            return false;
        }
        takenBytes += bytes;
        return true;
    }

    private boolean isFree(long bytes, long ownBytes) {
        return (takenBytes + bytes <= givenBytes || takenBytes == ownBytes) && !isHeldUp.getAsBoolean();
    }

    /**
     * Goes by how long it took until something was done for which bytes had been taken. Those that are under way together are slow
     * together: when each of them lowers what there is by half of its own bytes, all of them halve it.
     */
    synchronized void learn(long bytes, long tookNanos) {
        boolean isSlow = tookNanos > patience.toNanos() / SLOW_PART;
        long adjusted = givenBytes + (isSlow ? -bytes / 2 : bytes / 8);
        givenBytes = Math.min(allBytes, Math.max(adjusted, allBytes / MIN_PART));
    }

    /** Takes bytes as soon as it is this claim's turn, and says so on its loop. */
    Claim await(long bytes, long ownBytes, Executor loop, Runnable then) {
        Claim claim = new Claim(bytes, ownBytes, loop, then);
        synchronized (this) {
            waiting.add(claim);
        }
        lookAgain();
        return claim;
    }

    /** Gives up a claim; false when it has its bytes already, and will be told so. */
    boolean forget(Claim claim) {
        synchronized (this) {
            if (!waiting.remove(claim)) {
                return false;
            }
        }
        // It may have been the one that held up the others.
        lookAgain();
        return true;
    }

    /** Gives those who wait what is free. */
    public void lookAgain() {
        give(0, null);
    }

    /**
     * Gives bytes back.
     *
     * @param claim of the same one, when it waits for more
     */
    void give(long bytes, @Nullable Claim claim) {
        List<Claim> served = new ArrayList<>(0);
        synchronized (this) {
            takenBytes -= bytes;
            if (claim != null) {
                claim.ownBytes -= bytes;
            }
            while (!waiting.isEmpty() && isFree(waiting.element().bytes, waiting.element().ownBytes)) {
                Claim next = waiting.remove();
                takenBytes += next.bytes;
                served.add(next);
            }
        }
        served.forEach(each -> each.loop.execute(each.then));
    }
}
