package io.murmur.antientropy;

import io.murmur.model.CacheRange;
import io.murmur.model.Key;
import io.murmur.model.KeyKind;
import io.murmur.model.NodeId;
import io.murmur.model.RangeTombstone;
import io.murmur.model.Version;
import io.murmur.model.ring.Caches;
import io.murmur.model.ring.Ring;
import io.murmur.peer.SyncReply;
import io.murmur.peer.SyncReply.Head;
import io.murmur.peer.SyncRequest;
import io.murmur.peer.WireBytes;
import io.murmur.spi.Storage.KeyedCell;
import io.murmur.spi.scan.SteppedScan;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Sends the writes that only this node has to the current replicas of a range that it no longer owns. A catch-up skips
 * an unreachable owner, so the replicas may lack writes that were acknowledged below a quorum.
 *
 * <p>Works on one page of local keys at a time. Lists the keys of one replica after another until every local cell is
 * found or superseded, which usually takes one replica. Pushes the remaining cells to all replicas. Writes nothing
 * locally, so it also works on a full disk.
 *
 * <p>Like a hint, a cell is sent only within the hint window. An older one could cross a purge boundary, and then
 * restore a deleted key or leave the replicas different forever (invariant 5).
 */
final class Handover {

    private final SyncContext context;
    private final CacheRange range;
    private final String cache;
    private final int partition;
    private final long ownershipEpoch;
    private final long windowMillis;
    private final List<NodeId> replicas;
    private final Consumer<Boolean> callback;

    /** The local versions in the current page that no replica is known to have. */
    private final TreeMap<Key, Version> missing = new TreeMap<>();

    /** See {@link SyncShard#handOver}. */
    Handover(SyncContext context, Ring ring, CacheRange range, Duration hintWindow, Consumer<Boolean> callback) {
        this.context = context;
        this.range = range;
        this.cache = RangeTombstone.cacheOf(range.cache());
        this.partition = ring.partitionOf(range.firstSlot());
        this.ownershipEpoch = ring.ownershipEpoch(partition);
        this.windowMillis = hintWindow.toMillis();
        this.callback = callback;
        String region = ring.regionOf(context.environment().self());
        this.replicas = ring.owners(partition, context.replicas().of(cache)).stream()
                .sorted(Comparator.comparing((NodeId node) ->
                                !context.environment().liveness().isAlive(node))
                        .thenComparing(node -> !Objects.equals(region, ring.regionOf(node))))
                .toList();
    }

    void start() {
        Ring ring = context.environment().ring().current();
        String base = Key.baseCache(cache);
        boolean isDropped = ring.isClosed(base) || !(ring.caches().containsKey(base) || Caches.isInternal(base));
        if (isDropped) {
            callback.accept(true);
        } else {
            comparePage(null);
        }
    }

    private void comparePage(@Nullable Key after) {
        BoundedPage<Head> page = new BoundedPage<>(context.settings().pageBytes());
        scan(
                after,
                entry -> {
                    Head head = Head.of(entry);
                    return page.offer(head, WireBytes.of(head));
                },
                hasMore -> {
                    missing.clear();
                    page.items().forEach(head -> missing.put(head.key(), head.version()));
                    Runnable next =
                            hasMore ? () -> comparePage(page.items().getLast().key()) : () -> callback.accept(true);
                    list(0, after, after, () -> pushMissing(after, next));
                });
    }

    /** Lists the keys of the replicas from {@code index} on, and removes the cells that they have from the missing. */
    private void list(int index, @Nullable Key pageStart, @Nullable Key after, Runnable done) {
        if (missing.isEmpty() || index == replicas.size()) {
            done.run();
            return;
        }
        int firstSlot = missing.firstKey().slot();
        Key last = missing.lastKey();
        remote(index)
                .request(
                        context.settings().pageBytes(),
                        (id, deadlineNanos) -> new SyncRequest.Heads(
                                id,
                                ownershipEpoch,
                                deadlineNanos,
                                List.of(partition),
                                cache,
                                firstSlot,
                                last.slot(),
                                after,
                                SyncRequest.MAX_HEADS,
                                0,
                                null,
                                KeyKind.ENTRY,
                                0),
                        SyncReply.HeadsReply.class,
                        reply -> {
                            reply.cleared()
                                    .getFirst()
                                    .ifPresent(
                                            cleared -> missing.values().removeIf(version -> !version.isAfter(cleared)));
                            for (Head head : reply.heads()) {
                                Version local = missing.get(head.key());
                                if (local != null && !local.isAfter(head.version())) {
                                    missing.remove(head.key());
                                }
                            }
                            Key cursor = reply.heads().isEmpty()
                                    ? last
                                    : reply.heads().getLast().key();
                            if (reply.more() && missing.higherKey(cursor) != null) {
                                list(index, pageStart, cursor, done);
                            } else {
                                list(index + 1, pageStart, pageStart, done);
                            }
                        });
    }

    private void pushMissing(@Nullable Key after, Runnable done) {
        if (missing.isEmpty()) {
            done.run();
            return;
        }
        BoundedPage<KeyedCell> page = new BoundedPage<>(context.settings().pageBytes());
        scan(
                after,
                entry -> missing.containsKey(entry.key())
                        ? page.size() < SyncRequest.MAX_PUSHED && page.offer(entry, WireBytes.of(entry))
                        : missing.higherKey(entry.key()) != null,
                hasMore -> {
                    List<KeyedCell> entries = page.items();
                    if (entries.isEmpty()) {
                        done.run();
                    } else {
                        push(0, entries, () -> pushMissing(entries.getLast().key(), done));
                    }
                });
    }

    private void push(int index, List<KeyedCell> entries, Runnable done) {
        if (index == replicas.size()) {
            done.run();
            return;
        }
        long millis = entries.stream().mapToLong(this::millisLeftInWindow).min().orElseThrow();
        long expiryNanos = context.environment().clock().monotonicNanos() + millis * 1_000_000;
        remote(index)
                .request(
                        entries.stream().mapToLong(WireBytes::of).sum(),
                        0,
                        (id, deadlineNanos) -> new SyncRequest.Push(
                                        id, ownershipEpoch, deadlineNanos, partition, entries)
                                .expiringAt(expiryNanos),
                        SyncReply.PushAck.class,
                        reply -> {
                            context.counters().pushed(entries);
                            push(index + 1, entries, done);
                        });
    }

    /**
     * Visits the range's cells that are within the hint window.
     *
     * @param done receives whether the visitor has stopped the scan
     */
    private void scan(@Nullable Key after, Predicate<KeyedCell> visitor, Consumer<Boolean> done) {
        int lastSlot = range.holdsRangeTombstones() ? range.firstSlot() : range.lastSlot();
        context.scan()
                .steps()
                .runFor(
                        range.cache(),
                        KeyKind.ENTRY,
                        context.scan().steps().pagesOf(range.firstSlot(), lastSlot),
                        after,
                        () -> true,
                        entry -> !entry.key().cache().equals(range.cache())
                                || millisLeftInWindow(entry) <= 0
                                || visitor.test(entry),
                        result -> {
                            if (result instanceof SteppedScan.Result.Refused) {
                                callback.accept(false);
                            } else {
                                done.accept(result instanceof SteppedScan.Result.Stopped);
                            }
                        });
    }

    private long millisLeftInWindow(KeyedCell entry) {
        return entry.cell().version().wallMillis()
                + windowMillis
                - context.environment().clock().wallMillis();
    }

    private MerkleDiffRemote remote(int index) {
        return new MerkleDiffRemote(
                context, replicas.get(index), 0, 0, context.counters(), reason -> callback.accept(false));
    }
}
