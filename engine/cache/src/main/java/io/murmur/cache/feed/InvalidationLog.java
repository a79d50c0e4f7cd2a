package io.murmur.cache.feed;

import io.murmur.cluster.message.TrackingMessage.Change;
import io.murmur.model.Key;
import io.murmur.model.Version;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Retains the latest changes that the replicas of one cache have reported. All near caches read the same log, so a slow
 * client uses no additional memory. Confined to the control thread.
 */
final class InvalidationLog {

    /** Maximum memory for retained changes. When it is reached, the older half is discarded. */
    static final int MAX_RETAINED_BYTES = 4 << 20;

    private static final int ENTRY_BYTES = 150;

    /** Approximate maximum size of the keys in one reply. */
    private static final int MAX_REPLY_BYTES = 256 << 10;

    private final List<Change> changes = new ArrayList<>();
    private final long firstId;

    /** Increases with each gap. Positions remain valid, so that the changes around a gap are still delivered. */
    private long id;

    private long discarded;
    private long retainedBytes;

    /** Creates an empty log with a random, positive id that is far from overflowing. */
    InvalidationLog(long id) {
        this.firstId = id;
        this.id = id;
    }

    void add(Change change) {
        changes.add(change);
        retainedBytes += bytesOf(change);
        if (retainedBytes > MAX_RETAINED_BYTES) {
            int count = 0;
            while (retainedBytes > MAX_RETAINED_BYTES / 2) {
                retainedBytes -= bytesOf(changes.get(count++));
            }
            changes.subList(0, count).clear();
            discarded += count;
        }
    }

    private static int bytesOf(Change change) {
        return ENTRY_BYTES + change.key().bytes().length;
    }

    /** Records that changes may have been missed. */
    void addGap() {
        id++;
    }

    private long end() {
        return discarded + changes.size();
    }

    /** Returns whether the client has received all changes and gaps. */
    boolean isAtEnd(ClientRequest.GetInvalidations request) {
        return request.log() == id && request.position() == end();
    }

    /** Returns the changes after the client's position; see {@link ClientReply.Invalidations} for the parameters. */
    ClientReply.Invalidations read(
            ClientRequest.GetInvalidations request, long nextPoll, long confirmedPoll, long wallMillis) {
        boolean canResume = request.log() >= firstId
                && request.log() <= id
                && request.position() >= discarded
                && request.position() <= end();
        // A new client may already have copies, so it also gets the latest changes.
        long position = canResume ? request.position() : Math.max(discarded, end() - ClientRequest.MAX_BATCH);
        Map<Key, Version> versions = new LinkedHashMap<>();
        int bytes = 0;
        while (position < end() && versions.size() < ClientRequest.MAX_BATCH && bytes < MAX_REPLY_BYTES) {
            Change change = changes.get((int) (position++ - discarded));
            versions.merge(change.key(), change.version(), (a, b) -> a.isAfter(b) ? a : b);
            bytes += change.key().bytes().length;
        }
        boolean isContiguous = canResume && request.log() == id;
        return new ClientReply.Invalidations(
                id, position, isContiguous, nextPoll, position == end() ? confirmedPoll : 0, wallMillis, versions);
    }
}
