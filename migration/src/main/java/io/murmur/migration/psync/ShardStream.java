package io.murmur.migration.psync;

import io.murmur.migration.psync.TransactionReader.Position;
import io.murmur.migration.psync.TransactionReader.SourceTransaction;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import redis.clients.jedis.HostAndPort;

/**
 * The replication stream of one source shard: how far it is applied, and for which slots. Commands for other slots are
 * ignored. Not thread-safe.
 */
final class ShardStream {
    private final String id;
    private final ShardReceiver receiver;
    private final BitSet slots;
    private @Nullable Position position;
    private @Nullable TransactionReader reader;

    /**
     * Creates a stream.
     *
     * @param id names the stream's folder, and its offset in the checkpoint
     * @param position null for the start of the log
     */
    ShardStream(String id, ShardReceiver receiver, BitSet slots, @Nullable Position position) {
        this.id = id;
        this.receiver = receiver;
        this.slots = (BitSet) slots.clone();
        if (position != null) {
            setPosition(position);
        }
    }

    String id() {
        return id;
    }

    ShardReceiver receiver() {
        return receiver;
    }

    HostAndPort master() {
        return receiver.shard().master();
    }

    /** Returns the slots whose changes come from this stream. The caller may modify the set. */
    BitSet slots() {
        return slots;
    }

    /** Returns the slots that the master owns, but whose changes do not come from this stream yet. */
    BitSet waitingSlots() {
        BitSet waiting = (BitSet) receiver.shard().slots().clone();
        waiting.andNot(slots);
        return waiting;
    }

    /** Returns whether the snapshot has arrived. The methods below need that. */
    boolean hasStarted() {
        return receiver.log() != null;
    }

    private StreamLog log() {
        return Objects.requireNonNull(receiver.log());
    }

    /** Returns the position of the first command that is not applied. */
    Position position() {
        return position == null ? new Position(log().start(), 0) : position;
    }

    void setPosition(Position applied) {
        position = applied;
        receiver.setAppliedOffset(applied.offset());
    }

    /**
     * Returns the next transactions that have arrived, without changing the position. One without keys is returned
     * alone.
     *
     * @param endOffset where to stop at the latest
     * @param maxBytes the size after which no further transaction is added
     */
    List<SourceTransaction> peek(long endOffset, long maxBytes) throws IOException {
        if (reader == null) {
            reader = new TransactionReader(log());
        }
        List<SourceTransaction> batch = new ArrayList<>();
        Position next = position();
        long limit = Math.min(endOffset, next.offset() + maxBytes);
        while (next.offset() < limit) {
            SourceTransaction transaction = reader.read(next);
            if (transaction == null) {
                break;
            }
            if (transaction.isKeyless()) {
                return batch.isEmpty() ? List.of(transaction) : batch;
            }
            batch.add(transaction);
            next = transaction.end();
        }
        return batch;
    }

    /** Returns whether the log has all bytes from the position on, which a power failure can prevent. */
    boolean isIntact() {
        return hasStarted()
                && log().start() <= position().offset()
                && position().offset() <= log().end();
    }

    /** Frees the disk space of the applied commands. */
    void deleteApplied() throws IOException {
        log().deleteBefore(position().offset());
    }
}
