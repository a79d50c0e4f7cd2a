package io.murmur.client.internal.cache;

import io.murmur.protocol.ClientRequest.CommitId;
import java.util.Deque;
import java.util.UUID;
import java.util.concurrent.ConcurrentLinkedDeque;

/**
 * Issues the ids of commits and scripts. It reuses their sessions, which limits the records that nodes keep.
 * Thread-safe.
 */
public final class CommitSessions {

    /** The last commit of each session that is not in use. */
    private final Deque<CommitId> idle = new ConcurrentLinkedDeque<>();

    /** Returns the next id of a session that is not in use. */
    public CommitId acquire() {
        CommitId last = idle.pollFirst();
        return last == null ? new CommitId(UUID.randomUUID(), 0) : after(last);
    }

    public static CommitId after(CommitId last) {
        return new CommitId(last.session(), last.sequence() + 1);
    }

    /**
     * Lets another caller use a session. Do not call it after a transient failure, because another client's commit may
     * block their shared completion record.
     */
    public void release(CommitId last) {
        idle.addFirst(last);
    }
}
