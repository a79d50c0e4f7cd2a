package io.murmur.redis.command.data;

import io.murmur.cluster.atomic.ChangeFunction;
import io.murmur.cluster.atomic.ChangeFunction.Step;
import io.murmur.model.Cell;
import io.murmur.redis.keyspace.Keyspace;
import io.murmur.redis.keyspace.StagedKeyspace;
import io.murmur.redis.pubsub.PartChange;
import io.murmur.redis.pubsub.PartsAnswer;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.CommandCall;
import io.murmur.redis.value.HeldCollection;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Keys that hold collections of one kind, as commands work on them. A key without one is an empty collection, and an empty collection is no key.
 *
 * @param <C> the kind
 */
final class CollectionKeys<C extends HeldCollection> {

    /** How a collection is read. */
    interface Reading<C> {

        /**
         * Returns a copy of what a key holds, empty when there is nothing.
         *
         * @throws io.murmur.redis.resp.CommandRefusal when it is something else
         */
        C of(Cell.@Nullable Live cell, long nowMillis);
    }

    private static final DecodedCollections DECODED = new DecodedCollections();

    private final Keyspace keyspace;
    private final Reading<C> reading;

    CollectionKeys(Keyspace keyspace, Reading<C> reading) {
        this.keyspace = keyspace;
        this.reading = reading;
    }

    /** Answers what is made of the collection under the call's first key. */
    void read(CommandCall call, Function<C, Reply> answer) {
        keyspace.get(call, call.request().word(1), found -> {
            C collection = DECODED.take(reading, found, keyspace.wallMillis());
            Reply reply = answer.apply(collection);
            DECODED.keep(reading, found, collection);
            call.answer(reply);
        });
    }

    /** Answers what is made of the collections under several keys, each read on its own. */
    void readAll(CommandCall call, List<byte[]> keys, Function<List<C>, Reply> answer) {
        keyspace.getAll(call, keys, found -> {
            List<C> all = new ArrayList<>();
            found.forEach(cell -> all.add(reading.of(cell, keyspace.wallMillis())));
            call.answer(answer.apply(all));
        });
    }

    /** Changes the collection under the call's first key atomically, and answers what the change says. */
    void change(CommandCall call, Function<C, Reply> change) {
        change(call, call.request().word(1), change);
    }

    /** As {@link #change(CommandCall, Function)}, of another key. */
    void change(CommandCall call, byte[] key, Function<C, Reply> change) {
        if (call.cache().events().isEmpty()) {
            keyspace.change(call, key, function(call, change), call::answer);
        } else {
            keyspace.change(call, key, function(call, noting(change)), done -> call.answer(done.reply()));
        }
    }

    /** Returns a change that also tells what has become of fields or members, for those who listen to events. */
    private Function<C, PartsAnswer> noting(Function<C, Reply> change) {
        return collection -> {
            List<PartChange> parts = collection.noteChanges();
            Reply reply = change.apply(collection);
            collection.noteNoMore();
            return new PartsAnswer(reply, parts);
        };
    }

    private <R> ChangeFunction<R> function(CommandCall call, Function<C, R> change) {
        return (current, now) -> {
            C collection = DECODED.take(reading, current, now);
            R answer = change.apply(collection);
            if (!collection.isChanged()) {
                DECODED.keep(reading, current, collection);
                return new Step.Keep<>(answer);
            }
            Step<R> next = store(call, collection, current, now, answer);
            DECODED.keep(reading, next, collection);
            return next;
        };
    }

    /** Stores a collection with the TTL of {@code current}, or with the cache's default TTL if that is null. */
    private static <R> Step<R> store(
            CommandCall call, HeldCollection collection, Cell.@Nullable Live current, long nowMillis, R answer) {
        if (collection.size() == 0) {
            return new Step.Remove<>(answer);
        }
        long expiresAtMillis = new Lifetime.Kept(Lifetime.of(call.cache())).expiresAtMillis(current, nowMillis);
        return ExpiryChanges.put(collection.value(), expiresAtMillis, nowMillis, answer);
    }

    // ---- of keys that are changed together

    /** Returns a copy of what a staged key holds. */
    C in(StagedKeyspace staged, CommandCall call, byte[] key) {
        Cell.@Nullable Live[] found = {null};
        staged.get(call, key, cell -> found[0] = cell);
        return reading.of(found[0], staged.wallMillis());
    }

    /** Writes a collection back to its staged key if it has changed. The key keeps its expiry. */
    void put(StagedKeyspace staged, CommandCall call, byte[] key, C collection) {
        if (!collection.isChanged()) {
            return;
        }
        staged.change(call, key, (current, now) -> store(call, collection, current, now, Reply.OK), done -> {});
    }

    /** Writes a collection to a staged key in the place of whatever it holds. */
    void replace(StagedKeyspace staged, CommandCall call, byte[] key, C collection) {
        staged.change(call, key, (current, now) -> replacement(call, collection, now, Reply.OK), done -> {});
    }

    /** Returns what puts a collection in the place of whatever a key holds. */
    static <R> Step<R> replacement(CommandCall call, HeldCollection collection, long nowMillis, R answer) {
        return store(call, collection, null, nowMillis, answer);
    }
}
