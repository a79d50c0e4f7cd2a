package io.murmur.client;

import io.murmur.model.Clock;
import io.murmur.model.Key;
import io.murmur.protocol.feed.FollowerEntry;
import io.murmur.protocol.feed.SetAsideKey;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** List of the keys of a cache that could not be written behind, kept in that cache. Calls wait, and throw a {@link MurmurException}. Safe from any thread. */
final class SetAsideList {

    /** Room for several hundred keys. */
    private static final int MAX_BYTES = 256 << 10;

    /** Why a key is there that a member has written after it had lost it. */
    static final String LATE = "written late";

    private static final long FIRST_PAUSE_MILLIS = 1000;
    private static final int MAX_DOUBLINGS = 6;
    private static final long MAX_PAUSE_MILLIS = 60_000;

    private final FeedCalls calls;
    private final FollowerEntry<List<SetAsideKey>> entry;
    private final Clock clock;

    SetAsideList(Cache<?, ?> cache) {
        this.calls = new FeedCalls(cache);
        this.entry = FollowerEntry.setAside(cache.name());
        this.clock = cache.clock();
    }

    List<SetAsideKey> read() {
        return calls.read(entry);
    }

    /** Takes note of one more failure of a key; throws an {@link IllegalStateException} when the list is full. */
    void add(Key key, String why) {
        add(List.of(key), why, MAX_BYTES);
    }

    /** Adds keys that were written {@link #LATE}, however long the list is: the feed will not tell of them again. */
    void addLate(List<Key> keys) {
        add(keys, LATE, Integer.MAX_VALUE);
    }

    private void add(List<Key> keys, String why, int maxBytes) {
        calls.update(entry, found -> {
            Map<Key, SetAsideKey> all = new LinkedHashMap<>();
            found.forEach(one -> all.put(one.key(), one));
            if (!all.keySet().containsAll(keys) && entry.encode(found).length > maxBytes) {
                throw new IllegalStateException(found.size()
                        + " entries are set aside, and there is no room for more; see ./murmur cache show");
            }
            for (Key key : keys) {
                SetAsideKey former = all.remove(key);
                int tries = former == null ? 0 : former.tries();
                long pause = Math.min(MAX_PAUSE_MILLIS, FIRST_PAUSE_MILLIS << Math.min(MAX_DOUBLINGS, tries));
                all.put(key, new SetAsideKey(key, tries + 1, clock.wallMillis() + pause, why));
            }
            return List.copyOf(all.values());
        });
    }

    /** Takes a key off the list, unless it has failed once more meanwhile. */
    void remove(SetAsideKey done) {
        calls.update(
                entry, found -> found.stream().filter(one -> !one.equals(done)).toList());
    }

    void makeDue() {
        calls.update(
                entry,
                found -> found.stream()
                        .map(one -> new SetAsideKey(one.key(), one.tries(), 0, one.why()))
                        .toList());
    }
}
