package io.murmur.engine;

import io.murmur.cluster.message.CompareDigests;
import io.murmur.cluster.message.PeerRequest;
import io.murmur.cluster.message.StoreWrites;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Slots;
import io.murmur.model.ring.Ring;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientReply.Result;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.wire.MessageCodec;
import io.murmur.quorum.read.KeysCall;
import io.murmur.quorum.read.KeysOutcome;
import io.murmur.quorum.write.ClearResult;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.IntUnaryOperator;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Way of calls to the shards that their keys belong to: at once when the caller is on that shard's thread, else as a task of it. Replies come back on the
 * caller's thread.
 */
final class ShardRouter {

    /** Of values in one reply; the rest of a frame is for what comes with them. */
    private static final long MAX_VALUE_BYTES = MessageCodec.MAX_BODY_BYTES / 2;

    private final List<EngineShard> shards;
    private final IntUnaryOperator shardOfSlot;
    private final Supplier<@Nullable Ring> ring;

    /** @param ring null while there is none */
    ShardRouter(List<EngineShard> shards, IntUnaryOperator shardOfSlot, Supplier<@Nullable Ring> ring) {
        this.shards = shards;
        this.shardOfSlot = shardOfSlot;
        this.ring = ring;
    }

    EngineShard shardOf(Key key) {
        return shards.get(shardOfSlot.applyAsInt(key.slot()));
    }

    /** Has a client's request done; see {@link Receiver#call}. */
    void call(ClientRequest request, long sinceNanos, Executor home, Consumer<ClientReply> reply) {
        switch (request) {
            case ClientRequest.Get get -> toShard(shardOf(get.key()), get, sinceNanos, home, reply);
            case ClientRequest.Put put -> toShard(shardOf(put.key()), put, sinceNanos, home, reply);
            case ClientRequest.Delete delete -> toShard(shardOf(delete.key()), delete, sinceNanos, home, reply);
            case ClientRequest.Change change -> toShard(shardOf(change.key()), change, sinceNanos, home, reply);
            case ClientRequest.Clear clear -> clear(clear, sinceNanos, home, reply);
            case ClientRequest.ManageCache manage -> throw new IllegalStateException("no shard's: " + manage);
            case ClientRequest.GetKeys keys -> keys(keys, home, reply);
            case ClientRequest.GetChanges changes -> throw new IllegalStateException("no shard's: " + changes);
            case ClientRequest.GetRing getRing -> toShard(shards.get(0), getRing, sinceNanos, home, reply);
            case ClientRequest.GetAll all -> split(all, all.keys(), sinceNanos, home, reply, all::part);
            case ClientRequest.PutAll all -> split(all, all.keys(), sinceNanos, home, reply, all::part);
        }
    }

    /** Each shard clears its own partitions. */
    private void clear(ClientRequest.Clear clear, long sinceNanos, Executor home, Consumer<ClientReply> reply) {
        Ring now = ring.get();
        // With more shards than partitions the last ones have none.
        List<EngineShard> clearing =
                now == null ? shards : shards.subList(0, Math.min(shards.size(), now.partitions()));
        long[] epoch = {0};
        ClearResult whole = new ClearResult(
                clearing.size(), result -> reply.accept(new ClientReply.One(clear.id(), epoch[0], result)));
        for (EngineShard shard : clearing) {
            toShard(shard, clear, sinceNanos, home, part -> {
                epoch[0] = Math.max(epoch[0], part.epoch());
                whole.add(((ClientReply.One) part).result());
            });
        }
    }

    /** Hands each shard those of another node's writes that are its own. */
    void store(NodeId from, StoreWrites request) {
        BitSet asked = new BitSet();
        request.writes()
                .forEach(write -> asked.set(shardOfSlot.applyAsInt(write.key().slot())));
        for (int index = asked.nextSetBit(0); index >= 0; index = asked.nextSetBit(index + 1)) {
            EngineShard shard = shards.get(index);
            StoreWrites own = asked.cardinality() == 1 ? request : ofShard(shard, request);
            shard.loop().run(() -> shard.quorum().receive(from, own));
        }
    }

    private StoreWrites ofShard(EngineShard shard, StoreWrites all) {
        List<PeerRequest.Write> own = all.writes().stream()
                .filter(write -> shardOf(write.key()).equals(shard))
                .toList();
        return new StoreWrites(all.id(), all.epoch(), all.deadlineNanos(), own);
    }

    /** Hands another node's reads to each shard that has some of their keys. */
    void compare(NodeId from, CompareDigests request) {
        BitSet asked = new BitSet();
        request.reads()
                .forEach(read -> asked.set(shardOfSlot.applyAsInt(read.key().slot())));
        for (int index = asked.nextSetBit(0); index >= 0; index = asked.nextSetBit(index + 1)) {
            EngineShard shard = shards.get(index);
            shard.loop().run(() -> shard.quorum().receive(from, request));
        }
    }

    /** Brings those of these keys near that belong to the caller's shard: those of others are not this processor's. */
    void expect(List<Key> keys) {
        for (EngineShard shard : shards) {
            if (shard.loop().isCurrent()) {
                shard.quorum().expect(ofShard(shard, keys));
            }
        }
    }

    private List<Key> ofShard(EngineShard shard, List<Key> keys) {
        return shards.size() == 1
                ? keys
                : keys.stream().filter(key -> shardOf(key).equals(shard)).toList();
    }

    /**
     * Lists keys, by the shard that owns them.
     *
     * @param home where the outcome is wanted
     */
    void keys(KeysCall call, Executor home, Consumer<KeysOutcome> then) {
        shards.get(shardOfSlot.applyAsInt(call.firstSlot())).keys(call, home, then);
    }

    /** One partition at a time: its owners are asked together. */
    private void keys(ClientRequest.GetKeys asked, Executor home, Consumer<ClientReply> reply) {
        Ring now = ring.get();
        if (now == null || asked.slot() >= Slots.COUNT) {
            Failure failure = now == null
                    ? new Failure.Unavailable(0, 1)
                    : new Failure.BadRequest("a slot is less than " + Slots.COUNT + ", not " + asked.slot());
            reply.accept(new ClientReply.One(asked.id(), 0, new ClientReply.Failed(failure)));
            return;
        }
        int first = now.firstSlot(now.partitionOf(asked.slot()));
        int next = first + now.slotsPerPartition();
        KeysCall call = new KeysCall(
                asked.cache(),
                first,
                next - 1,
                asked.after(),
                asked.most(),
                asked.level(),
                asked.deadlineNanos(),
                asked.changedSinceMillis());
        keys(call, home, outcome -> {
            ClientReply.Result result = switch (outcome) {
                case KeysOutcome.Page page ->
                    page.last() != null
                            ? new ClientReply.Keys(page.live(), first, page.last())
                            : new ClientReply.Keys(
                                    page.live(), next < Slots.COUNT ? next : ClientReply.Keys.NO_SLOT, null);
                case KeysOutcome.Failed failed -> new ClientReply.Failed(failed.failure());
            };
            reply.accept(new ClientReply.One(asked.id(), now.epoch(), result));
        });
    }

    /** Asks what each owner of a key holds; told on its shard's thread. */
    void copies(Key key, int replicas, Consumer<KeyReplicas.Seen> then) {
        EngineShard shard = shardOf(key);
        shard.loop().run(() -> shard.copies().ask(key, replicas, then));
    }

    private static void toShard(
            EngineShard shard, ClientRequest request, long sinceNanos, Executor home, Consumer<ClientReply> reply) {
        if (shard.loop().isCurrent()) {
            shard.coordinate(request, sinceNanos, reply);
        } else {
            shard.loop()
                    .execute(() ->
                            shard.coordinate(request, sinceNanos, answer -> home.execute(() -> reply.accept(answer))));
        }
    }

    private interface Part {
        ClientRequest of(List<Integer> places);
    }

    /** Each shard gets the keys that are its own; the results are put together in the order of the keys. */
    private void split(
            ClientRequest whole,
            List<Key> keys,
            long sinceNanos,
            Executor home,
            Consumer<ClientReply> reply,
            Part part) {
        if (shards.size() == 1) {
            toShard(shards.get(0), whole, sinceNanos, home, reply);
            return;
        }
        List<List<Integer>> byShard = new ArrayList<>();
        shards.forEach(shard -> byShard.add(new ArrayList<>()));
        for (int place = 0; place < keys.size(); place++) {
            byShard.get(shardOf(keys.get(place)).index()).add(place);
        }
        Merge merge = new Merge(whole.id(), keys.size(), reply);
        for (int index = 0; index < byShard.size(); index++) {
            List<Integer> places = byShard.get(index);
            if (!places.isEmpty() || (keys.isEmpty() && index == 0)) {
                merge.missing++;
            }
        }
        for (int index = 0; index < byShard.size(); index++) {
            List<Integer> places = byShard.get(index);
            if (!places.isEmpty() || (keys.isEmpty() && index == 0)) {
                toShard(shards.get(index), part.of(places), sinceNanos, home, answer -> merge.take(places, answer));
            }
        }
    }

    /** On the loop of the client's connection. */
    private static final class Merge {
        private final long id;
        private final Result[] results;
        private final Consumer<ClientReply> reply;
        private long bytesLeft = MAX_VALUE_BYTES;
        private int missing;

        Merge(long id, int size, Consumer<ClientReply> reply) {
            this.id = id;
            this.results = new Result[size];
            this.reply = reply;
        }

        void take(List<Integer> places, ClientReply answer) {
            if (answer instanceof ClientReply.Many many) {
                for (int i = 0; i < places.size(); i++) {
                    results[places.get(i)] = bounded(many.results().get(i));
                }
            }
            if (--missing == 0) {
                reply.accept(new ClientReply.Many(id, answer.epoch(), Arrays.asList(results)));
            }
        }

        /** Each shard keeps within one reply; all of them together must as well. */
        private Result bounded(Result result) {
            if (result instanceof ClientReply.Value value && value.cell() != null) {
                bytesLeft -= value.cell().value().length;
                if (bytesLeft < 0) {
                    return ClientReply.Failed.REPLY_FULL;
                }
            }
            return result;
        }
    }
}
