package io.murmur.redis.keyspace;

import io.murmur.cluster.atomic.ChangeFunction;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.Version;
import io.murmur.protocol.ClientRequest;
import io.murmur.redis.pubsub.KeyChange;
import io.murmur.redis.pubsub.KeyNotices;
import io.murmur.redis.resp.CommandRefusal;
import io.murmur.redis.session.ClientSession;
import io.murmur.redis.session.CommandCall;
import io.murmur.redis.session.CommandRecorder;
import io.murmur.redis.session.StagingArea;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Some keys of one slot as a transaction or a script works on them: everything is done at once, and has no effect until the whole has. For one thread.
 */
public final class StagedKeyspace implements Keyspace, StagingArea {

    private static final String NOT_HERE =
            "ERR commands that go through all keys are not done in a transaction or a script";

    /** Keys are needed that were not taken: all begins anew with them. */
    static final class KeyMissing extends RuntimeException {
        private static final long serialVersionUID = 1L;
        private final transient List<Key> keys;

        private KeyMissing(List<Key> keys) {
            super(null, null, false, false);
            this.keys = keys;
        }

        List<Key> keys() {
            return keys;
        }
    }

    /** Something is to be done first that is not about the keys: all begins anew after it. */
    static final class Unprepared extends RuntimeException {
        private static final long serialVersionUID = 1L;
        private final transient BiConsumer<CommandCall, Runnable> preparation;

        private Unprepared(BiConsumer<CommandCall, Runnable> preparation) {
            super(null, null, false, false);
            this.preparation = preparation;
        }

        /** Runs the preparation, and then {@code restart}. */
        void prepare(CommandCall call, Runnable restart) {
            preparation.accept(call, restart);
        }
    }

    /** Work takes longer than a shard can wait: it is done anew beside it. */
    static final class TooLong extends RuntimeException {
        private static final long serialVersionUID = 1L;

        private TooLong() {
            super(null, null, false, false);
        }
    }

    /** All other calls of a shard wait meanwhile. */
    private static final long MOST_NANOS_IN_SHARD = 10_000_000L;

    /** As long as Redis lets a script run before it lets others end it. */
    private static final long MOST_NANOS = 5_000_000_000L;

    private final KeyNotices notices;
    private final Map<Key, Cell> states = new TreeMap<>();
    private final Set<Key> used = new HashSet<>();
    private final List<Runnable> afterwards = new ArrayList<>();
    private final long wallMillis;
    private final long leadMillis;
    private final boolean isBeside;
    private @Nullable CommandRecorder commands;

    /**
     * @param current what the keys hold, in their order
     * @param isBeside whether no shard waits for the work
     * @param notices tells what has become of the keys, once it has
     */
    StagedKeyspace(
            List<Key> keys,
            List<Cell> current,
            long wallMillis,
            long leadMillis,
            boolean isBeside,
            KeyNotices notices) {
        this.notices = notices;
        this.wallMillis = wallMillis;
        this.leadMillis = leadMillis;
        this.isBeside = isBeside;
        for (int place = 0; place < keys.size(); place++) {
            states.put(keys.get(place), current.get(place));
        }
    }

    /** Returns what the keys are to hold, in their order; the same objects as before where nothing has changed. */
    List<Cell> states() {
        return new ArrayList<>(states.values());
    }

    /** Returns for how long a script may run, in nanoseconds. */
    public long mostNanos() {
        return isBeside ? MOST_NANOS : MOST_NANOS_IN_SHARD;
    }

    /** Returns what to throw when a script has run for longer. */
    public RuntimeException tooLong() {
        return isBeside
                ? new CommandRefusal("ERR the script ran for longer than " + MOST_NANOS / 1_000_000
                        + " ms, which is the most; let it do less at a time")
                : new TooLong();
    }

    @Override
    public void expectLongWork() {
        if (!isBeside) {
            throw new TooLong();
        }
    }

    /**
     * Returns what a command throws that needs something first, which has to be asked for: all begins anew after it.
     *
     * @param preparation is given the call of the whole, and what to run when it is done
     */
    public static RuntimeException beginAgainAfter(BiConsumer<CommandCall, Runnable> preparation) {
        return new Unprepared(preparation);
    }

    @Override
    public void afterwards(Runnable task) {
        afterwards.add(task);
    }

    @Override
    public CommandRecorder commandsOf(ClientSession session) {
        CommandRecorder known = commands;
        if (known == null) {
            known = session.newRecorder();
            commands = known;
            afterwards(known::publish);
        }
        return known;
    }

    /** Returns what is to be done once all of it has taken effect. */
    List<Runnable> afterwards() {
        return afterwards;
    }

    /** Returns the current {@linkplain Cell#valueOrTombstone value or tombstone} of a key. */
    public Cell found(Key key) {
        expect(List.of(key));
        return Cell.valueOrTombstone(states.get(key), wallMillis);
    }

    private void expect(List<Key> keys) {
        List<Key> missing =
                keys.stream().filter(key -> !states.containsKey(key)).toList();
        if (!missing.isEmpty()) {
            throw new KeyMissing(missing);
        }
        used.addAll(keys);
    }

    /** Returns whether anything has been done with a key, be it only read. */
    public boolean hasUsed(Key key) {
        return used.contains(key);
    }

    private Key key(CommandCall call, byte[] bytes) {
        Key key = new Key(call.cache().name(), bytes);
        expect(List.of(key));
        return key;
    }

    private Cell.@Nullable Live held(CommandCall call, byte[] bytes) {
        return Cell.visible(states.get(key(call, bytes)), wallMillis);
    }

    private void hold(CommandCall call, byte[] bytes, byte[] value, long expiresAtMillis) {
        states.put(key(call, bytes), new Cell.Live(Version.ZERO, expiresAtMillis, value));
    }

    private void remove(CommandCall call, byte[] bytes) {
        if (held(call, bytes) != null) {
            states.put(key(call, bytes), new Cell.Tombstone(Version.ZERO));
        }
    }

    private void notice(CommandCall call, byte[] key, KeyChange made) {
        if (!call.cache().events().isEmpty()) {
            afterwards(() -> notices.changed(call, key, made));
        }
    }

    private <R> R changed(CommandCall call, byte[] bytes, ChangeFunction<R> change) {
        Cell.Live before = held(call, bytes);
        ChangeFunction.Step<R> step = change.apply(before, wallMillis);
        KeyChange made = KeyChange.of(before, step);
        if (made != null) {
            notice(call, bytes, made);
        }
        switch (step) {
            case ChangeFunction.Step.Keep<R> ignored -> {}
            case ChangeFunction.Step.Put<R> put -> hold(call, bytes, put.value(), put.expiresAtMillis());
            case ChangeFunction.Step.Remove<R> ignored -> remove(call, bytes);
        }
        return step.answer();
    }

    @Override
    public void get(CommandCall call, byte[] key, Consumer<Cell.@Nullable Live> then) {
        then.accept(held(call, key));
    }

    @Override
    public void getAll(CommandCall call, List<byte[]> keys, Consumer<List<Cell.@Nullable Live>> then) {
        expect(keys.stream().map(key -> new Key(call.cache().name(), key)).toList());
        List<Cell.@Nullable Live> found = new ArrayList<>();
        keys.forEach(key -> found.add(held(call, key)));
        then.accept(found);
    }

    @Override
    public void count(CommandCall call, List<byte[]> keys, LongConsumer then) {
        then.accept(keys.stream().filter(key -> held(call, key) != null).count());
    }

    @Override
    public void put(CommandCall call, byte[] key, byte[] value, long timeToLiveMillis, Runnable then) {
        notice(call, key, KeyChange.written(held(call, key), value, timeToLiveMillis > 0, List.of()));
        hold(call, key, CommandRefusal.string(value), expiresAtMillis(call, timeToLiveMillis, wallMillis));
        then.run();
    }

    /**
     * Returns when a value expires that is written now.
     *
     * @param timeToLiveMillis as of a {@link ClientRequest.Put}
     */
    static long expiresAtMillis(CommandCall call, long timeToLiveMillis, long wallMillis) {
        Duration ofCache = call.cache().timeToLive();
        long millis = timeToLiveMillis == ClientRequest.TTL_OF_CACHE && ofCache != null
                ? ofCache.toMillis()
                : timeToLiveMillis;
        return millis <= 0 ? Cell.NEVER : wallMillis + millis;
    }

    @Override
    public void putAll(CommandCall call, List<byte[]> pairs, long timeToLiveMillis, Runnable then) {
        for (int i = 0; i < pairs.size(); i += 2) {
            put(call, pairs.get(i), pairs.get(i + 1), timeToLiveMillis, () -> {});
        }
        then.run();
    }

    @Override
    public void delete(CommandCall call, byte[] key, Runnable then) {
        notice(call, key, KeyChange.removed(held(call, key)));
        remove(call, key);
        then.run();
    }

    @Override
    public <R> void change(CommandCall call, byte[] key, ChangeFunction<R> change, Consumer<R> then) {
        then.accept(changed(call, key, change));
    }

    @Override
    public <R> void changeAll(CommandCall call, List<byte[]> keys, ChangeFunction<R> change, Consumer<List<R>> then) {
        List<R> answers = new ArrayList<>();
        keys.forEach(key -> answers.add(changed(call, key, change)));
        then.accept(answers);
    }

    @Override
    public <R> void together(CommandCall call, List<byte[]> keys, Work<R> work, Consumer<R> then) {
        then.accept(work.on(this));
    }

    @Override
    public void clear(CommandCall call, Runnable then) {
        throw new CommandRefusal(NOT_HERE);
    }

    @Override
    public void list(
            CommandCall call, int firstSlot, int lastSlot, @Nullable Key after, int most, Consumer<Listed> then) {
        throw new CommandRefusal(NOT_HERE);
    }

    @Override
    public int lastListedWith(int slot) {
        return slot;
    }

    @Override
    public long leadMillis() {
        return leadMillis;
    }

    @Override
    public long wallMillis() {
        return wallMillis;
    }
}
