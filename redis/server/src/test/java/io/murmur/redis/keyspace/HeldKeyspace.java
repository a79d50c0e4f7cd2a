package io.murmur.redis.keyspace;

import io.murmur.cluster.atomic.ChangeFunction;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.redis.pubsub.KeyNotices;
import io.murmur.redis.session.CommandCall;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/** A keyspace of one cache in memory, that answers at once. Its time stands still unless it is moved. */
public final class HeldKeyspace implements Keyspace {

    private static final NodeId WRITER = new NodeId(1, 1);

    private int begunWith;
    private final Map<String, Cell.Live> cells = new TreeMap<>();
    private long wallMillis = 1_700_000_000_000L;
    private final Map<List<String>, Key> listedKeys = new HashMap<>();
    private long reading;
    private @Nullable String refusal;

    /** How many keys each page had that was listed. */
    public final List<Integer> pages = new ArrayList<>();

    private final Map<String, Interruption> interruptions = new TreeMap<>();

    /** What somebody else does between two changes. */
    private record Interruption(int changesLeft, Runnable what) {}

    /** Has something happen right before a key is changed for so manieth a time from now: the first, the second, ... */
    public void beforeChange(String key, int nth, Runnable what) {
        interruptions.put(key, new Interruption(nth, what));
    }

    /** From now on nothing is listed. */
    public void refuseLists(String error) {
        refusal = error;
    }

    /** Lets time pass. */
    public void pass(long millis) {
        wallMillis += millis;
    }

    @Override
    public long leadMillis() {
        return 0;
    }

    @Override
    public long wallMillis() {
        return wallMillis;
    }

    private Cell.@Nullable Live held(byte[] key) {
        return Cell.visible(cells.get(name(key)), wallMillis);
    }

    /** Reuses keys, because computing the slots of long ones for every page is slow. */
    private Key listedKey(String cache, String name) {
        return listedKeys.computeIfAbsent(
                List.of(cache, name), ignored -> new Key(cache, name.getBytes(StandardCharsets.ISO_8859_1)));
    }

    private static String name(byte[] key) {
        return new String(key, StandardCharsets.ISO_8859_1);
    }

    private void hold(byte[] key, byte[] value, long expiresAtMillis) {
        cells.put(
                name(key), new Cell.Live(new Version((wallMillis << 16) + ++reading, WRITER), expiresAtMillis, value));
    }

    @Override
    public void get(CommandCall call, byte[] key, Consumer<Cell.@Nullable Live> then) {
        then.accept(held(key));
    }

    @Override
    public void count(CommandCall call, List<byte[]> keys, LongConsumer then) {
        then.accept(keys.stream().filter(key -> held(key) != null).count());
    }

    @Override
    public void getAll(CommandCall call, List<byte[]> keys, Consumer<List<Cell.@Nullable Live>> then) {
        List<Cell.@Nullable Live> found = new ArrayList<>();
        keys.forEach(key -> found.add(held(key)));
        then.accept(found);
    }

    @Override
    public void put(CommandCall call, byte[] key, byte[] value, long timeToLiveMillis, Runnable then) {
        hold(key, value, timeToLiveMillis <= 0 ? Cell.NEVER : wallMillis + timeToLiveMillis);
        then.run();
    }

    @Override
    public void putAll(CommandCall call, List<byte[]> pairs, long timeToLiveMillis, Runnable then) {
        for (int i = 0; i < pairs.size(); i += 2) {
            hold(pairs.get(i), pairs.get(i + 1), timeToLiveMillis <= 0 ? Cell.NEVER : wallMillis + timeToLiveMillis);
        }
        then.run();
    }

    @Override
    public void delete(CommandCall call, byte[] key, Runnable then) {
        cells.remove(name(key));
        then.run();
    }

    @Override
    public void clear(CommandCall call, Runnable then) {
        if (refusal != null) {
            call.refuse(refusal);
            return;
        }
        cells.clear();
        then.run();
    }

    @Override
    public <R> void change(CommandCall call, byte[] key, ChangeFunction<R> change, Consumer<R> then) {
        then.accept(changed(key, change));
    }

    @Override
    public <R> void changeAll(CommandCall call, List<byte[]> keys, ChangeFunction<R> change, Consumer<List<R>> then) {
        List<R> answers = new ArrayList<>();
        keys.forEach(key -> answers.add(changed(key, change)));
        then.accept(answers);
    }

    /** Returns with how many keys the last work on several began. */
    public int begunWith() {
        return begunWith;
    }

    @Override
    public <R> void together(CommandCall call, List<byte[]> keys, Work<R> work, Consumer<R> then) {
        TreeSet<Key> all = new TreeSet<>();
        for (int place = 0; place < keys.size(); place++) {
            if (work.isLikelyToNeed(place)) {
                all.add(new Key(call.cache().name(), keys.get(place)));
            }
        }
        begunWith = all.size();
        R answer = null;
        boolean isDone = false;
        while (!isDone) {
            List<Cell> found = new ArrayList<>();
            all.forEach(key -> found.add(Cell.valueOrTombstone(held(key.bytes()), wallMillis)));
            StagedKeyspace staged =
                    new StagedKeyspace(List.copyOf(all), found, wallMillis, 0, true, new KeyNotices(said -> {}));
            try {
                answer = work.on(staged);
                isDone = true;
                staged.afterwards().forEach(Runnable::run);
            } catch (StagedKeyspace.KeyMissing e) {
                all.addAll(e.keys());
                continue;
            }
            Iterator<Key> each = all.iterator();
            for (Cell state : staged.states()) {
                byte[] key = each.next().bytes();
                if (!(state instanceof Cell.Live next)) {
                    cells.remove(name(key));
                } else if (!found.contains(next)) {
                    hold(key, next.value(), next.expiresAtMillis());
                }
            }
        }
        then.accept(answer);
    }

    @Override
    public void list(
            CommandCall call, int firstSlot, int lastSlot, @Nullable Key after, int most, Consumer<Listed> then) {
        if (refusal != null) {
            call.refuse(refusal);
            return;
        }
        List<Key> page = cells.keySet().stream()
                .map(name -> listedKey(call.session().cache().name(), name))
                .filter(key -> firstSlot <= key.slot() && key.slot() <= lastSlot)
                .filter(key -> after == null || key.compareTo(after) > 0)
                .sorted()
                .limit(most)
                .toList();
        pages.add(page.size());
        List<Key> live = page.stream().filter(key -> held(key.bytes()) != null).toList();
        then.accept(new Listed(live, page.size() == most ? page.get(most - 1) : null));
    }

    @Override
    public int lastListedWith(int slot) {
        return slot | 0xFF;
    }

    private <R> R changed(byte[] key, ChangeFunction<R> change) {
        interruptions.computeIfPresent(
                name(key), (ignored, next) -> new Interruption(next.changesLeft() - 1, next.what()));
        Interruption due = interruptions.get(name(key));
        if (due != null && due.changesLeft() == 0) {
            interruptions.remove(name(key));
            due.what().run();
        }
        ChangeFunction.Step<R> step = change.apply(held(key), wallMillis);
        switch (step) {
            case ChangeFunction.Step.Keep<R> ignored -> {}
            case ChangeFunction.Step.Put<R> put -> hold(key, put.value(), put.expiresAtMillis());
            case ChangeFunction.Step.Remove<R> ignored -> cells.remove(name(key));
        }
        return step.answer();
    }
}
