package io.murmur.quorum.read;

import io.murmur.cluster.message.SyncReply.Head;
import io.murmur.cluster.message.SyncReply.HeadsAre;
import io.murmur.model.ClearMark;
import io.murmur.model.Key;
import io.murmur.model.ReservedKey;
import io.murmur.model.Version;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Merged listing of what several owners hold of the same keys: of each key the greatest version says whether it is there. Pure.
 *
 * <p>Owners' pages end at different keys. What is behind the end of one that has more is left to the next page: nothing is said of a key
 * that not all of these owners have been asked for.
 *
 * @param heads in key order
 * @param cleared up to which version the cache has been cleared, or its values evicted; null when it never was
 * @param end so far all of them have looked; null when there is nothing behind
 */
record MergedHeads(
        Collection<Head> heads,
        @Nullable Version cleared,
        @Nullable Key end) {

    /** @param pages of owners that are enough, at least one, all behind the same key */
    static MergedHeads of(Collection<HeadsAre> pages) {
        @Nullable Key end = null;
        for (HeadsAre page : pages) {
            if (page.more()) {
                Key last = page.heads().get(page.heads().size() - 1).key();
                end = end == null || last.compareTo(end) < 0 ? last : end;
            }
        }
        TreeMap<Key, Head> greatest = new TreeMap<>();
        for (HeadsAre page : pages) {
            for (Head head : page.heads()) {
                if ((end == null || head.key().compareTo(end) <= 0) && !ReservedKey.is(head.key())) {
                    greatest.merge(head.key(), head, MergedHeads::greater);
                }
            }
        }
        return new MergedHeads(greatest.values(), cleared(pages), end);
    }

    /** What one of them knows to have been cleared, another may hold still. */
    private static @Nullable Version cleared(Collection<HeadsAre> pages) {
        return pages.stream()
                .map(HeadsAre::cleared)
                .filter(Objects::nonNull)
                .max(Comparator.naturalOrder())
                .orElse(null);
    }

    /** As {@link io.murmur.model.Cell#merge}: of two of one version a tombstone. */
    private static Head greater(Head a, Head b) {
        int byVersion = a.version().compareTo(b.version());
        return byVersion > 0 || (byVersion == 0 && a.liveUntilMillis() <= b.liveUntilMillis()) ? a : b;
    }

    /** Returns the keys whose newest cell is a transaction's lock. */
    List<Key> locked() {
        return heads.stream().filter(Head::isLocked).map(Head::key).toList();
    }

    /** Returns the keys that hold a value or a lock at this moment. */
    KeysOutcome.Page live(long wallMillis) {
        List<Key> live = heads.stream()
                .filter(head -> cleared == null || head.version().isAfter(cleared))
                .filter(head -> wallMillis < head.liveUntilMillis())
                .map(Head::key)
                .toList();
        return new KeysOutcome.Page(live, end);
    }

    /**
     * Returns all keys, of pages with what has changed since a moment, and before them the mark's if the cache has been cleared since then.
     *
     * @param mark of these slots
     */
    KeysOutcome.Page changed(Key mark, long sinceMillis) {
        List<Key> changed = new ArrayList<>();
        if (cleared != null && cleared.wallMillis() >= sinceMillis && !ClearMark.isEviction(mark, cleared)) {
            changed.add(mark);
        }
        heads.forEach(head -> changed.add(head.key()));
        return new KeysOutcome.Page(changed, end);
    }
}
