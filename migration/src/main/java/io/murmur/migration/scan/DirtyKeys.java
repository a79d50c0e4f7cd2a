package io.murmur.migration.scan;

import io.murmur.migration.data.DatabaseKey;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;

/**
 * The keys that have changed since they were last read, oldest change first. A key is listed once, however often it
 * changes. Thread-safe.
 */
final class DirtyKeys {
    private final LongSupplier nanoClock;

    /** The time of each key's first change. */
    private final Map<DatabaseKey, Long> changedAtNanos = new LinkedHashMap<>();

    private final Map<DatabaseKey, Long> deferredUntilNanos = new HashMap<>();

    /** The time of the oldest change that {@link #take} has returned and that is not copied yet. */
    private long takenSinceNanos;

    private List<DatabaseKey> taken = List.of();

    DirtyKeys(LongSupplier nanoClock) {
        this.nanoClock = nanoClock;
    }

    synchronized void add(DatabaseKey key) {
        changedAtNanos.putIfAbsent(key, nanoClock.getAsLong());
    }

    synchronized boolean contains(DatabaseKey key) {
        return changedAtNanos.containsKey(key);
    }

    /** Returns the number of keys, including those that are being copied. */
    synchronized int size() {
        return changedAtNanos.size() + taken.size();
    }

    /** Returns the age of the oldest change that is not copied yet. */
    synchronized Duration lag() {
        long now = nanoClock.getAsLong();
        long waiting = changedAtNanos.isEmpty()
                ? 0
                : now - changedAtNanos.values().iterator().next();
        return Duration.ofNanos(Math.max(waiting, taken.isEmpty() ? 0 : now - takenSinceNanos));
    }

    /** Keeps {@link #take} from returning a key for some time. */
    synchronized void defer(DatabaseKey key, Duration delay) {
        deferredUntilNanos.put(key, nanoClock.getAsLong() + delay.toNanos());
    }

    /** Removes the oldest keys that are not deferred. Call {@link #done} afterwards. */
    synchronized List<DatabaseKey> take(int maxKeys) {
        long now = nanoClock.getAsLong();
        deferredUntilNanos.values().removeIf(until -> until - now <= 0);
        taken = new ArrayList<>();
        Iterator<Map.Entry<DatabaseKey, Long>> changes =
                changedAtNanos.entrySet().iterator();
        while (taken.size() < maxKeys && changes.hasNext()) {
            Map.Entry<DatabaseKey, Long> change = changes.next();
            if (!deferredUntilNanos.containsKey(change.getKey())) {
                if (taken.isEmpty()) {
                    takenSinceNanos = change.getValue();
                }
                taken.add(change.getKey());
                changes.remove();
            }
        }
        return taken;
    }

    /** Like {@link #take}, but removes all keys. */
    synchronized List<DatabaseKey> takeAll() {
        deferredUntilNanos.clear();
        return take(Integer.MAX_VALUE);
    }

    /** Reports the end of an attempt to copy the keys that were taken last, and adds those that remain again. */
    synchronized void done(int copiedKeys) {
        if (copiedKeys < taken.size()) {
            Map<DatabaseKey, Long> newer = new LinkedHashMap<>(changedAtNanos);
            changedAtNanos.clear();
            taken.subList(copiedKeys, taken.size()).forEach(key -> changedAtNanos.put(key, takenSinceNanos));
            newer.forEach(changedAtNanos::putIfAbsent);
        }
        taken = List.of();
    }

    synchronized void clear() {
        changedAtNanos.clear();
    }
}
