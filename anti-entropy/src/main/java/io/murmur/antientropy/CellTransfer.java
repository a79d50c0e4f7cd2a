package io.murmur.antientropy;

import io.murmur.cluster.Storage.Entry;
import io.murmur.cluster.message.SyncReply;
import io.murmur.cluster.message.SyncRequest;
import io.murmur.model.Key;
import io.murmur.protocol.ClientRequest;
import java.util.Collections;
import java.util.List;

/** Transfer of single cells between a session's source and this node, either way, in requests of bounded size. */
final class CellTransfer {

    /** Keys in one request, in bytes. A key may have 64 KiB. */
    private static final long KEY_BYTES = 256 << 10;

    private final SyncContext context;
    private final PartitionDiff.Part part;
    private final PartitionDiffSource source;
    private final SyncCounters counters;
    private final PartitionDiffReplica replica;

    CellTransfer(
            SyncContext context,
            PartitionDiff.Part part,
            PartitionDiffSource source,
            SyncCounters counters,
            PartitionDiffReplica replica) {
        this.context = context;
        this.part = part;
        this.source = source;
        this.counters = counters;
        this.replica = replica;
    }

    /** Brings the source the cells of these keys, in order. */
    void push(List<Key> keys, Runnable done) {
        push(keys, 0, done);
    }

    private void push(List<Key> keys, int from, Runnable done) {
        if (from == keys.size()) {
            done.run();
            return;
        }
        PageInTheMaking<Entry> page = new PageInTheMaking<>(context.settings().pageBytes());
        List<Key> some = keys.subList(from, Math.min(keys.size(), from + SyncRequest.MAX_PUSHED));
        new CellReads(
                        context.environment().storage(),
                        context.environment().timers(),
                        context.scan(),
                        some,
                        replica::isWanted,
                        entry -> page.take(entry, WireBytes.of(entry)),
                        how -> {
                            switch (how) {
                                case SteppedScan.End.Whole ignored ->
                                    push(keys, page.taken(), from + some.size(), done);
                                case SteppedScan.End.Cut ignored -> {
                                    Key last = page.taken()
                                            .get(page.taken().size() - 1)
                                            .key();
                                    push(keys, page.taken(), Collections.binarySearch(keys, last) + 1, done);
                                }
                                case SteppedScan.End.Unwanted ignored -> {}
                                case SteppedScan.End.Refused refused ->
                                    replica.refused(refused.fault(), refused.detail(), () -> push(keys, from, done));
                            }
                        })
                .run();
    }

    private void push(List<Key> keys, List<Entry> entries, int next, Runnable done) {
        if (!replica.isWanted()) {
            return;
        }
        if (entries.isEmpty()) {
            // What was there has been forgotten meanwhile.
            push(keys, next, done);
            return;
        }
        source.ask(
                entries.stream().mapToLong(WireBytes::of).sum(),
                0,
                (id, deadlineNanos) -> new SyncRequest.Push(id, part.since(), deadlineNanos, part.partition(), entries),
                SyncReply.Taken.class,
                taken -> {
                    counters.pushed(entries);
                    push(keys, next, done);
                });
    }

    /** Takes the source's cells of these keys, in order. */
    void pull(List<Key> keys, Runnable done) {
        pull(keys, 0, done);
    }

    private void pull(List<Key> keys, int from, Runnable done) {
        if (from == keys.size()) {
            done.run();
            return;
        }
        PageInTheMaking<Key> batch = new PageInTheMaking<>(KEY_BYTES);
        int to = from;
        while (to < keys.size()
                && to - from < ClientRequest.MAX_BATCH
                && batch.take(keys.get(to), WireBytes.of(keys.get(to)))) {
            to++;
        }
        int end = to;
        List<Key> asked = batch.taken();
        source.ask(
                context.settings().pageBytes(),
                (id, deadlineNanos) -> new SyncRequest.Cells(id, part.since(), deadlineNanos, part.partition(), asked),
                SyncReply.Entries.class,
                page -> {
                    List<Key> got = page.entries().stream().map(Entry::key).toList();
                    int firstSlot = asked.get(0).slot();
                    int lastSlot = asked.get(asked.size() - 1).slot();
                    boolean isStuck = page.more() && got.isEmpty();
                    if (!source.isInOrder(got.stream(), firstSlot, lastSlot, null, isStuck)) {
                        return;
                    }
                    if (got.stream().anyMatch(key -> Collections.binarySearch(asked, key) < 0)) {
                        source.misanswered("cells of other keys");
                        return;
                    }
                    int next = page.more() ? 1 + Collections.binarySearch(keys, got.get(got.size() - 1)) : end;
                    replica.take(page.entries(), () -> pull(keys, next, done));
                });
    }
}
