package io.murmur.antientropy;

import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.peer.SyncReply;
import io.murmur.peer.SyncRequest;
import io.murmur.peer.SyncRequest.Selection;
import io.murmur.peer.WireBytes;
import io.murmur.protocol.ClientRequest;
import io.murmur.spi.Storage.KeyedCell;
import io.murmur.spi.scan.SteppedScan;
import java.util.Collections;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Pushes cells to, and pulls cells from, the remote replica of a diff, in requests of bounded size. */
final class CellTransfer {

    /** Maximum total size of the keys in one request, in bytes. A single key can be 64 KiB. */
    private static final long MAX_KEY_BYTES_PER_REQUEST = 256 << 10;

    private final SyncContext context;
    private final MerkleDiff.Scope scope;
    private final MerkleDiffRemote source;
    private final SyncCounters counters;
    private final MerkleDiffLocal replica;

    CellTransfer(
            SyncContext context,
            MerkleDiff.Scope scope,
            MerkleDiffRemote source,
            SyncCounters counters,
            MerkleDiffLocal replica) {
        this.context = context;
        this.scope = scope;
        this.source = source;
        this.counters = counters;
        this.replica = replica;
    }

    MerkleDiff.Scope scope() {
        return scope;
    }

    MerkleDiffRemote source() {
        return source;
    }

    MerkleDiffLocal replica() {
        return replica;
    }

    /** Receives a page of cells, and runs {@code next} when it is ready for the next one. */
    interface PageHandler {
        void accept(List<KeyedCell> entries, Runnable next);
    }

    /** Returns a transfer between this node and another replica. */
    CellTransfer withSource(NodeId other, Consumer<String> onFailure) {
        return new CellTransfer(
                context, scope, new MerkleDiffRemote(context, other, 0, 0, counters, onFailure), counters, replica);
    }

    /** Sends the local cells of {@code keys}, which must be sorted, to the remote replica. */
    void push(List<Key> keys, Runnable done) {
        readLocal(
                keys,
                (entries, next) -> send(
                        entries,
                        (id, deadlineNanos) ->
                                new SyncRequest.Push(id, scope.since(), deadlineNanos, scope.partition(), entries),
                        next),
                done);
    }

    /**
     * Stores cells on this node and on the remote replica, even if they are older than the purge boundary.
     *
     * @param expiryNanos the time after which no cell may be stored, on the monotonic clock; the diff then fails
     */
    void restore(List<KeyedCell> local, List<KeyedCell> remote, long expiryNanos, Runnable done) {
        replica.restore(
                local,
                expiryNanos,
                () -> send(
                        remote,
                        (id, deadlineNanos) -> new SyncRequest.Push(
                                        id, scope.since(), deadlineNanos, scope.partition(), remote, true)
                                .expiringAt(expiryNanos),
                        done));
    }

    /** Reads the local cells of {@code keys}, which must be sorted. */
    void readLocal(List<Key> keys, PageHandler onPage, Runnable done) {
        readLocal(keys, 0, onPage, done);
    }

    private void readLocal(List<Key> keys, int from, PageHandler onPage, Runnable done) {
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
                                    onPage.accept(
                                            page.items(), () -> readLocal(keys, from + batchKeys.size(), onPage, done));
                                case SteppedScan.Result.Stopped ignored -> {
                                    Key last = page.items()
                                            .get(page.items().size() - 1)
                                            .key();
                                    int next = Collections.binarySearch(keys, last) + 1;
                                    onPage.accept(page.items(), () -> readLocal(keys, next, onPage, done));
                                }
                                case SteppedScan.Result.Cancelled ignored -> {}
                                case SteppedScan.Result.Refused refused ->
                                    replica.refused(
                                            refused.fault(),
                                            refused.detail(),
                                            () -> readLocal(keys, from, onPage, done));
                            }
                        })
                .run();
    }

    private void send(List<KeyedCell> entries, SourceCall.RequestFactory push, Runnable done) {
        if (!replica.isActive()) {
            return;
        }
        if (entries.isEmpty()) {
            done.run();
            return;
        }
        source.request(entries.stream().mapToLong(WireBytes::of).sum(), 0, push, SyncReply.PushAck.class, taken -> {
            counters.pushed(entries);
            done.run();
        });
    }

    /** Fetches the remote replica's selected cells of some slots, in key order. */
    void readSlots(Selection selection, MerkleDiffPlan.DiffStep.Copy slots, PageHandler onPage, Runnable done) {
        readSlots(selection, slots, null, onPage, done);
    }

    private void readSlots(
            Selection selection,
            MerkleDiffPlan.DiffStep.Copy slots,
            @Nullable Key after,
            PageHandler onPage,
            Runnable done) {
        source.request(
                source.expectedPageBytes(),
                (id, deadlineNanos) -> new SyncRequest.NextEntries(
                        id,
                        scope.since(),
                        deadlineNanos,
                        scope.partition(),
                        selection,
                        slots.firstSlot(),
                        slots.lastSlot(),
                        after,
                        context.settings().pageBytes()),
                SyncReply.Entries.class,
                page -> {
                    List<KeyedCell> entries = page.entries();
                    Stream<Key> keys = entries.stream().map(KeyedCell::key);
                    boolean isStuck = page.more() && entries.isEmpty();
                    if (source.validatePage(keys, slots.firstSlot(), slots.lastSlot(), after, isStuck)) {
                        Key last = page.more() ? entries.getLast().key() : null;
                        onPage.accept(
                                entries, last == null ? done : () -> readSlots(selection, slots, last, onPage, done));
                    }
                });
    }

    /** Fetches and stores the remote replica's cells of {@code keys}, which must be sorted. */
    void pull(List<Key> keys, Runnable done) {
        readRemote(keys, replica::store, done);
    }

    /** Fetches the remote replica's cells of {@code keys}, which must be sorted. */
    void readRemote(List<Key> keys, PageHandler onPage, Runnable done) {
        readRemote(keys, 0, onPage, done);
    }

    private void readRemote(List<Key> keys, int from, PageHandler onPage, Runnable done) {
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
                    onPage.accept(page.entries(), () -> readRemote(keys, next, onPage, done));
                });
    }
}
