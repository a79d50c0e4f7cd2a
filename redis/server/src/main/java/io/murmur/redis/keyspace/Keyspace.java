package io.murmur.redis.keyspace;

import io.murmur.datatypes.collection.StringValue;
import io.murmur.datatypes.tree.CollectionId;
import io.murmur.datatypes.tree.MissingPages;
import io.murmur.datatypes.tree.PageContext;
import io.murmur.datatypes.tree.StoredRoot;
import io.murmur.model.CacheSettings;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.Limits;
import io.murmur.model.SlotSet;
import io.murmur.model.TypedValue;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.redis.backend.DataBackend.KeyPage;
import io.murmur.redis.backend.DataBackend.PartialCount;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.Command;
import io.murmur.redis.session.CommandCall;
import io.murmur.redis.session.PipelineSnapshot;
import io.murmur.spi.atomic.UpdateFunction;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The operations on keys from which Redis commands are built.
 *
 * <p>All methods are called on the connection's event loop and do not block. The callback runs on the same loop,
 * possibly synchronously. If an operation fails, the command receives an error reply and the callback is not invoked,
 * so handlers only implement the success path. Reads and plain writes use the command's
 * {@linkplain CommandCall#levels consistency levels}; {@link #update} and {@link #transact} use its serial level.
 *
 * <p>Unless stated otherwise, multi-key operations are neither isolated nor atomic: if some keys fail, others may have
 * been changed.
 */
public interface Keyspace {

    /** Reads a key. The callback receives null if the key does not exist. */
    void get(CommandCall call, byte[] key, Consumer<Cell.@Nullable Live> callback);

    /** Maximum total size, in bytes, of the values that one command may read. */
    long MAX_VALUE_BYTES = 64 << 20;

    /**
     * Reads several keys. The results match the order of the keys, with null for a missing key. Fails if the values
     * exceed {@link #MAX_VALUE_BYTES} in total. At a majority level, the values are a snapshot, up to the limits of a
     * transaction.
     */
    void getAll(CommandCall call, List<byte[]> keys, Consumer<List<Cell.@Nullable Live>> callback);

    /** Reads the keys of several pipelined commands, of which {@code call} is the first. May omit the last keys. */
    default void readSnapshot(CommandCall call, List<byte[]> keys, Consumer<PipelineSnapshot> callback) {
        callback.accept(new PipelineSnapshot(call.levels(), List.of(), List.of(), wallMillis(call), true));
    }

    /** Counts a hit or miss that no read request has counted, for statistics and eviction. */
    default void countRead(Key key, boolean isFound) {}

    /** Reads a key as {@link #get} does, and applies a pure function that may use {@link #pages}, on any thread. */
    <R> void read(CommandCall call, byte[] key, Function<Cell.@Nullable Live, R> reader, Consumer<R> callback);

    /** Reads keys as {@link #getAll} does, and applies a pure function that may use {@link #pages}, on any thread. */
    <R> void readAll(
            CommandCall call, List<byte[]> keys, Function<List<Cell.@Nullable Live>, R> reader, Consumer<R> callback);

    /**
     * Reads keys as {@link #readAll} does, but need not take a snapshot if the first existing value is a candidate. The
     * caller must then check atomically that the earlier keys are still absent.
     */
    default void findFirst(
            CommandCall call,
            List<byte[]> keys,
            Predicate<Cell.Live> isCandidate,
            Consumer<List<Cell.@Nullable Live>> callback) {
        readAll(call, keys, cells -> cells, callback);
    }

    /**
     * Runs a handler whose reads depend on each other, in a transaction if {@link #getAll} would return a snapshot.
     *
     * @param keys the keys that are known in advance
     */
    default void readAtomically(CommandCall call, List<byte[]> keys, Command.Handler handler) {
        handler.run(call);
    }

    /**
     * Runs a pure function that uses the {@link #pages} of a root that was read earlier, on any thread. The pages
     * remain readable for half a minute after the key has changed, or longer if they are {@linkplain #retain retained}.
     */
    <R> void readPages(CommandCall call, Supplier<R> reader, Consumer<R> callback);

    /** Starts keeping all pages of a collection for another minute, even if its key is deleted. Ignores failures. */
    void retain(CommandCall call, byte[] key, CollectionId id);

    /**
     * Returns the pages of the collection at a key. Call it only within a function passed to {@link #read},
     * {@link #readAll}, {@link #readPages}, {@link #update} or {@link #transact}. If the function throws
     * {@link MissingPages}, nothing is changed, and it runs again when the pages are in memory.
     */
    PageContext pages(CommandCall call, byte[] key);

    /**
     * Returns the value that stores an argument of a command at a key, in pages if it is too large for a cell. Call it
     * only within a function passed to {@link #update} or {@link #transact}, which then may run again.
     */
    default TypedValue encodeString(CommandCall call, byte[] key, byte[] string) {
        if (string.length <= Limits.VALUE_CEILING_BYTES) {
            return TypedValue.string(string);
        }
        PageContext pages = pages(call, key);
        // Each run of a script creates its arguments again.
        TypedValue uploaded = call.isFromScript() ? null : pages.upload(string);
        return uploaded != null ? uploaded : StringValue.encode(string, pages);
    }

    /** Counts the keys that {@link #getAll} would find. A repeated key is counted each time. */
    void count(CommandCall call, List<byte[]> keys, LongConsumer callback);

    /**
     * Writes a string unconditionally, and drops the tags of its key. One that needs pages uses the serial level.
     *
     * @param timeToLiveMillis as in {@link ClientRequest.Put}: milliseconds, {@link ClientRequest#TTL_CACHE_DEFAULT} or
     *     {@link ClientRequest#TTL_NONE}
     */
    void put(CommandCall call, byte[] key, byte[] value, long timeToLiveMillis, Runnable callback);

    /**
     * Writes several strings unconditionally, in one transaction if the write level is a majority.
     *
     * @param pairs alternating keys and values; for a repeated key, the last value wins
     */
    void putAll(CommandCall call, List<byte[]> pairs, long timeToLiveMillis, Runnable callback);

    /** Removes all keys from some caches atomically. Only in a transaction does the cost depend on their number. */
    void clear(CommandCall call, List<CacheSettings> caches, Runnable callback);

    /** Applies a function to a key as a linearizable read-modify-write operation. */
    <R> void update(CommandCall call, byte[] key, UpdateFunction<R> change, Consumer<R> callback);

    /**
     * Applies a function to each key in a separate atomic operation. The results match the order of the keys. A
     * {@linkplain UpdateFunction#isDeletion deletion} at a majority level is one transaction, up to its limits.
     */
    <R> void updateEach(CommandCall call, List<byte[]> keys, UpdateFunction<R> change, Consumer<List<R>> callback);

    /**
     * The body of a transaction.
     *
     * @param <R> the result type
     */
    @FunctionalInterface
    interface TransactionBody<R> {

        /**
         * Runs the transaction body. It may run on any thread and may be retried; only the last attempt is committed.
         *
         * @param staged an in-memory view of the keys, whose operations complete synchronously
         */
        R run(StagedKeyspace staged);

        /**
         * Returns whether to include a key in the first attempt, which costs as much as writing it. The body
         * may still access an omitted key, but may then have to run again.
         *
         * @param index the index in the list of declared keys
         */
        default boolean isLikelyToNeed(int index) {
            return true;
        }

        /** Returns whether the body is expected to overwrite its declared keys without reading them. */
        default boolean isBlind() {
            return false;
        }

        /**
         * Returns additional declared keys, of any cache, whose {@link Cell#lastChange} the body compares. It is not
         * reliable for undeclared keys.
         */
        default Set<Key> watchedKeys() {
            return Set.of();
        }

        /**
         * Handles a failure of the transaction, on the connection's event loop. Returns false to send the usual error
         * reply.
         */
        default boolean handleFailure(Failure failure) {
            return false;
        }
    }

    /** Runs an atomic, isolated transaction. The body may also access undeclared keys, and those of other caches. */
    <R> void transact(CommandCall call, List<byte[]> keys, TransactionBody<R> work, Consumer<R> callback);

    /** Runs a transaction, and replies with its result after the commit. */
    default void transact(CommandCall call, List<byte[]> keys, TransactionBody<Reply> work) {
        transact(call, keys, work, call::reply);
    }

    /** Returns a handler that runs {@code command} as a transaction. */
    default Command.Handler atomically(Command command) {
        return call -> runAtomically(call, command.keys().of(call.request()), command.handler());
    }

    /** Runs a handler as a transaction, and sends its reply after the commit. */
    default void runAtomically(CommandCall call, List<byte[]> keys, Command.Handler handler) {
        transact(call, keys, staged -> call.runStaged(staged, handler));
    }

    /**
     * Lists one page of existing keys, in key order, with the consistency of a read.
     *
     * @param after the key in the first slot to resume after, or null to start at the beginning
     * @param limit the approximate page size, at least 1; deleted and expired keys may count towards it
     * @param pattern the glob pattern that keys must match, or null for all keys
     */
    void list(
            CommandCall call,
            SlotSet slots,
            @Nullable Key after,
            int limit,
            byte @Nullable [] pattern,
            Consumer<KeyPage> callback);

    /** Counts the keys that {@link #list} would return, as far as that is possible without listing them. */
    void count(CommandCall call, SlotSet slots, Consumer<PartialCount> callback);

    /** Returns a cell without its inline pages, so that a comparison does not mistake a flush for a change. */
    static Cell withoutInlinePages(Cell cell) {
        if (!(cell instanceof Cell.Live live) || !live.value().isPaged()) {
            return cell;
        }
        return live.withValue(StoredRoot.of(live.value()).without(name -> true));
    }

    /**
     * Returns a command's time in milliseconds since the Unix epoch, for comparison with
     * {@link Cell.Live#expiresAtMillis}. It is constant in a transaction or script, and otherwise the current time.
     */
    long wallMillis(CommandCall call);

    /** Returns a command's {@link #wallMillis} in microseconds. No two transactions or scripts have the same time. */
    long wallMicros(CommandCall call);

    /**
     * Returns how many milliseconds {@link #wallMillis} is ahead of the Unix times in commands and replies; usually 0.
     */
    long leadMillis();
}
