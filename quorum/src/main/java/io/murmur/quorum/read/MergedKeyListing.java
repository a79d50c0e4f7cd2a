package io.murmur.quorum.read;

import io.murmur.model.Key;
import io.murmur.model.RangeTombstone;
import io.murmur.model.SlotSet;
import io.murmur.model.Slots;
import io.murmur.model.Version;
import io.murmur.model.ring.Ring;
import io.murmur.peer.SyncReply.Head;
import io.murmur.peer.SyncReply.HeadsReply;
import io.murmur.protocol.ChangePosition;
import io.murmur.quorum.read.PartitionQuery.ShardReply;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Merges the key listings of several replicas. The highest version of each key decides whether it exists.
 *
 * <p>The replicas' pages end at different keys. The merged page stops at the earliest end of a partial page, so it
 * contains only keys that all these replicas have scanned.
 *
 * @param heads the metadata of each key's newest cell, in key order
 * @param cleared by partition, the version up to which the cache was cleared or evicted; absent if neither has happened
 * @param nextSlot the slot in which the listing continues
 * @param last the key in that slot after which the listing continues, or null to start at its first key
 */
record MergedKeyListing(
        Ring ring,
        List<Head> heads,
        Map<Integer, Version> cleared,
        int nextSlot,
        @Nullable Key last) {

    /** A page ends after this many bytes of keys. */
    private static final int MAX_KEY_BYTES = 2 << 20;

    /** A consumer that reads its journal receives a clear or a deletion at a majority level within this time. */
    private static final Duration MAX_CLEAR_TIME = Duration.ofMinutes(1);

    /**
     * Merges the replicas' pages into one listing.
     *
     * @param pages pages from a quorum of the replicas of each slot, all starting after the same key
     * @param limit the maximum number of keys
     */
    static MergedKeyListing of(Ring ring, SlotSet slots, List<ShardReply<HeadsReply>> pages, int limit) {
        TreeMap<Key, Head> newest = new TreeMap<>();
        Map<Integer, Version> cleared = new HashMap<>();
        int endSlot = slots.last() + 1;
        Key last = null;
        for (ShardReply<HeadsReply> part : pages) {
            HeadsReply page = part.reply();
            page.heads().forEach(head -> newest.merge(head.key(), head, MergedKeyListing::newer));
            addClears(part, cleared);
            if (page.more()) {
                Key end = page.heads().getLast().key();
                last = last == null || end.compareTo(last) < 0 ? end : last;
            } else if (page.covered() < part.partitions().size()) {
                endSlot = Math.min(endSlot, ring.firstSlot(part.partitions().get(page.covered())));
            }
        }
        List<Head> heads = new ArrayList<>();
        long bytes = 0;
        for (Head head : (last == null ? newest : newest.headMap(last, true)).values()) {
            Key key = head.key();
            if (key.slot() < endSlot && slots.contains(key.slot())) {
                if (heads.size() == limit || bytes >= MAX_KEY_BYTES) {
                    last = heads.getLast().key();
                    break;
                }
                heads.add(head);
                bytes += key.bytes().length;
            }
        }
        return last != null && last.slot() < endSlot
                ? new MergedKeyListing(ring, heads, cleared, last.slot(), last)
                : new MergedKeyListing(ring, heads, cleared, endSlot, null);
    }

    /** Keeps the highest clear version of each partition, because some replicas may have missed a clear. */
    private static void addClears(ShardReply<HeadsReply> part, Map<Integer, Version> cleared) {
        for (int i = 0; i < Math.min(part.reply().covered(), part.partitions().size()); i++) {
            Optional<Version> version = part.reply().cleared().get(i);
            if (version.isPresent()) {
                cleared.merge(part.partitions().get(i), version.get(), (a, b) -> a.isAfter(b) ? a : b);
            }
        }
    }

    /** Returns the newer entry. A tombstone wins a tie, as in {@link io.murmur.model.Cell#merge}. */
    private static Head newer(Head a, Head b) {
        int byVersion = a.version().compareTo(b.version());
        return byVersion > 0 || (byVersion == 0 && a.liveUntilMillis() <= b.liveUntilMillis()) ? a : b;
    }

    /** Returns the keys whose newest cell is a placeholder or has tags. */
    List<Key> keysToRead() {
        return heads.stream().filter(Head::needsRead).map(Head::key).toList();
    }

    /** Returns the keys that hold a value at this moment. */
    List<Key> live(long wallMillis) {
        return heads.stream()
                .filter(head -> wallMillis < head.liveUntilMillis() && !isCleared(head))
                .map(Head::key)
                .toList();
    }

    private boolean isCleared(Head head) {
        Version upTo = cleared.get(ring.partitionOf(head.key().slot()));
        return upTo != null && !head.version().isAfter(upTo);
    }

    /**
     * Returns the changed keys, or only a range tombstone's key if the cache was cleared since {@code sinceMillis}, or
     * if an eviction may have hidden a deletion or a clear that the consumer has not received.
     */
    List<Key> changed(String cache, long sinceMillis) {
        Key rangeTombstone = RangeTombstone.key(cache, 0, Slots.COUNT - 1);
        boolean isCleared = cleared.values().stream()
                .anyMatch(upTo -> upTo.wallMillis() >= sinceMillis && !RangeTombstone.isEviction(rangeTombstone, upTo));
        long receivedUntilMillis = sinceMillis
                + ChangePosition.MAX_WRITE_DELAY.minus(MAX_CLEAR_TIME).toMillis();
        if (!isCleared && cleared.values().stream().anyMatch(upTo -> upTo.wallMillis() >= receivedUntilMillis)) {
            return List.of(RangeTombstone.purgedTombstonesKey(cache));
        }
        return isCleared
                ? List.of(rangeTombstone)
                : heads.stream().map(Head::key).toList();
    }
}
