package io.murmur.client.internal.writebehind;

import io.murmur.client.MurmurException;
import io.murmur.client.internal.cache.InternalCache;
import io.murmur.client.internal.feed.FeedRequests;
import io.murmur.model.Backoff;
import io.murmur.model.Clock;
import io.murmur.model.Key;
import io.murmur.protocol.feed.ConsumerStateEntry;
import io.murmur.protocol.feed.WriteBehindRetry;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The dead-letter list of write-behind: the keys that could not be written to the database. It is stored in the cache
 * itself. Methods block, and throw a {@link MurmurException} on failure. Thread-safe.
 */
final class SetAsideList {

    /** Enough for several hundred keys. */
    private static final int MAX_BYTES = 256 << 10;

    /** The reason recorded for a key that was reassigned to another member while it was being written. */
    static final String LATE = "written late";

    private static final Backoff BACKOFF = Backoff.doubling(Duration.ofSeconds(1), Duration.ofMinutes(1));

    private final FeedRequests calls;
    private final ConsumerStateEntry<List<WriteBehindRetry>> entry;
    private final Clock clock;

    SetAsideList(InternalCache<?, ?> cache) {
        this.calls = new FeedRequests(cache);
        this.entry = ConsumerStateEntry.setAside(cache.name());
        this.clock = cache.clock();
    }

    List<WriteBehindRetry> read() {
        return calls.read(entry);
    }

    /** Records a failed write of a key. Throws an {@link IllegalStateException} if the list is full. */
    void add(Key key, String reason) {
        add(List.of(key), reason, MAX_BYTES);
    }

    /**
     * Adds keys that were reassigned to another member during their database write, so that they are written again.
     * Ignores the list's size limit, because the change feed will not deliver them again.
     */
    void addLate(List<Key> keys) {
        add(keys, LATE, Integer.MAX_VALUE);
    }

    private void add(List<Key> keys, String reason, int maxBytes) {
        calls.update(entry, found -> {
            Map<Key, WriteBehindRetry> all = new LinkedHashMap<>();
            found.forEach(item -> all.put(item.key(), item));
            if (!all.keySet().containsAll(keys) && entry.encode(found).length > maxBytes) {
                throw new IllegalStateException(found.size()
                        + " entries are set aside after failed writes, and the list is full; see ./murmur cache show");
            }
            for (Key key : keys) {
                WriteBehindRetry previous = all.remove(key);
                int tries = previous == null ? 0 : previous.attempts();
                long pause = BACKOFF.after(tries).toMillis();
                all.put(key, new WriteBehindRetry(key, tries + 1, clock.wallMillis() + pause, reason));
            }
            return List.copyOf(all.values());
        });
    }

    /** Removes a key from the list, unless it has failed again in the meantime. */
    void remove(WriteBehindRetry done) {
        calls.update(
                entry,
                found -> found.stream().filter(item -> !item.equals(done)).toList());
    }

    void makeDue() {
        calls.update(
                entry,
                found -> found.stream()
                        .map(item -> new WriteBehindRetry(item.key(), item.attempts(), 0, item.lastError()))
                        .toList());
    }
}
