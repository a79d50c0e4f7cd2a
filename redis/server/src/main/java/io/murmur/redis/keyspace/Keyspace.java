package io.murmur.redis.keyspace;

import io.murmur.cluster.atomic.ChangeFunction;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.Slots;
import io.murmur.protocol.ClientRequest;
import io.murmur.redis.session.Command;
import io.murmur.redis.session.CommandCall;
import io.murmur.redis.session.ResolvedCommand;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The keys of a session's cache, as commands work on them.
 *
 * <p>Every method is called on the loop of the call's connection, does not block, and tells the result there: at once or later. When the
 * cluster cannot do it, the call is answered with the error, and nobody is told a result; so a command only says what follows when it is
 * done. Reads and plain writes are at the call's {@linkplain CommandCall#levels levels}; {@link #change} is linearizable whatever they are.
 *
 * <p>Of several keys each is on its own: there is no snapshot over them, and when some fail the others may have been changed.
 */
public interface Keyspace {

    /** Reads; null when there is no value. */
    void get(CommandCall call, byte[] key, Consumer<Cell.@Nullable Live> then);

    /** The values of one command together, in bytes; more are refused. */
    long MAX_VALUE_BYTES = 64 << 20;

    /** Reads many, told in their order; null where there is no value. More than {@link #MAX_VALUE_BYTES} of values are refused. */
    void getAll(CommandCall call, List<byte[]> keys, Consumer<List<Cell.@Nullable Live>> then);

    /** Counts those that hold a value, one that is named twice twice. */
    void count(CommandCall call, List<byte[]> keys, LongConsumer then);

    /**
     * Puts, whatever was there.
     *
     * @param timeToLiveMillis as of {@link ClientRequest.Put}: milliseconds, {@link ClientRequest#TTL_OF_CACHE} or {@link
     *     ClientRequest#TTL_NONE}
     */
    void put(CommandCall call, byte[] key, byte[] value, long timeToLiveMillis, Runnable then);

    /**
     * Puts many, whatever was there.
     *
     * @param pairs keys and values in turn
     */
    void putAll(CommandCall call, List<byte[]> pairs, long timeToLiveMillis, Runnable then);

    /** Deletes, whatever was there. */
    void delete(CommandCall call, byte[] key, Runnable then);

    /** Clears the call's cache: nothing that was written before is there any more. As fast for many keys as for few. */
    void clear(CommandCall call, Runnable then);

    /** Changes a key atomically: linearizable among all changes of this key. */
    <R> void change(CommandCall call, byte[] key, ChangeFunction<R> change, Consumer<R> then);

    /** Changes several keys, each on its own, told in their order. */
    <R> void changeAll(CommandCall call, List<byte[]> keys, ChangeFunction<R> change, Consumer<List<R>> then);

    /**
     * What is done with several keys together.
     *
     * @param <R> what it answers
     */
    @FunctionalInterface
    interface Work<R> {

        /**
         * May be called more than once, and on any thread; only the last time counts.
         *
         * @param staged the keys, on which everything is done at once
         */
        R on(StagedKeyspace staged);

        /**
         * Returns whether it is worth beginning with a key, which costs as much as changing it. What is needed after all is added, and the work begins anew.
         *
         * @param place of the key among those that it is about
         */
        default boolean isLikelyToNeed(int place) {
            return true;
        }
    }

    /**
     * Works on several keys of one slot: all that is done takes effect together or not at all, and nobody sees a part of it. A key that the work needs and that is
     * not among them is taken as well, if it is of the same slot.
     */
    <R> void together(CommandCall call, List<byte[]> keys, Work<R> work, Consumer<R> then);

    /**
     * Returns a handler that runs {@code command} atomically if all its keys are in one slot and database, and as usual otherwise.
     */
    default Command.Handler atomically(Command command) {
        return call -> {
            List<byte[]> keys = command.keys().of(call.request());
            if (call.isStaged()
                    || Databases.leaves(call.cache(), call.request())
                    || keys.stream().map(Slots::of).distinct().count() > 1) {
                command.handler().run(call);
                return;
            }
            ResolvedCommand resolved =
                    new ResolvedCommand(command, call.request(), call.levels(), call.cache(), new int[0]);
            together(call, keys, staged -> resolved.answerOn(staged, call.session()), call::answer);
        };
    }

    /**
     * Lists keys that hold a value, in key order, as a read sees them.
     *
     * @param firstSlot where to begin
     * @param lastSlot where to end; of one {@linkplain #lastListedWith part}
     * @param after a key of the first slot to go on behind; null to begin with its first
     * @param most about so many keys, at least one; those that hold no value any more may count
     */
    void list(CommandCall call, int firstSlot, int lastSlot, @Nullable Key after, int most, Consumer<Listed> then);

    /**
     * Some keys.
     *
     * @param keys those that hold a value; there may be none although there are more
     * @param last so far has been looked, to go on behind; null when there is nothing behind
     */
    record Listed(List<Key> keys, @Nullable Key last) {}

    /** The last of the slots that can be listed together with this one, all of which are owned by the same nodes. */
    int lastListedWith(int slot);

    /** Returns whether a key has been found twice with the same value and the same expiry, or without any. */
    static boolean isSame(Cell.@Nullable Live one, Cell.@Nullable Live other) {
        if (one == null || other == null) {
            return one == null && other == null;
        }
        return one.expiresAtMillis() == other.expiresAtMillis() && Arrays.equals(one.value(), other.value());
    }

    /** Now, in milliseconds since the Unix epoch: what {@link Cell.Live#expiresAtMillis} is compared with. */
    long wallMillis();

    /** Returns how many milliseconds {@link #wallMillis} is ahead of the Unix times in commands and replies; usually 0. */
    long leadMillis();
}
