package io.murmur.redis.command.data;

import io.murmur.datatypes.collection.BinaryString;
import io.murmur.datatypes.collection.FieldChange;
import io.murmur.datatypes.collection.StoredCollection;
import io.murmur.datatypes.collection.WrongTypeException;
import io.murmur.datatypes.tree.PageContext;
import io.murmur.model.Cell;
import io.murmur.model.TypedValue;
import io.murmur.redis.keyspace.CollectionParts;
import io.murmur.redis.keyspace.Keyspace;
import io.murmur.redis.keyspace.OpenCollections;
import io.murmur.redis.keyspace.Selection;
import io.murmur.redis.keyspace.StagedKeyspace;
import io.murmur.redis.pubsub.ReplyWithFieldChanges;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.CommandCall;
import io.murmur.spi.atomic.UpdateFunction;
import io.murmur.spi.atomic.UpdateFunction.Update;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Reads and updates keys that store one type of collection. An absent key reads as an empty collection, and storing an
 * empty collection deletes the key. The functions passed to this class may run on any thread, and run again if they
 * need a page that is not in memory.
 * @param <C> the collection type
 */
public final class CollectionAccessor<C extends StoredCollection> implements OpenCollections.Codec<C> {

    private static final DecodedCollections DECODED = new DecodedCollections();

    private final Keyspace keyspace;
    private final StoredCollection.Decoder<C> decoder;

    public CollectionAccessor(Keyspace keyspace, StoredCollection.Decoder<C> decoder) {
        this.keyspace = keyspace;
        this.decoder = decoder;
    }

    /** Reads the collection at the command's first key, and replies with the function's result. */
    public void read(CommandCall call, Function<C, Reply> toReply) {
        read(call, call.request().argument(1), toReply);
    }

    /** Reads the collection at {@code key}, and replies with the function's result. */
    public void read(CommandCall call, byte[] key, Function<C, Reply> toReply) {
        if (sharesCollections(call)) {
            keyspace.transact(call, List.of(), staged -> toReply.apply(readStaged(staged, call, key)));
            return;
        }
        keyspace.read(
                call,
                key,
                found -> {
                    C collection = decode(found, keyspace.wallMillis(call), keyspace.pages(call, key));
                    Reply reply = toReply.apply(collection);
                    release(found, collection);
                    return reply;
                },
                call::reply);
    }

    /** Reads the collection at the command's first key, and replies with the selected elements, however many. */
    public void select(CommandCall call, Function<C, Selection<C>> selector) {
        byte[] key = call.request().argument(1);
        read(call, key, collection -> reply(call, key, collection, selector.apply(collection)));
    }

    /** Returns the reply for a selection. Call it within a function, before that changes the collection. */
    public Reply reply(CommandCall call, byte[] key, C collection, Selection<C> selection) {
        return CollectionParts.reply(keyspace, call, key, decoder, collection, selection);
    }

    /** Reads several collections as {@link Keyspace#getAll} does, and replies with the function's result. */
    public void readAll(CommandCall call, List<byte[]> keys, Function<List<C>, Reply> toReply) {
        keyspace.readAll(
                call,
                keys,
                found -> {
                    long now = keyspace.wallMillis(call);
                    return toReply.apply(decodeDistinct(
                            keys, i -> decode(found.get(i), now, keyspace.pages(call, keys.get(i)))));
                },
                call::reply);
    }

    /** Returns a collection for each key. Repeated keys share one, because it retains the pages that it has decoded. */
    private List<C> decodeDistinct(List<byte[]> keys, IntFunction<C> decodeAt) {
        Map<BinaryString, C> byKey = new HashMap<>();
        return IntStream.range(0, keys.size())
                .mapToObj(i -> byKey.computeIfAbsent(new BinaryString(keys.get(i)), key -> decodeAt.apply(i)))
                .toList();
    }

    @Override
    public C decode(Cell.@Nullable Live cell, long nowMillis, PageContext pages) {
        try {
            return DECODED.take(decoder, cell, nowMillis, pages);
        } catch (WrongTypeException e) {
            throw CommandException.wrongType();
        }
    }

    @Override
    public void release(Cell.@Nullable Live cell, C collection) {
        DECODED.store(decoder, cell, collection);
    }

    private static boolean sharesCollections(CommandCall call) {
        return call.stagingArea() instanceof StagedKeyspace staged && staged.collections(call) != null;
    }

    /** Atomically updates the collection at the command's first key, and replies with the function's result. */
    public void update(CommandCall call, Function<C, Reply> change) {
        update(call, call.request().argument(1), change);
    }

    /** Atomically updates the collection at {@code key}, and replies with the function's result. */
    public void update(CommandCall call, byte[] key, Function<C, Reply> change) {
        if (call.cache().events().isEmpty()) {
            update(call, key, change, call::reply);
        } else {
            keyspace.update(call, key, function(call, key, recordingChanges(change)), done -> call.reply(done.reply()));
        }
    }

    /** Atomically updates the collection at {@code key}, and passes the function's result to the callback. */
    public <R> void update(CommandCall call, byte[] key, Function<C, R> change, Consumer<R> callback) {
        if (!sharesCollections(call)) {
            keyspace.update(call, key, function(call, key, change), callback);
            return;
        }
        keyspace.transact(
                call,
                List.of(),
                staged -> {
                    C collection = readStaged(staged, call, key);
                    R result = change.apply(collection);
                    put(staged, call, key, collection);
                    return result;
                },
                callback);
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

    private <R> UpdateFunction<R> function(CommandCall call, byte[] key, Function<C, R> change) {
        return (current, now) -> {
            C collection = decode(current, now, keyspace.pages(call, key));
            R result = change.apply(collection);
            if (!collection.isChanged()) {
                release(current, collection);
                return new Update.Keep<>(result);
            }
            Update<R> next = store(call, collection, current, now, result);
            DECODED.store(decoder, next, collection);
            return next;
        };
    }

    /**
     * Returns the step that stores a collection, or deletes the key if the collection is empty. The key keeps the TTL
     * of {@code current}, or gets the cache's default TTL if that is null.
     */
    private static <R> Update<R> store(
            CommandCall call, StoredCollection collection, Cell.@Nullable Live current, long nowMillis, R result) {
        if (!collection.exists()) {
            return new Update.Remove<>(result, true);
        }
        TypedValue value = collection.encode();
        Expiry expiry = new Expiry.KeepTtl(Expiry.of(call.cache(), value.kind()));
        return ExpiryUpdates.put(value, expiry.expiresAtMillis(current, nowMillis), nowMillis, result);
    }

    // ---- keys in a transaction

    /** Reads a key within a transaction, and returns its collection. Call {@link #put} after changing it. */
    C readStaged(StagedKeyspace staged, CommandCall call, byte[] key) {
        OpenCollections shared = staged.collections(call);
        if (shared != null) {
            return shared.get(call, key, this);
        }
        Cell.@Nullable Live[] found = {null};
        staged.get(call, key, cell -> found[0] = cell);
        return decode(found[0], staged.wallMillis(call), staged.pages(call, key));
    }

    /** Reads several keys within a transaction. The collections must not be modified. */
    List<C> readAllStaged(StagedKeyspace staged, CommandCall call, List<byte[]> keys) {
        return decodeDistinct(keys, i -> readStaged(staged, call, keys.get(i)));
    }

    /** Writes a collection back to its key within a transaction, if it has changed. The key keeps its expiry. */
    void put(StagedKeyspace staged, CommandCall call, byte[] key, C collection) {
        OpenCollections shared = staged.collections(call);
        if (shared != null) {
            shared.onChanged(call, key, collection);
        } else if (collection.isChanged()) {
            write(staged, call, key, collection);
        }
    }

    @Override
    public void write(StagedKeyspace staged, CommandCall call, byte[] key, C collection) {
        staged.get(call, key, found -> {
            // Encode outside the change function: missing pages invalidate the collection, so the whole body must
            // rerun.
            Update<Reply> step = store(call, collection, found, staged.wallMillis(call), Reply.OK);
            staged.update(call, key, (current, now) -> step, done -> {});
            DECODED.store(decoder, step, collection);
        });
    }

    /**
     * Atomically overwrites a key of any type with a collection computed from other keys, and replies with its size.
     */
    void replace(CommandCall call, byte[] target, List<byte[]> sources, Function<StagedKeyspace, C> compute) {
        List<byte[]> keys = new ArrayList<>(sources);
        keys.add(target);
        keyspace.transact(call, keys, staged -> {
            C result = compute.apply(staged);
            staged.update(call, target, (current, now) -> replacement(call, result, now, Reply.OK), done -> {});
            return Reply.number(result.size());
        });
    }

    /** Returns the step that overwrites a key with a collection and resets its TTL to the cache's default. */
    static <R> Update<R> replacement(CommandCall call, StoredCollection collection, long nowMillis, R result) {
        return collection.exists() ? store(call, collection, null, nowMillis, result) : new Update.Remove<>(result);
    }
}
