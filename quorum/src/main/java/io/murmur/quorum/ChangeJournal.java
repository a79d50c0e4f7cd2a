package io.murmur.quorum;

import io.murmur.kernel.Clock;
import io.murmur.kernel.data.ClearMark;
import io.murmur.kernel.data.Key;
import io.murmur.kernel.message.ChangePosition;
import io.murmur.kernel.message.ClientReply;
import io.murmur.kernel.message.TrackingMessage;
import io.murmur.kernel.ring.Slots;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.random.RandomGenerator;

/**
 * Journal of which keys of a cache have changed, in the order in which this node heard of it, for those who follow the cache. A key is in it once for as long as nobody has
 * been told of it. When changes may have been missed it begins anew, and followers look through what has changed since then. On the control thread.
 */
final class ChangeJournal implements ChangeTracker.Listener {

    /** Who is further behind looks through the cache instead. */
    static final int MOST_CHANGES = 1 << 18;

    /** Of keys in one answer. */
    private static final int MOST_BYTES = 1 << 20;

    /** Of keys that are kept, with what it takes to keep them. */
    private static final long MOST_KEPT_BYTES = 64 << 20;

    private static final int ENTRY_BYTES = 200;

    private final String cache;
    private final Clock clock;
    private final RandomGenerator random;
    private final TreeMap<Long, Entry> entries = new TreeMap<>();

    /** The latest number of each key. */
    private final Map<Key, Long> numbers = new HashMap<>();

    private long id;
    private long last;
    private long forgotten;

    /** The greatest number that anybody has been told. */
    private long told;

    private long keptBytes;

    /** When all owners were heard of last. */
    private long heardAllMillis;

    private boolean isOpen;

    private record Entry(Key key, long atMillis) {}

    ChangeJournal(String cache, Clock clock, RandomGenerator random) {
        this.cache = cache;
        this.clock = clock;
        this.random = random;
        begin();
    }

    /** From now on every change is heard of. */
    void open() {
        isOpen = true;
        heardAllMillis = clock.wallMillis();
    }

    /** All owners are heard of at this moment. */
    void hearsAll() {
        heardAllMillis = clock.wallMillis();
    }

    private void begin() {
        id = random.nextLong() | 1;
        entries.clear();
        numbers.clear();
        keptBytes = 0;
        forgotten = last;
        told = last;
    }

    @Override
    public void changed(List<TrackingMessage.Change> changes) {
        changes.forEach(change -> add(change.key()));
    }

    @Override
    public void expired(List<Key> keys) {
        keys.forEach(this::add);
    }

    @Override
    public void cleared(String ignored) {
        add(ClearMark.key(cache, 0, Slots.COUNT - 1));
    }

    @Override
    public void lost() {
        begin();
    }

    private void add(Key key) {
        Long former = numbers.get(key);
        if (former != null && former > told) {
            return;
        }
        numbers.put(key, ++last);
        entries.put(last, new Entry(key, clock.wallMillis()));
        keptBytes += ENTRY_BYTES + key.bytes().length;
        while (entries.size() > MOST_CHANGES || keptBytes > MOST_KEPT_BYTES) {
            Map.Entry<Long, Entry> oldest = entries.pollFirstEntry();
            forgotten = oldest.getKey();
            keptBytes -= ENTRY_BYTES + oldest.getValue().key().bytes().length;
            numbers.remove(oldest.getValue().key(), forgotten);
        }
    }

    /** Returns what has changed since a place; see {@link io.murmur.kernel.message.ClientRequest.GetChanges}. */
    ClientReply.ChangedKeys since(long journal, long number, int most) {
        if (!isOpen) {
            return new ClientReply.ChangedKeys(0, 0, 0, false, List.of());
        }
        if (journal != id || number < forgotten || number > last) {
            // Who goes on from here is told of all that changes from now on, also of what is in the journal already.
            told = last;
            return new ClientReply.ChangedKeys(id, last, toldUntil(clock.wallMillis()), false, List.of());
        }
        List<Key> keys = new ArrayList<>();
        long reached = number;
        int bytes = 0;
        for (Map.Entry<Long, Entry> entry : entries.tailMap(number, false).entrySet()) {
            if (keys.size() == most || bytes > MOST_BYTES) {
                break;
            }
            Key key = entry.getValue().key();
            keys.add(key);
            bytes += key.bytes().length;
            reached = entry.getKey();
        }
        told = Math.max(told, reached);
        Map.Entry<Long, Entry> next = entries.higherEntry(reached);
        return new ClientReply.ChangedKeys(
                id,
                reached,
                toldUntil(next == null ? clock.wallMillis() : next.getValue().atMillis()),
                true,
                keys);
    }

    private long toldUntil(long heardMillis) {
        return Math.max(1, Math.min(heardMillis, heardAllMillis) - ChangePosition.LONGEST_WAY.toMillis());
    }
}
