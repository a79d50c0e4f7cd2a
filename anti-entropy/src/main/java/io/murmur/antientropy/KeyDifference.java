package io.murmur.antientropy;

import io.murmur.cluster.message.SyncReply.KeyDigest;
import io.murmur.model.Digest;
import io.murmur.model.Key;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/**
 * The keys on which two replicas disagree within a key range.
 *
 * <p>Digests cannot order two different cells with the same version, which can occur if a node's clock moved backwards
 * across a restart. Such a key is both pulled and pushed, and the merge picks the winner.
 *
 * @param toPull sorted keys whose local cell is missing or older
 * @param toPush sorted keys whose remote cell is missing or older; only repairs push them, catch-ups do not
 * @param localOnly sorted keys that exist only on the local replica
 */
record KeyDifference(List<Key> toPull, List<Key> toPush, List<Key> localOnly) {

    /**
     * Compares the remote and local digests of a key range.
     *
     * @param theirs the remote digests, in key order
     * @param ours the local digests of the same key range
     */
    static KeyDifference of(List<KeyDigest> theirs, SortedMap<Key, Digest> ours) {
        List<Key> toPull = new ArrayList<>();
        List<Key> toPush = new ArrayList<>();
        Set<Key> localOnly = new LinkedHashSet<>(ours.keySet());
        for (KeyDigest their : theirs) {
            Key key = their.key();
            Digest local = ours.get(key);
            localOnly.remove(key);
            if (mayBeOlder(local, their.digest())) {
                toPull.add(key);
            }
            if (local != null && mayBeOlder(their.digest(), local)) {
                toPush.add(key);
            }
        }
        toPush.addAll(localOnly);
        toPush.sort(null);
        return new KeyDifference(List.copyOf(toPull), List.copyOf(toPush), List.copyOf(localOnly));
    }

    private static boolean mayBeOlder(@Nullable Digest digest, Digest other) {
        return digest == null || (!digest.equals(other) && digest.version().compareTo(other.version()) <= 0);
    }
}
