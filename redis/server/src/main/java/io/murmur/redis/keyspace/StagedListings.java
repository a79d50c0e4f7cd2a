package io.murmur.redis.keyspace;

import io.murmur.datatypes.page.TransactionRun;
import io.murmur.model.Cell;
import io.murmur.model.Glob;
import io.murmur.model.Key;
import io.murmur.model.SlotSet;
import io.murmur.redis.backend.DataBackend.KeyPage;
import io.murmur.redis.backend.DataBackend.PartialCount;
import io.murmur.redis.session.CommandCall;
import java.util.ArrayDeque;
import java.util.BitSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Queue;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Lists and counts keys for one run of a script, on a worker thread. A listing includes the writes of that run. It
 * locks nothing, so other clients can add and delete keys between two listings, or during one. Not thread-safe.
 *
 * <p>Requests start immediately, so they are as concurrent as outside a script. Their callbacks run in
 * {@link #awaitAll}.
 */
final class StagedListings {

    private final TransactionRun run;
    private final StagedKeyspace.Environment environment;
    private final NavigableMap<Integer, NavigableSet<Key>> writtenBySlot = new TreeMap<>();

    /** For each request in flight, a task that waits for its result and runs its callback. */
    private final Queue<Runnable> pending = new ArrayDeque<>();

    StagedListings(TransactionRun run, StagedKeyspace.Environment environment) {
        this.run = run;
        this.environment = environment;
        run.writtenKeys().forEach(this::onWrite);
    }

    void onWrite(Key key) {
        writtenBySlot.computeIfAbsent(key.slot(), slot -> new TreeSet<>()).add(key);
    }

    /** Implements {@link Keyspace#count(CommandCall, SlotSet, Consumer)}. Slots with written keys must be listed. */
    void count(CommandCall call, SlotSet slots, Consumer<PartialCount> callback) {
        BitSet writtenSlots = new BitSet();
        writtenKeys(call, slots, null).forEach(key -> writtenSlots.set(key.slot()));
        SlotSet written = SlotSet.of(writtenSlots);
        Supplier<PartialCount> count = environment.startRead(
                call, (part, onCount) -> environment.cluster().count(part, slots.minus(written), onCount));
        pending.add(() -> {
            PartialCount stored = count.get();
            callback.accept(new PartialCount(stored.keys(), stored.uncounted().plus(written)));
        });
    }

    /** Implements {@link Keyspace#list}. */
    void list(
            CommandCall call,
            SlotSet slots,
            @Nullable Key after,
            int limit,
            byte @Nullable [] pattern,
            Consumer<KeyPage> callback) {
        Supplier<KeyPage> page = environment.startRead(
                call, (part, onPage) -> environment.cluster().list(part, slots, after, limit, pattern, onPage));
        pending.add(() -> {
            KeyPage stored = page.get();
            Key last = stored.last();
            Glob glob = pattern == null ? null : new Glob(pattern);
            NavigableSet<Key> keys = new TreeSet<>(stored.keys());
            writtenKeys(call, slots, after)
                    .takeWhile(key -> last == null ? key.slot() < stored.rest().first() : key.compareTo(last) <= 0)
                    .filter(key -> glob == null || glob.matches(key.bytes()))
                    .forEach(key -> {
                        if (Cell.visible(run.written(key), run.wallMillis()) == null) {
                            keys.remove(key);
                        } else {
                            keys.add(key);
                        }
                    });
            callback.accept(new KeyPage(List.copyOf(keys), stored.rest(), last));
        });
    }

    /** Returns the keys of the command's cache that the run has written in some slots, in key order. */
    private Stream<Key> writtenKeys(CommandCall call, SlotSet slots, @Nullable Key after) {
        return writtenBySlot.tailMap(slots.first(), true).values().stream()
                .filter(keys -> slots.contains(keys.first().slot()))
                .flatMap(keys -> (after == null ? keys : keys.tailSet(after, false)).stream())
                .filter(key -> key.isEntryOf(call.cache().name()) && run.written(key) != null);
    }

    /** Blocks until the callbacks of all requests have run, including the requests that those callbacks make. */
    void awaitAll() {
        try {
            while (!pending.isEmpty()) {
                pending.remove().run();
            }
        } finally {
            pending.clear();
        }
    }
}
