package io.murmur.antientropy;

import io.murmur.model.Cell;
import io.murmur.model.Counters;
import io.murmur.model.NodeId;
import io.murmur.peer.SyncReply;
import io.murmur.peer.WireBytes;
import io.murmur.spi.Storage.KeyedCell;
import io.murmur.spi.Storage.WriteOutcome;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Anti-entropy counters of a shard or a single operation. A child's counts are also added to its parent. */
final class SyncCounters {

    private final @Nullable SyncCounters parent;
    private final Counters<SyncCounter> values = new Counters<>(SyncCounter.class);

    SyncCounters() {
        this(null);
    }

    private SyncCounters(@Nullable SyncCounters parent) {
        this.parent = parent;
    }

    SyncCounters newChild() {
        return new SyncCounters(this);
    }

    void add(SyncCounter counter, long amount) {
        values.add(counter, amount);
        if (parent != null) {
            parent.add(counter, amount);
        }
    }

    void received(SyncReply reply) {
        add(SyncCounter.BYTES_RECEIVED, WireBytes.of(reply));
        add(SyncCounter.ENTRIES_RECEIVED, entriesIn(reply));
    }

    /** Counts a received cell if it is now the local cell of its key. */
    void stored(Cell received, WriteOutcome.Stored outcome) {
        if (Cell.compare(outcome.cell(), received) == 0) {
            add(SyncCounter.KEYS_REPAIRED, 1);
        }
    }

    void pushed(List<KeyedCell> entries) {
        add(SyncCounter.ENTRIES_PUSHED, entries.size());
        add(SyncCounter.BYTES_PUSHED, entries.stream().mapToLong(WireBytes::of).sum());
    }

    void recordRound(RepairOutcome outcome) {
        add(SyncCounter.PARTITIONS_COMPLETED, outcome.completed().size());
        add(SyncCounter.PARTITIONS_INCOMPLETE, outcome.incomplete().size());
        add(SyncCounter.PARTITIONS_DIFFERING, outcome.differing());
        add(SyncCounter.KEYS_REPAIRED_BY_ROUNDS, outcome.keysPulled() + outcome.keysPushed());
    }

    long get(SyncCounter counter) {
        return values.get(counter);
    }

    /** Returns the outcome of a catch-up that these counters belong to. */
    BootstrapTask.CaughtUp caughtUp(List<NodeId> sources) {
        return new BootstrapTask.CaughtUp(
                sources,
                values.get(SyncCounter.BYTES_RECEIVED),
                values.get(SyncCounter.ENTRIES_RECEIVED),
                values.get(SyncCounter.KEYS_REPAIRED));
    }

    /** Returns the outcome of a repair that these counters belong to. */
    RepairOutcome repaired(
            List<Integer> completed, List<Integer> incomplete, Map<Integer, String> problems, int differing) {
        return new RepairOutcome(
                completed,
                incomplete,
                problems,
                differing,
                values.get(SyncCounter.KEYS_REPAIRED),
                values.get(SyncCounter.ENTRIES_PUSHED));
    }

    void sent(SyncReply reply) {
        if (!(reply instanceof SyncReply.Refused)) {
            add(SyncCounter.BYTES_SENT, WireBytes.of(reply));
            add(SyncCounter.ENTRIES_SENT, entriesIn(reply));
        }
    }

    private static int entriesIn(SyncReply reply) {
        return reply instanceof SyncReply.Entries entries ? entries.entries().size() : 0;
    }

    Counters<SyncCounter> snapshot() {
        return values.copy();
    }
}
