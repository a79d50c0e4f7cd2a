package io.murmur.redis.command.data;

import io.murmur.cluster.atomic.ChangeFunction;
import io.murmur.cluster.atomic.ChangeFunction.Step;
import io.murmur.model.Cell;
import io.murmur.redis.keyspace.Keyspace;
import io.murmur.redis.keyspace.StagedKeyspace;
import io.murmur.redis.pubsub.FieldChange;
import io.murmur.redis.pubsub.ReplyWithFieldChanges;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.CommandCall;
import io.murmur.redis.value.RedisCollection;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Reads and updates keys that store one type of collection. An absent key reads as an empty collection, and storing an
 * empty collection deletes the key.
 *
 * @param <C> the collection type
 */
final class CollectionAccessor<C extends RedisCollection> {

    /** Decodes a cell into a collection. */
    interface Decoder<C> {

        /**
         * Returns a mutable copy of the cell's collection, or an empty collection if the cell is null.
         *
         * @throws io.murmur.redis.resp.CommandException if the value has another type
         */
        C of(Cell.@Nullable Live cell, long nowMillis);
    }

    private static final DecodedCollections DECODED = new DecodedCollections();

    private final Keyspace keyspace;
    private final Decoder<C> decoder;

    CollectionAccessor(Keyspace keyspace, Decoder<C> decoder) {
        this.keyspace = keyspace;
        this.decoder = decoder;
    }

    /** Reads the collection at the command's first key, and replies with the function's result. */
    void read(CommandCall call, Function<C, Reply> toReply) {
        keyspace.get(call, call.request().argument(1), found -> {
            C collection = DECODED.take(decoder, found, keyspace.wallMillis());
            Reply reply = toReply.apply(collection);
            DECODED.store(decoder, found, collection);
            call.reply(reply);
        });
    }

    /** Reads several collections independently, and replies with the function's result. */
    void readAll(CommandCall call, List<byte[]> keys, Function<List<C>, Reply> toReply) {
        keyspace.getAll(call, keys, found -> {
            List<C> all = new ArrayList<>();
            found.forEach(cell -> all.add(decoder.of(cell, keyspace.wallMillis())));
            call.reply(toReply.apply(all));
        });
    }

    /** Atomically updates the collection at the command's first key, and replies with the function's result. */
    void change(CommandCall call, Function<C, Reply> change) {
        change(call, call.request().argument(1), change);
    }

    /** Atomically updates the collection at {@code key}, and replies with the function's result. */
    void change(CommandCall call, byte[] key, Function<C, Reply> change) {
        if (call.cache().events().isEmpty()) {
            keyspace.change(call, key, function(call, change), call::reply);
        } else {
            keyspace.change(call, key, function(call, recordingChanges(change)), done -> call.reply(done.reply()));
        }
    }

    /** Wraps an update so that it also records the changed fields or members for keyspace notifications. */
    private Function<C, ReplyWithFieldChanges> recordingChanges(Function<C, Reply> change) {
        return collection -> {
            List<FieldChange> parts = collection.recordChanges();
            Reply reply = change.apply(collection);
            collection.stopRecording();
            return new ReplyWithFieldChanges(reply, parts);
        };
    }

    private <R> ChangeFunction<R> function(CommandCall call, Function<C, R> change) {
        return (current, now) -> {
            C collection = DECODED.take(decoder, current, now);
            R result = change.apply(collection);
            if (!collection.isChanged()) {
                DECODED.store(decoder, current, collection);
                return new Step.Keep<>(result);
            }
            Step<R> next = store(call, collection, current, now, result);
            DECODED.store(decoder, next, collection);
            return next;
        };
    }

    /**
     * Returns the step that stores a collection, or deletes the key if the collection is empty. The key keeps the TTL
     * of {@code current}, or gets the cache's default TTL if that is null.
     */
    private static <R> Step<R> store(
            CommandCall call, RedisCollection collection, Cell.@Nullable Live current, long nowMillis, R result) {
        if (collection.size() == 0) {
            return new Step.Remove<>(result);
        }
        long expiresAtMillis = new Lifetime.KeepTtl(Lifetime.of(call.cache())).expiresAtMillis(current, nowMillis);
        return ExpiryChanges.put(collection.encode(), expiresAtMillis, nowMillis, result);
    }

    // ---- keys in a transaction

    /** Reads a key within a transaction, and returns a mutable copy of its collection. */
    C readStaged(StagedKeyspace staged, CommandCall call, byte[] key) {
        Cell.@Nullable Live[] found = {null};
        staged.get(call, key, cell -> found[0] = cell);
        return decoder.of(found[0], staged.wallMillis());
    }

    /** Writes a collection back to its key within a transaction, if it has changed. The key keeps its expiry. */
    void put(StagedKeyspace staged, CommandCall call, byte[] key, C collection) {
        if (!collection.isChanged()) {
            return;
        }
        staged.change(call, key, (current, now) -> store(call, collection, current, now, Reply.OK), done -> {});
    }

    /** Overwrites a key with a collection within a transaction, regardless of the key's current type. */
    void replace(StagedKeyspace staged, CommandCall call, byte[] key, C collection) {
        staged.change(call, key, (current, now) -> replacement(call, collection, now, Reply.OK), done -> {});
    }

    /** Returns the step that overwrites a key with a collection and resets its TTL to the cache's default. */
    static <R> Step<R> replacement(CommandCall call, RedisCollection collection, long nowMillis, R result) {
        return store(call, collection, null, nowMillis, result);
    }
}
