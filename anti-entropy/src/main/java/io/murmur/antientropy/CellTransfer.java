package io.murmur.antientropy;

import io.murmur.cluster.Storage.KeyedCell;
import io.murmur.cluster.message.SyncReply;
import io.murmur.cluster.message.SyncRequest;
import io.murmur.cluster.message.WireBytes;
import io.murmur.cluster.scan.SteppedScan;
import io.murmur.model.Key;
import io.murmur.protocol.ClientRequest;
import java.util.Collections;
import java.util.List;

/** Pushes cells to, and pulls cells from, the remote replica of a diff, in requests of bounded size. */
record CellTransfer(
        SyncContext context,
        MerkleDiff.Scope scope,
        MerkleDiffRemote source,
        SyncCounters counters,
        MerkleDiffLocal replica) {

    /** Maximum total size of the keys in one request, in bytes. A single key can be 64 KiB. */
    private static final long MAX_KEY_BYTES_PER_REQUEST = 256 << 10;

    /** Sends the local cells of {@code keys}, which must be sorted, to the remote replica. */
    void push(List<Key> keys, Runnable done) {
        push(keys, 0, done);
    }

    private void push(List<Key> keys, int from, Runnable done) {
        if (from == keys.size()) {
            done.run();
            return;
        }
        BoundedPage<KeyedCell> page = new BoundedPage<>(context.settings().pageBytes());
        List<Key> batchKeys = keys.subList(from, Math.min(keys.size(), from + SyncRequest.MAX_PUSHED));
        new BatchedCellReader(
                        context.environment().storage(),
                        context.environment().timers(),
                        context.scan().steps(),
                        batchKeys,
                        replica::isActive,
                        entry -> page.offer(entry, WireBytes.of(entry)),
                        result -> {
                            switch (result) {
                                case SteppedScan.Result.Completed ignored ->
                                    push(keys, page.items(), from + batchKeys.size(), done);
                                case SteppedScan.Result.Stopped ignored -> {
                                    Key last = page.items()
                                            .get(page.items().size() - 1)
                                            .key();
                                    push(keys, page.items(), Collections.binarySearch(keys, last) + 1, done);
                                }
                                case SteppedScan.Result.Cancelled ignored -> {}
                                case SteppedScan.Result.Refused refused ->
                                    replica.refused(refused.fault(), refused.detail(), () -> push(keys, from, done));
                            }
                        })
                .run();
    }

    private void push(List<Key> keys, List<KeyedCell> entries, int next, Runnable done) {
        if (!replica.isActive()) {
            return;
        }
        if (entries.isEmpty()) {
            // The cells were purged since the comparison.
            push(keys, next, done);
            return;
        }
        source.request(
                entries.stream().mapToLong(WireBytes::of).sum(),
                0,
                (id, deadlineNanos) ->
                        new SyncRequest.Push(id, scope.since(), deadlineNanos, scope.partition(), entries),
                SyncReply.PushAck.class,
                taken -> {
                    counters.pushed(entries);
                    push(keys, next, done);
                });
    }

    /** Fetches and stores the remote replica's cells of {@code keys}, which must be sorted. */
    void pull(List<Key> keys, Runnable done) {
        pull(keys, 0, done);
    }

    private void pull(List<Key> keys, int from, Runnable done) {
        if (from == keys.size()) {
            done.run();
            return;
        }
        BoundedPage<Key> batch = new BoundedPage<>(MAX_KEY_BYTES_PER_REQUEST);
        int to = from;
        while (to < keys.size()
                && to - from < ClientRequest.MAX_BATCH
                && batch.offer(keys.get(to), WireBytes.of(keys.get(to)))) {
            to++;
        }
        int end = to;
        List<Key> requestedKeys = batch.items();
        source.request(
                source.expectedPageBytes(),
                (id, deadlineNanos) ->
                        new SyncRequest.Cells(id, scope.since(), deadlineNanos, scope.partition(), requestedKeys),
                SyncReply.Entries.class,
                page -> {
                    List<Key> receivedKeys =
                            page.entries().stream().map(KeyedCell::key).toList();
                    int firstSlot = requestedKeys.get(0).slot();
                    int lastSlot = requestedKeys.get(requestedKeys.size() - 1).slot();
                    boolean isStuck = page.more() && receivedKeys.isEmpty();
                    if (!source.validatePage(receivedKeys.stream(), firstSlot, lastSlot, null, isStuck)) {
                        return;
                    }
                    if (receivedKeys.stream().anyMatch(key -> Collections.binarySearch(requestedKeys, key) < 0)) {
                        source.failInvalidReply("keys that were not requested");
                        return;
                    }
                    int next = page.more()
                            ? 1 + Collections.binarySearch(keys, receivedKeys.get(receivedKeys.size() - 1))
                            : end;
                    replica.store(page.entries(), () -> pull(keys, next, done));
                });
    }
}
