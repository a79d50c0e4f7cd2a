package io.murmur.antientropy;

import io.murmur.model.Conflicts;
import io.murmur.model.Digest;
import io.murmur.model.Key;
import io.murmur.model.RangeTombstone;
import io.murmur.model.Version;
import io.murmur.peer.SyncReply.KeyDigest;
import io.murmur.spi.PurgeBoundaries;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;

/**
 * The keys on which two replicas disagree within a key range.
 *
 * <p>Digests cannot order two cells of format 7 for which Java clients chose the same version. Such a key is both pulled and
 * pushed, and the merge picks the winner.
 *
 * @param toPull sorted keys whose local cell is missing or older
 * @param toPush sorted keys whose remote cell is missing or older; only repairs push them, catch-ups do not
 * @param localOnly sorted keys that exist only on the local replica
 * @param disputed sorted keys that need a {@link ReplicaVote}, and are neither pulled nor pushed
 */
record KeyDifference(List<Key> toPull, List<Key> toPush, List<Key> localOnly, List<Key> disputed) {

    /** Compares the digests of range tombstones, to which no purge boundary applies. */
    static KeyDifference of(List<KeyDigest> theirs, SortedMap<Key, Digest> ours) {
        return of(theirs, PurgeBoundaries.NONE, ours, PurgeBoundaries.NONE);
    }

    /**
     * Compares the remote and local digests of a key range. A key is disputed if its cells conflict, or if it is missing
     * on a replica that would ignore the other's cell because of its purge boundary.
     *
     * @param theirs the remote digests, in key order
     * @param ours the local digests of the same key range
     */
    static KeyDifference of(
            List<KeyDigest> theirs, long theirBoundaryMillis, SortedMap<Key, Digest> ours, long ourBoundaryMillis) {
        List<Key> toPull = new ArrayList<>();
        List<Key> toPush = new ArrayList<>();
        List<Key> disputed = new ArrayList<>();
        Map<Key, Digest> localOnly = new LinkedHashMap<>(ours);
        for (KeyDigest their : theirs) {
            Key key = their.key();
            Digest local = localOnly.remove(key);
            if (local == null) {
                (isIgnored(key, their.digest().version(), ourBoundaryMillis) ? disputed : toPull).add(key);
            } else if (Conflicts.exists(local, their.digest())) {
                disputed.add(key);
            } else {
                if (mayBeOlder(local, their.digest())) {
                    toPull.add(key);
                }
                if (mayBeOlder(their.digest(), local)) {
                    toPush.add(key);
                }
            }
        }
        localOnly.forEach(
                (key, local) -> (isIgnored(key, local.version(), theirBoundaryMillis) ? disputed : toPush).add(key));
        toPush.sort(null);
        disputed.sort(null);
        return new KeyDifference(
                List.copyOf(toPull), List.copyOf(toPush), List.copyOf(localOnly.keySet()), List.copyOf(disputed));
    }

    /** Returns whether a replica that lacks a key ignores a write of this cell. */
    static boolean isIgnored(Key key, Version version, long purgeBoundaryMillis) {
        return version.wallMillis() < purgeBoundaryMillis && !RangeTombstone.isKey(key);
    }

    private static boolean mayBeOlder(Digest digest, Digest other) {
        return !digest.equals(other) && digest.version().compareTo(other.version()) <= 0;
    }
}
