package io.murmur.quorum;

import io.murmur.kernel.Level;
import io.murmur.kernel.Storage.ReadOutcome;
import io.murmur.kernel.data.Cell;
import io.murmur.kernel.data.Key;
import io.murmur.kernel.message.ClientReply;
import io.murmur.kernel.ring.NodeId;
import io.murmur.quorum.TraceRecorder.Caller;
import java.time.Duration;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads whose cell this node owns and has in memory. They come to what a {@link PendingRead} would, without its timers and its track: at once where one owner is enough, and where
 * two are, by a {@link ReadBatch} with all others that ask the same owner in this turn of the thread.
 */
final class MemoryReads {

    /** With longer keys a batch would be a long message, which others overtake. */
    private static final int MAX_KEY_BYTES = 512;

    private final Coordinator coordinator;
    private final Replica replica;

    /** Those that leave at the end of this turn. */
    private final List<ReadBatch> open = new ArrayList<>();

    /** Whom the reads of this turn ask. Partitions with the same owners share their rules. */
    private final IdentityHashMap<QuorumRule, ReadBatch> chosen = new IdentityHashMap<>();

    private boolean isSendDue;

    /** @param cell what this node holds; null for nothing */
    record Read(
            Key key,
            Level level,
            ReplicaPlan placement,
            long deadlineNanos,
            boolean isUse,
            @Nullable Cell cell,
            Caller caller) {}

    MemoryReads(Coordinator coordinator, Replica replica) {
        this.coordinator = coordinator;
        this.replica = replica;
    }

    /** Takes a read over, and returns whether it has: not while the partition moves, and not when an atomic operation has to do with the cell. */
    boolean take(Key key, Level level, ReplicaPlan placement, long deadlineNanos, boolean isUse, Caller caller) {
        boolean isAlone = ReadCall.asksOneAlone(level);
        if (placement.self < 0 || placement.lists.length > 1 || !(isAlone || mayBeBatched(key, level, placement))) {
            return false;
        }
        ReadOutcome.Found found = replica.readAtOnce(key, isUse);
        if (found == null || GroupLock.of(found.cell()) != null) {
            return false;
        }
        Read read = new Read(key, level, placement, deadlineNanos, isUse, found.cell(), caller);
        if (isAlone) {
            coordinator.hedgeBudget.earn();
            answer(read, 1 << placement.self);
            return true;
        }
        Cell held = found.cell();
        if (held == null || replica.isUnsettled(key, held)) {
            return false;
        }
        ReadBatch batch = batchFor(read);
        if (batch != null) {
            coordinator.hedgeBudget.earn();
            batch.add(read, held);
        }
        return batch != null;
    }

    private static boolean mayBeBatched(Key key, Level level, ReplicaPlan placement) {
        return !level.equals(Level.SERIAL)
                && key.bytes().length <= MAX_KEY_BYTES
                && placement.requirement(level).requiredOwners() == 2;
    }

    /** Returns one with room; null when this node and one living owner do not meet the level. */
    private @Nullable ReadBatch batchFor(Read read) {
        ReplicaPlan placement = read.placement();
        QuorumRule rule = placement.requirement(read.level());
        ReadBatch batch = chosen.get(rule);
        if (batch == null || batch.isFull()) {
            int alive = coordinator.plans.alive(placement);
            if (!rule.isMetBy(alive, placement)) {
                return null;
            }
            int others = rule.nearest(alive, coordinator.plans.nearest(placement), placement) & ~(1 << placement.self);
            if (Integer.bitCount(others) != 1) {
                return null;
            }
            batch = openTo(placement.owners.get(Integer.numberOfTrailingZeros(others)));
            // A probe may go to an owner that has stopped, and there are hedges for few reads.
            if (!coordinator.plans.wasProbe()) {
                chosen.put(rule, batch);
            }
        }
        return batch;
    }

    private ReadBatch openTo(NodeId owner) {
        for (ReadBatch batch : open) {
            if (batch.owner.equals(owner) && !batch.isFull()) {
                return batch;
            }
        }
        if (!isSendDue) {
            isSendDue = true;
            coordinator.environment.timers().after(Duration.ZERO, () -> {
                isSendDue = false;
                send();
            });
        }
        ReadBatch batch = new ReadBatch(coordinator, owner);
        open.add(batch);
        return batch;
    }

    /** Sends the open batches: at the end of the turn, and before a write, which must not overtake them. */
    void send() {
        if (open.isEmpty()) {
            return;
        }
        List<ReadBatch> due = List.copyOf(open);
        open.clear();
        chosen.clear();
        due.forEach(ReadBatch::send);
    }

    /** @param holders the owners that are known to hold its cell */
    void answer(Read read, int holders) {
        Cell cell = read.cell();
        // Looking at the clock would be a tenth of all this, and only what expires needs it.
        boolean canExpire = cell instanceof Cell.Live live && live.expiresAtMillis() != Cell.NEVER;
        Cell.Live visible =
                Cell.visible(cell, canExpire ? coordinator.environment.clock().wallMillis() : 0);
        if (read.isUse()) {
            if (visible == null) {
                coordinator.counters.missed(read.key(), cell);
            }
            coordinator.counters.read(read.key(), visible != null);
            SharedUses.share(coordinator, read.key(), visible, read.placement(), holders);
        }
        read.caller()
                .answer(
                        new ClientReply.Value(visible, cell == null ? null : cell.version(), Integer.bitCount(holders)),
                        null);
    }
}
