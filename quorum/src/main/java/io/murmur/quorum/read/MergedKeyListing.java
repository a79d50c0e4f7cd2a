package io.murmur.quorum.read;

import io.murmur.cluster.message.SyncReply.Head;
import io.murmur.cluster.message.SyncReply.HeadsReply;
import io.murmur.model.Key;
import io.murmur.model.RangeTombstone;
import io.murmur.model.Version;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Merges the key listings of several replicas. The highest version of each key decides whether it exists.
 *
 * <p>The replicas' pages end at different keys. The merged page stops at the earliest end of a partial page, so it
 * contains only keys that all these replicas have scanned.
 *
 * @param heads the metadata of each key's newest cell, in key order
 * @param cleared the version up to which the cache was cleared or evicted, or null if it never was
 * @param end the last key that all replicas have scanned, or null if no more keys follow
 */
record MergedKeyListing(
        Collection<Head> heads,
        @Nullable Version cleared,
        @Nullable Key end) {

    /**
     * Merges the replicas' pages into one listing.
     *
     * @param pages one or more pages from a quorum of replicas, all starting after the same key
     */
    static MergedKeyListing of(Collection<HeadsReply> pages) {
        @Nullable Key end = null;
        for (HeadsReply page : pages) {
            if (page.more()) {
                Key last = page.heads().get(page.heads().size() - 1).key();
                end = end == null || last.compareTo(end) < 0 ? last : end;
            }
        }
        TreeMap<Key, Head> newest = new TreeMap<>();
        for (HeadsReply page : pages) {
            for (Head head : page.heads()) {
                if (end == null || head.key().compareTo(end) <= 0) {
                    newest.merge(head.key(), head, MergedKeyListing::newer);
                }
            }
        }
        return new MergedKeyListing(newest.values(), cleared(pages), end);
    }

    /** Returns the highest clear version, because some replicas may have missed a clear. */
    private static @Nullable Version cleared(Collection<HeadsReply> pages) {
        return pages.stream()
                .map(HeadsReply::cleared)
                .filter(Objects::nonNull)
                .max(Comparator.naturalOrder())
                .orElse(null);
    }

    /** Returns the newer entry. A tombstone wins a tie, as in {@link io.murmur.model.Cell#merge}. */
    private static Head newer(Head a, Head b) {
        int byVersion = a.version().compareTo(b.version());
        return byVersion > 0 || (byVersion == 0 && a.liveUntilMillis() <= b.liveUntilMillis()) ? a : b;
    }

    /** Returns the keys whose newest cell is a transaction's lock or has tags. */
    List<Key> keysToRead() {
        return heads.stream().filter(Head::needsRead).map(Head::key).toList();
    }

    /** Returns the keys that hold a value or a lock at this moment. */
    KeysOutcome.ListedKeys live(long wallMillis) {
        List<Key> live = heads.stream()
                .filter(head -> cleared == null || head.version().isAfter(cleared))
                .filter(head -> wallMillis < head.liveUntilMillis())
                .map(Head::key)
                .toList();
        return new KeysOutcome.ListedKeys(live, end);
    }

    /**
     * Returns the changed keys, preceded by {@code rangeTombstone} if the cache was cleared since {@code sinceMillis}.
     *
     * @param rangeTombstone the range tombstone key of the listed slots
     */
    KeysOutcome.ListedKeys changed(Key rangeTombstone, long sinceMillis) {
        List<Key> changed = new ArrayList<>();
        if (cleared != null
                && cleared.wallMillis() >= sinceMillis
                && !RangeTombstone.isEviction(rangeTombstone, cleared)) {
            changed.add(rangeTombstone);
        }
        heads.forEach(head -> changed.add(head.key()));
        return new KeysOutcome.ListedKeys(changed, end);
    }
}
