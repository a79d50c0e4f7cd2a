package io.murmur.redis.monitor;

import io.murmur.redis.session.ClientSession;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.function.LongSupplier;

/** Log of who was refused what: the same within a minute is one entry. From any thread. */
public final class AclLog {

    /** What is the same within such a time is counted, and not told again. */
    private static final long SAME_MILLIS = 60_000;

    /** A stranger says who he is. */
    private static final int MAX_NAME = 128;

    /**
     * One refusal, or some that are alike.
     *
     * @param id unique in this life of the node
     * @param reason {@code auth} or {@code command}
     * @param context {@code toplevel}, {@code multi} or {@code lua}
     * @param object the command
     * @param client the line of CLIENT LIST about who asked last
     */
    public record Entry(
            long id,
            long count,
            String reason,
            String context,
            String object,
            String user,
            long createdMillis,
            long updatedMillis,
            String client) {

        private boolean isLike(Entry other) {
            return reason.equals(other.reason)
                    && context.equals(other.context)
                    && object.equals(other.object)
                    && user.equals(other.user)
                    && other.updatedMillis - updatedMillis < SAME_MILLIS;
        }

        private Entry and(Entry next) {
            return new Entry(
                    id, count + 1, reason, context, object, user, createdMillis, next.updatedMillis, next.client);
        }
    }

    private final LongSupplier wallMillis;
    private final Deque<Entry> entries = new ArrayDeque<>();
    private long nextId;
    private long maxLength = 128;

    AclLog(LongSupplier wallMillis) {
        this.wallMillis = wallMillis;
    }

    /** Adds a command that a user had no right to run. */
    public void addCommand(String command, ClientSession session, boolean isOfScript) {
        String context = isOfScript ? "lua" : session.transaction().isOpen() ? "multi" : "toplevel";
        String user = session.user() == null ? "" : session.user().name();
        add("command", context, command, user, session);
    }

    /** Adds somebody who was not let in. */
    public void addLogin(String command, String user, ClientSession session) {
        add("auth", "toplevel", command.toUpperCase(Locale.ROOT), user, session);
    }

    private void add(String reason, String context, String object, String user, ClientSession session) {
        if (session.loop().inEventLoop()) {
            add(reason, context, object, user, session.line().seen().text());
        } else {
            // A script runs on other threads as well, and only the loop knows how the connection stands.
            session.loop().execute(() -> add(reason, context, object, user, session));
        }
    }

    synchronized void add(String reason, String context, String object, String user, String client) {
        String name = user.substring(0, Math.min(user.length(), MAX_NAME));
        long now = wallMillis.getAsLong();
        Entry next = new Entry(nextId, 1, reason, context, object, name, now, now, client);
        for (Iterator<Entry> each = entries.iterator(); each.hasNext(); ) {
            Entry former = each.next();
            if (former.isLike(next)) {
                each.remove();
                entries.addFirst(former.and(next));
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
    public synchronized List<Entry> latest(long most) {
        return entries.stream().limit(most).toList();
    }

    public synchronized void clear() {
        entries.clear();
    }

    public synchronized long maxLength() {
        return maxLength;
    }

    /** Keeps at most so many entries from now on. */
    public synchronized void maxLength(long most) {
        maxLength = most;
        trim();
    }
}
