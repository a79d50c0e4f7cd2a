package io.murmur.redis.monitor;

import io.murmur.redis.session.ClientSession;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.function.LongSupplier;

/**
 * Records denied commands and failed logins for {@code ACL LOG}. Repeats within a minute are merged into one entry.
 * Thread-safe.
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
     * @param reason {@code auth} or {@code command}
     * @param context {@code toplevel}, {@code multi} or {@code lua}
     * @param object the command name
     * @param client the {@code CLIENT LIST} line of the most recent client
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

    private final LongSupplier wallMillis;
    private final Deque<Denial> entries = new ArrayDeque<>();
    private long nextId;
    private long maxLength = 128;

    AclLog(LongSupplier wallMillis) {
        this.wallMillis = wallMillis;
    }

    /** Records a command that the user had no permission to run. */
    public void addCommand(String command, ClientSession session, boolean isFromScript) {
        String context = isFromScript ? "lua" : session.transaction().isOpen() ? "multi" : "toplevel";
        String user = session.user() == null ? "" : session.user().name();
        add("command", context, command, user, session);
    }

    /** Records a failed login. */
    public void addLogin(String command, String user, ClientSession session) {
        add("auth", "toplevel", command.toUpperCase(Locale.ROOT), user, session);
    }

    private void add(String reason, String context, String object, String user, ClientSession session) {
        if (session.loop().inEventLoop()) {
            add(reason, context, object, user, session.connection().info().text());
        } else {
            // Scripts run on other threads, but connection state may only be read on its event loop.
            session.loop().execute(() -> add(reason, context, object, user, session));
        }
    }

    synchronized void add(String reason, String context, String object, String user, String client) {
        String name = user.substring(0, Math.min(user.length(), MAX_USER_NAME_LENGTH));
        long now = wallMillis.getAsLong();
        Denial next = new Denial(nextId, 1, reason, context, object, name, now, now, client);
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
