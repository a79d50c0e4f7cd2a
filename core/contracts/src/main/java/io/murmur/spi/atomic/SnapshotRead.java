package io.murmur.spi.atomic;

import io.murmur.model.Cell;
import io.murmur.model.Digest;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.peer.ChangeTime;
import io.murmur.peer.Uptime;
import io.murmur.protocol.ClientReply;
import io.murmur.spi.Requester;
import io.murmur.spi.timing.WaitRecorder;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether majority reads of several keys have returned values that were all current at one instant.
 *
 * <ol>
 *   <li>The first round is a snapshot if a majority has held each cell since before this object was created. A replica
 *       reports the {@link Uptime} of the key's last change. That change came first if this node had already received a
 *       later uptime from the same process.
 *   <li>Otherwise all keys are read again. If the results are equal, they were current between the two rounds.
 *   <li>Otherwise the caller must use a read-only transaction, whose locks guarantee progress.
 * </ol>
 *
 * <p>Pass this object as the requester of each {@code GetAll}. Call {@link #add} and {@link #endRound} on one thread;
 * the other methods are thread-safe.
 */
public final class SnapshotRead implements Requester {

    /** The step after a round of reads. */
    public enum Next {
        /** The results of the round are a snapshot. */
        RETURN,
        READ_AGAIN,
        USE_TRANSACTION
    }

    private final Requester client;
    private final long startNanos;
    private final long startMillis;
    private final Map<NodeId, Uptime> uptimes;
    private final long epoch;
    private final Digest[] results;

    private boolean isSecondRound;
    private boolean hasDifference;
    private volatile boolean hasUnprovenResult;

    /**
     * Starts a read. No key may be read before this call.
     *
     * @param startNanos this node's current uptime
     * @param startMillis the current cluster time, in milliseconds since the Unix epoch
     * @param uptimes the latest uptime received from each peer; must not change
     * @param epoch the epoch of this node's current ring
     */
    public SnapshotRead(
            int keys, Requester client, long startNanos, long startMillis, Map<NodeId, Uptime> uptimes, long epoch) {
        this.results = new Digest[keys];
        this.client = client;
        this.startNanos = startNanos;
        this.startMillis = startMillis;
        this.uptimes = uptimes;
        this.epoch = epoch;
    }

    /**
     * Returns whether a peer is known to have held a cell since before this read.
     *
     * @param time the change time of one cell, or null if the replica has not reported it
     */
    public boolean wasHeldAtStart(NodeId replica, @Nullable ChangeTime time) {
        Uptime start = uptimes.get(replica);
        return start != null
                && time != null
                && time.now().process() == start.process()
                && time.changedNanos() < start.nanos();
    }

    /** Returns whether a cell has been held since before this read, given a time on this node's uptime. */
    public boolean wasHeldLocallyAtStart(long changedNanos) {
        return changedNanos < startNanos;
    }

    /** Returns whether a value has expired during this read, so that its absence was not current at the start. */
    public boolean hasExpiredSinceStart(@Nullable Cell cell, long wallMillis) {
        return Cell.expiresBetween(cell, startMillis, wallMillis);
    }

    /** Records that a result may not have been current when this read started. */
    public void onUnprovenResult() {
        hasUnprovenResult = true;
    }

    /** Records the result of the key at {@code index} in the current round. */
    public void add(int index, ClientReply.Value value) {
        Cell.Live cell = value.cell();
        Digest digest = new Digest(
                Objects.requireNonNullElse(value.seen(), Version.ZERO),
                cell == null ? 0 : Digest.of(cell).checksum());
        hasDifference |= isSecondRound && !digest.equals(results[index]);
        results[index] = digest;
    }

    /** Ends a round in which every key has been read, given the current ring epoch. */
    public Next endRound(long currentEpoch) {
        if (isSecondRound) {
            return hasDifference ? Next.USE_TRANSACTION : Next.RETURN;
        }
        isSecondRound = true;
        // The replicas of a later ring need not have been a majority at the start.
        return hasUnprovenResult || currentEpoch != epoch ? Next.READ_AGAIN : Next.RETURN;
    }

    @Override
    public boolean isClientWaiting() {
        return client.isClientWaiting();
    }

    @Override
    public boolean mayBeQueued() {
        return client.mayBeQueued();
    }

    @Override
    public WaitRecorder waits() {
        return client.waits();
    }
}
