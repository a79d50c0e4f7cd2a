package io.murmur.engine;

import io.murmur.datatypes.tree.DamagedCollectionException;
import io.murmur.datatypes.tree.StoredRoot;
import io.murmur.model.Cell;
import io.murmur.model.Glob;
import io.murmur.model.Key;
import io.murmur.model.KeyKind;
import io.murmur.model.NodeId;
import io.murmur.model.SlotSet;
import io.murmur.model.Slots;
import io.murmur.model.ring.Ring;
import io.murmur.peer.PeerRequest;
import io.murmur.peer.SyncRequest;
import io.murmur.peer.TransactionMessage;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientReply.Result;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.wire.MessageCodec;
import io.murmur.quorum.QuorumShard;
import io.murmur.quorum.read.CountOutcome;
import io.murmur.quorum.read.KeysOutcome;
import io.murmur.quorum.transaction.TransactionRouter;
import io.murmur.quorum.write.WriteCoordinator;
import io.murmur.spi.Requester;
import io.murmur.spi.atomic.AtomicRequest;
import io.murmur.spi.atomic.CasOutcome;
import io.murmur.spi.scan.CountCall;
import io.murmur.spi.scan.KeysCall;
import io.murmur.spi.timing.WaitRecorder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.IntUnaryOperator;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Routes requests to the shards that own their keys. A request runs directly if the caller is already on the shard's
 * event loop, and is queued there otherwise. Replies are delivered on the caller's event loop.
 */
final class ShardRouter {

    /** Maximum total size of the values in one reply. The rest of the frame is reserved for metadata. */
    private static final long MAX_VALUE_BYTES = MessageCodec.MAX_BODY_BYTES / 2;

    private final List<EngineShard> shards;
    private final IntUnaryOperator shardOfSlot;

    /** Supplies the current ring, or null if there is none yet. */
    private final Supplier<@Nullable Ring> ring;

    ShardRouter(List<EngineShard> shards, IntUnaryOperator shardOfSlot, Supplier<@Nullable Ring> ring) {
        this.shards = shards;
        this.shardOfSlot = shardOfSlot;
        this.ring = ring;
    }

    /** Returns whether any shard has found this node cut off from most peers after a time. */
    boolean wasIsolatedSince(long nanos) {
        return shards.stream().anyMatch(shard -> shard.quorum().wasIsolatedSince(nanos));
    }

    EngineShard shardOf(Key key) {
        return shards.get(shardOfSlot.applyAsInt(key.slot()));
    }

    /** Routes a client request; see {@link Receiver#call}. */
    void call(
            ClientRequest request,
            long sinceNanos,
            Requester requester,
            Executor callerLoop,
            Consumer<ClientReply> reply) {
        switch (request) {
            case ClientRequest.Get get -> toShard(shardOf(get.key()), get, sinceNanos, requester, callerLoop, reply);
            case ClientRequest.Put put -> toShard(shardOf(put.key()), put, sinceNanos, requester, callerLoop, reply);
            case ClientRequest.Delete delete ->
                toShard(shardOf(delete.key()), delete, sinceNanos, requester, callerLoop, reply);
            case ClientRequest.AtomicUpdate change ->
                toShard(shardOf(change.key()), change, sinceNanos, requester, callerLoop, reply);
            case ClientRequest.AcquireTag tag ->
                toShard(shardOf(tag.key()), tag, sinceNanos, requester, callerLoop, reply);
            // Shard 0 assigns the versions of all clears, so that no two clears get the same version.
            case ClientRequest.Clear clear -> toShard(shards.get(0), clear, sinceNanos, requester, callerLoop, reply);
            case ClientRequest.GetKeys keys -> keys(keys, requester.waits(), callerLoop, reply);
            case ClientRequest.GetRing getRing ->
                toShard(shards.get(0), getRing, sinceNanos, requester, callerLoop, reply);
            case ClientRequest.BulkPut all -> bulkPut(all, sinceNanos, requester, callerLoop, reply);
            case ClientRequest.Batch all -> split(all, sinceNanos, requester, callerLoop, reply);
            case ClientRequest.CountKeys count -> count(count, requester.waits(), callerLoop, reply);
            case ClientRequest.ManageCache _, ClientRequest.Script _ -> throw unroutable(request);
            case ClientRequest.Transfer ignored -> throw unroutable(request);
            case ClientRequest.PubSub ignored -> throw unroutable(request);
            case ClientRequest.GetChanges ignored -> throw unroutable(request);
            case ClientRequest.GetInvalidations ignored -> throw unroutable(request);
            case ClientRequest.Commit ignored -> throw unroutable(request);
            case ClientRequest.Preview ignored -> throw unroutable(request);
            case ClientRequest.View ignored -> throw unroutable(request);
        }
    }

    private static IllegalStateException unroutable(ClientRequest request) {
        return new IllegalStateException("request cannot be routed to a shard: " + request);
    }

    /** Returns the router for a shard's internal requests, which are excluded from the latency metrics. */
    TransactionRouter from(EngineShard caller) {
        return new TransactionRouter() {
            @Override
            public void route(Key key, ClientRequest request, Consumer<ClientReply> callback) {
                EngineShard shard = shardOf(key);
                shard.loop()
                        .run(() -> shard.quorum()
                                .coordinate(request, reply -> caller.loop().run(() -> callback.accept(reply))));
            }

            @Override
            public <R> void submit(Key key, AtomicRequest<R> request, Consumer<CasOutcome<R>> callback) {
                EngineShard shard = shardOf(key);
                shard.loop()
                        .run(() -> shard.quorum()
                                .run(request, outcome -> caller.loop().run(() -> callback.accept(outcome))));
            }

            @Override
            public void storeHint(NodeId target, Key key, Cell cell) {
                shardOf(key).loop().run(() -> shardOf(key).quorum().storeHint(target, key, cell));
            }

            @Override
            public void runOnShard(Key key, Consumer<WriteCoordinator> task) {
                shardOf(key).loop().run(() -> task.accept(shardOf(key).quorum().writes()));
            }

            @Override
            public void execute(Runnable task) {
                caller.loop().execute(task);
            }

            @Override
            public boolean isOnShardOf(Key key) {
                return shardOf(key).equals(caller) && caller.loop().isCurrent();
            }
        };
    }

    /** Splits the requests of a transaction by shard, and passes each part to its shard. */
    void serve(NodeId from, TransactionMessage.Requests all) {
        forEachShard(
                all.requests(),
                request -> request.key().slot(),
                (shard, part) -> shard.quorum()
                        .receive(
                                from,
                                new TransactionMessage.Requests(
                                        all.id(),
                                        all.epoch(),
                                        all.deadlineNanos(),
                                        all.owner(),
                                        all.priority(),
                                        part)));
    }

    /** Splits a peer's requests by shard, and passes each part to its shard. */
    void serve(NodeId from, List<PeerRequest> requests) {
        forEachShard(
                requests,
                request -> request.key().slot(),
                (shard, part) -> shard.quorum().receive(from, part));
    }

    /** Passes a message about a transaction to the shard of each of these slots. */
    void serve(List<Integer> slots, Consumer<QuorumShard> handler) {
        BitSet indexes = new BitSet();
        for (int i = 0; i < slots.size() && indexes.cardinality() < shards.size(); i++) {
            indexes.set(shardOfSlot.applyAsInt(slots.get(i)));
        }
        for (int index = indexes.nextSetBit(0); index >= 0; index = indexes.nextSetBit(index + 1)) {
            EngineShard shard = shards.get(index);
            shard.loop().run(() -> handler.accept(shard.quorum()));
        }
    }

    /** Groups items by the shard of their slot, and handles each group on its shard's event loop. */
    private <T> void forEachShard(List<T> items, ToIntFunction<T> slotOf, BiConsumer<EngineShard, List<T>> handler) {
        int first = items.isEmpty() ? 0 : shardOfSlot.applyAsInt(slotOf.applyAsInt(items.getFirst()));
        int same = 0;
        while (same < items.size() && shardOfSlot.applyAsInt(slotOf.applyAsInt(items.get(same))) == first) {
            same++;
        }
        Map<Integer, List<T>> byShard = same == items.size()
                ? Map.of(first, items)
                : items.stream()
                        .collect(Collectors.groupingBy(item -> shardOfSlot.applyAsInt(slotOf.applyAsInt(item))));
        byShard.forEach((index, part) -> shards.get(index).loop().run(() -> handler.accept(shards.get(index), part)));
    }

    /**
     * Routes a bulk put. Rejects it if the root of a paged collection in it is invalid or does not contain all its
     * pages.
     */
    private void bulkPut(
            ClientRequest.BulkPut all,
            long sinceNanos,
            Requester requester,
            Executor callerLoop,
            Consumer<ClientReply> reply) {
        for (ClientRequest.BulkEntry entry : all.entries()) {
            if (entry.value().isPaged() && !isValidRoot(entry)) {
                Failure failure = new Failure.BadRequest("the root of '" + entry.key()
                        + "' must have all its pages inline and undamaged, and an id in the slot of its key;"
                        + " upload it instead");
                reply.accept(new ClientReply.One(all.id(), 0, new ClientReply.Failed(failure)));
                return;
            }
        }
        split(all, sinceNanos, requester, callerLoop, reply);
    }

    private static boolean isValidRoot(ClientRequest.BulkEntry entry) {
        try {
            StoredRoot root = StoredRoot.of(entry.value());
            return entry.key().isEntry() && root.id().slot() == entry.key().slot() && root.isSelfContained();
        } catch (DamagedCollectionException e) {
            return false;
        }
    }

    /** Prefetches the keys of the caller's shard into the CPU cache. Skips other keys, which other cores will read. */
    void prefetch(List<Key> keys) {
        for (EngineShard shard : shards) {
            if (shard.loop().isCurrent()) {
                shard.quorum().prefetch(filterByShard(shard, keys));
            }
        }
    }

    private List<Key> filterByShard(EngineShard shard, List<Key> keys) {
        return shards.size() == 1
                ? keys
                : keys.stream().filter(key -> shardOf(key).equals(shard)).toList();
    }

    /** Passes a peer's request to each shard that has some of its partitions. */
    void serve(NodeId from, SyncRequest request) {
        List<Integer> partitions =
                request instanceof SyncRequest.KeysRequest keys ? keys.partitions() : List.of(request.partition());
        for (EngineShard shard : shards) {
            if (partitions.stream().anyMatch(partition -> partition % shards.size() == shard.index())) {
                shard.loop().run(() -> shard.sync().receive(from, request));
            }
        }
    }

    /** Returns the shard that runs all commits with a {@link ClientRequest.Commit#lockId}. */
    EngineShard shardOfLock(long lockId) {
        return shards.get(Math.floorMod(lockId, shards.size()));
    }

    /** Returns the shard that coordinates a listing or a count. */
    EngineShard scanningShard(SlotSet slots) {
        return nearestShard(slots.first());
    }

    /** Returns the caller's own shard if it has one, and otherwise a shard that depends on the slot. */
    EngineShard nearestShard(int slot) {
        for (EngineShard shard : shards) {
            if (shard.loop().isCurrent()) {
                return shard;
            }
        }
        return shards.get(slot % shards.size());
    }

    /**
     * Returns the shard that coordinates the caller's transactions. That is the first shard of the caller's thread,
     * because one coordinator forms larger groups than several.
     */
    EngineShard transactionShard() {
        EngineShard nearest = nearestShard(0);
        Object thread = nearest.loop().thread();
        for (int index = 0; index < nearest.index(); index++) {
            if (shards.get(index).loop().thread().equals(thread)) {
                return shards.get(index);
            }
        }
        return nearest;
    }

    /** Lists one page of keys for a client. */
    private void keys(
            ClientRequest.GetKeys request, WaitRecorder waits, Executor callerLoop, Consumer<ClientReply> reply) {
        Ring currentRing = ring.get();
        if (currentRing == null || request.slot() >= Slots.COUNT) {
            Failure failure = currentRing == null
                    ? Failure.Unavailable.NODE
                    : new Failure.BadRequest("slot must be less than " + Slots.COUNT + ", but was " + request.slot());
            reply.accept(new ClientReply.One(request.id(), 0, new ClientReply.Failed(failure)));
            return;
        }
        int rangeSlots = request.prefix() == null
                ? Slots.COUNT
                : Slots.COUNT / Math.min(ClientRequest.PREFIX_RANGES, currentRing.partitions());
        int endSlot = (request.slot() / rangeSlots + 1) * rangeSlots;
        KeysCall call = new KeysCall(
                request.cache(),
                SlotSet.range(request.slot(), endSlot - 1),
                request.after(),
                request.limit(),
                request.level(),
                request.deadlineNanos(),
                request.changedSinceMillis(),
                request.prefix() == null ? null : Glob.prefixPattern(request.prefix()),
                KeyKind.ENTRY,
                0,
                waits,
                request.skipsPlaceholders());
        scanningShard(call.slots()).keys(call, callerLoop, outcome -> {
            ClientReply.Result result = switch (outcome) {
                case KeysOutcome.ListedKeys page -> {
                    List<Key> keys = request.prefix() == null ? page.live() : page.startingWith(request.prefix());
                    int next = Math.min(page.rest().first(), endSlot);
                    yield new ClientReply.Keys(keys, next < Slots.COUNT ? next : ClientReply.Keys.NO_SLOT, page.last());
                }
                case KeysOutcome.Failed failed -> new ClientReply.Failed(failed.failure());
            };
            reply.accept(new ClientReply.One(request.id(), currentRing.epoch(), result));
        });
    }

    private void count(
            ClientRequest.CountKeys request, WaitRecorder waits, Executor callerLoop, Consumer<ClientReply> reply) {
        Ring currentRing = ring.get();
        if (currentRing == null) {
            reply.accept(new ClientReply.One(request.id(), 0, new ClientReply.Failed(Failure.Unavailable.NODE)));
            return;
        }
        int width = Slots.COUNT / ClientRequest.PREFIX_RANGES;
        SlotSet slots = SlotSet.range(request.range() * width, (request.range() + 1) * width - 1);
        CountCall call =
                new CountCall(request.cache(), slots, request.level(), request.deadlineNanos(), () -> true, waits);
        scanningShard(slots).countKeys(call, callerLoop, outcome -> {
            ClientReply.Result result = switch (outcome) {
                case CountOutcome.Counted counted -> ClientReply.Elements.of(counted.keys());
                case CountOutcome.Failed failed -> new ClientReply.Failed(failed.failure());
            };
            reply.accept(new ClientReply.One(request.id(), currentRing.epoch(), result));
        });
    }

    /** Reads a key from each of its replicas. The callback runs on the thread of the key's shard. */
    void inspectReplicas(Key key, int replicas, Consumer<ReplicaInspector.Result> callback) {
        EngineShard shard = shardOf(key);
        shard.loop().run(() -> shard.replicaInspector().inspect(key, replicas, callback));
    }

    private static void toShard(
            EngineShard shard,
            ClientRequest request,
            long sinceNanos,
            Requester requester,
            Executor callerLoop,
            Consumer<ClientReply> reply) {
        if (shard.loop().isCurrent()) {
            shard.coordinate(request, sinceNanos, requester, reply);
        } else {
            shard.coordinateFrom(callerLoop, request, sinceNanos, requester, reply);
        }
    }

    /** Splits a multi-key request by shard, and merges the results in the original key order. */
    private void split(
            ClientRequest.Batch whole,
            long sinceNanos,
            Requester requester,
            Executor callerLoop,
            Consumer<ClientReply> reply) {
        if (shards.size() == 1) {
            toShard(shards.get(0), whole, sinceNanos, requester, callerLoop, reply);
            return;
        }
        List<Key> keys = whole.keys();
        Map<Integer, List<Integer>> byShard = new TreeMap<>();
        for (int position = 0; position < keys.size(); position++) {
            byShard.computeIfAbsent(shardOf(keys.get(position)).index(), index -> new ArrayList<>())
                    .add(position);
        }
        if (keys.isEmpty()) {
            byShard.put(0, List.of());
        }
        ReplyMerger merge = new ReplyMerger(whole.id(), keys.size(), byShard.size(), reply);
        byShard.forEach((index, positions) -> {
            Consumer<ClientReply> onPart = response -> merge.add(positions, response);
            toShard(shards.get(index), whole.subset(positions), sinceNanos, requester, callerLoop, onPart);
        });
    }

    /** Collects the shards' replies to a multi-key request. Runs on the event loop of the client's connection. */
    private static final class ReplyMerger {
        private final long id;
        private final Result[] results;
        private final Consumer<ClientReply> reply;
        private long bytesLeft = MAX_VALUE_BYTES;
        private int pendingShards;

        ReplyMerger(long id, int size, int shards, Consumer<ClientReply> reply) {
            this.id = id;
            this.pendingShards = shards;
            this.results = new Result[size];
            this.reply = reply;
        }

        void add(List<Integer> positions, ClientReply response) {
            if (response instanceof ClientReply.Many many) {
                for (int i = 0; i < positions.size(); i++) {
                    results[positions.get(i)] = bounded(many.results().get(i));
                }
            }
            if (--pendingShards == 0) {
                reply.accept(new ClientReply.Many(id, response.epoch(), Arrays.asList(results)));
            }
        }

        /** Enforces the reply size limit across all shards. Each shard enforces it only for its own part. */
        private Result bounded(Result result) {
            if (result instanceof ClientReply.Value value && value.cell() != null) {
                bytesLeft -= value.cell().value().length();
                if (bytesLeft < 0) {
                    return ClientReply.Failed.REPLY_FULL;
                }
            }
            return result;
        }
    }
}
