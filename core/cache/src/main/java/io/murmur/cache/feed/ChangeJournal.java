package io.murmur.cache.feed;

import io.murmur.cluster.message.TrackingMessage;
import io.murmur.model.Cell;
import io.murmur.model.ClearMark;
import io.murmur.model.Clock;
import io.murmur.model.Key;
import io.murmur.model.Slots;
import io.murmur.protocol.ChangePosition;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.feed.FollowerGroup;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.random.RandomGenerator;

/**
 * Journal of which keys of a cache have changed, in the order in which this node heard of it, for those who follow the cache. A key is in it once for as long as nobody has
 * been told of it. When changes may have been missed it begins anew, and followers look through what has changed since then. On the control thread.
 */
final class ChangeJournal implements ChangeTracker.Listener {

    /** Who is further behind looks through the cache instead. */
    static final int MOST_CHANGES = 1 << 18;

    /** Of keys and values in one answer. */
    private static final int MOST_BYTES = 1 << 20;

    /** Of keys that are kept, with what it takes to keep them. */
    private static final long MOST_KEPT_BYTES = 64 << 20;

    private static final int ENTRY_BYTES = 200;

    private final String cache;
    private final Clock clock;
    private final RandomGenerator random;

    /** In the order of their numbers, up to {@link #last}. The first ones may be forgotten already: they are removed many at a time. */
    private final List<Entry> entries = new ArrayList<>();

    /** Keys of the entries that nobody has been told. */
    private final Set<Key> untold = new HashSet<>();

    private long id;
    private long last;
    private long forgotten;

    /** The greatest number that anybody has been told, or that is forgotten. */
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
        untold.clear();
        keptBytes = 0;
        forgotten = last;
        told = last;
    }

    @Override
    public void changed(List<TrackingMessage.Change> changes) {
        long nowMillis = clock.wallMillis();
        changes.forEach(change -> add(change.key(), nowMillis));
    }

    @Override
    public void expired(List<Key> keys) {
        long nowMillis = clock.wallMillis();
        keys.forEach(key -> add(key, nowMillis));
    }

    @Override
    public void cleared(String ignored) {
        add(ClearMark.key(cache, 0, Slots.COUNT - 1), clock.wallMillis());
    }

    @Override
    public void lost() {
        begin();
    }

    private void add(Key key, long nowMillis) {
        if (!untold.add(key)) {
            return;
        }
        last++;
        entries.add(new Entry(key, nowMillis));
        keptBytes += ENTRY_BYTES + key.bytes().length;
        while (last - forgotten > MOST_CHANGES || keptBytes > MOST_KEPT_BYTES) {
            markTold(forgotten + 1);
            keptBytes -= ENTRY_BYTES + entry(++forgotten).key().bytes().length;
        }
        int kept = (int) (last - forgotten);
        if (entries.size() - kept > kept / 8) {
            entries.subList(0, entries.size() - kept).clear();
        }
    }

    private Entry entry(long number) {
        return entries.get(entries.size() - 1 - (int) (last - number));
    }

    /** The keys of the entries up to this number get a new entry when they change again. */
    private void markTold(long number) {
        while (told < number) {
            untold.remove(entry(++told).key());
        }
    }

    /** Returns about how many keys the answer will have; 0 when even the last of them has changed so long ago that its reports are forgotten. */
    long recentKeysFor(ClientRequest.GetChanges asked) {
        int shares = Integer.bitCount(asked.shares() & ((1 << FollowerGroup.SHARES) - 1));
        if (!goesOn(asked) || asked.number() == last || shares == 0) {
            return 0;
        }
        long until = Math.min(last, asked.number() + Math.max(1, (long) asked.most() * FollowerGroup.SHARES / shares));
        boolean isRecent = clock.wallMillis() - entry(until).atMillis() < ChangeTracker.SETTLING.toMillis();
        return isRecent ? Math.ceilDiv((until - asked.number()) * shares, FollowerGroup.SHARES) : 0;
    }

    private boolean goesOn(ClientRequest.GetChanges asked) {
        return asked.journal() == id && asked.number() >= forgotten && asked.number() <= last;
    }

    /** Returns what has changed since the place that is asked for, with the values that have been read. */
    ClientReply.ChangedKeys answer(ClientRequest.GetChanges asked, ReportedReads.Values read) {
        if (!isOpen) {
            return new ClientReply.ChangedKeys(0, 0, 0, false, List.of());
        }
        if (!goesOn(asked)) {
            // Who goes on from here is told of all that changes from now on, also of what is in the journal already.
            markTold(last);
            return new ClientReply.ChangedKeys(id, last, toldUntil(clock.wallMillis()), false, List.of());
        }
        List<Key> keys = new ArrayList<>();
        List<Optional<ClientReply.Value>> values = new ArrayList<>();
        long reached = asked.number();
        int bytes = 0;
        while (reached < last && keys.size() < asked.most() && bytes <= MOST_BYTES) {
            Key key = entry(++reached).key();
            if ((asked.shares() >>> FollowerGroup.shareOf(key) & 1) != 0 || ClearMark.isKey(key)) {
                Optional<ClientReply.Value> value = read.of(key);
                Cell.Live cell = value.isEmpty() ? null : value.get().cell();
                keys.add(key);
                values.add(value);
                bytes += key.bytes().length + (cell == null ? 0 : cell.value().length);
            }
        }
        markTold(reached);
        long heardMillis =
                reached == last ? clock.wallMillis() : entry(reached + 1).atMillis();
        return new ClientReply.ChangedKeys(id, reached, toldUntil(heardMillis), true, keys, values);
    }

    private long toldUntil(long heardMillis) {
        return Math.max(1, Math.min(heardMillis, heardAllMillis) - ChangePosition.LONGEST_WAY.toMillis());
    }
}
