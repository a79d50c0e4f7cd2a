package io.murmur.security.audit;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.function.LongSupplier;

/**
 * Keeps the latest denials and failed logins of the {@link AuditLog} for {@code ACL LOG}. Repeats within a minute are
 * merged into one entry. Thread-safe.
 */
public final class AclLog {

    /** A denial that repeats within this interval increments the existing entry. */
    private static final long MERGE_WINDOW_MILLIS = 60_000;

    /** Maximum logged length of a user name, which may come from an unauthenticated client. */
    private static final int MAX_USER_NAME_LENGTH = 128;

    /**
     * One denial, or several merged denials.
     *
     * @param id unique since the node started
     * @param reason {@code auth}, {@code command}, {@code key} or {@code channel}
     * @param context {@code toplevel}, {@code multi} or {@code lua}
     * @param object the name of the command, key or channel
     * @param client the {@code CLIENT LIST} line of the most recent client, or its address and protocol
     */
    public record Denial(
            long id,
            long count,
            String reason,
            String context,
            String object,
            String user,
            long createdMillis,
            long updatedMillis,
            String client) {

        private boolean canMergeWith(Denial other) {
            return reason.equals(other.reason)
                    && context.equals(other.context)
                    && object.equals(other.object)
                    && user.equals(other.user)
                    && other.updatedMillis - updatedMillis < MERGE_WINDOW_MILLIS;
        }

        private Denial merge(Denial next) {
            return new Denial(
                    id, count + 1, reason, context, object, user, createdMillis, next.updatedMillis, next.client);
        }
    }

    /** Describes a new denial. See {@link Denial} for the components. */
    public record Details(String reason, String context, String object, String user, String client) {}

    private final LongSupplier wallMillis;
    private final Deque<Denial> entries = new ArrayDeque<>();
    private long nextId;
    private long maxLength = 128;

    AclLog(LongSupplier wallMillis) {
        this.wallMillis = wallMillis;
    }

    /** Adds a denial, or merges it into a recent entry. */
    synchronized void add(Details details) {
        String name = details.user().substring(0, Math.min(details.user().length(), MAX_USER_NAME_LENGTH));
        long now = wallMillis.getAsLong();
        Denial next = new Denial(
                nextId, 1, details.reason(), details.context(), details.object(), name, now, now, details.client());
        for (Iterator<Denial> iterator = entries.iterator(); iterator.hasNext(); ) {
            Denial previous = iterator.next();
            if (previous.canMergeWith(next)) {
                iterator.remove();
                entries.addFirst(previous.merge(next));
                return;
            }
        }
        nextId++;
        entries.addFirst(next);
        trim();
    }

    private void trim() {
        while (entries.size() > maxLength) {
            entries.removeLast();
        }
    }

    /** Returns the latest entries, the newest first. */
    public synchronized List<Denial> latest(long limit) {
        return entries.stream().limit(limit).toList();
    }

    public synchronized void clear() {
        entries.clear();
    }

    public synchronized long maxLength() {
        return maxLength;
    }

    /** Sets the maximum number of entries, and drops the oldest entries beyond it. */
    public synchronized void maxLength(long limit) {
        maxLength = limit;
        trim();
    }
}
