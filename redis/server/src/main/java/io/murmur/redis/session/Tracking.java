package io.murmur.redis.session;

import io.murmur.model.Cell;
import io.murmur.model.Clock;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Choice of a connection, made by CLIENT TRACKING, of which keys it wants to hear when they change; and what it has found in them. On the connection's loop. */
public final class Tracking {

    /** Which of the keys that it reads are tracked. */
    public enum Choice {
        ALL,
        /** Those of a command after CLIENT CACHING YES. */
        OPT_IN,
        /** All but those of a command after CLIENT CACHING NO. */
        OPT_OUT
    }

    /**
     * What it has asked for.
     *
     * @param target the connection that is told in its place; 0 for itself
     * @param prefixes it hears of all keys that begin so, whether it has read them or not; null for those that it has read
     * @param isWithoutOwn whether it does not want to hear of what it has written itself
     */
    public record Terms(long target, @Nullable Set<String> prefixes, Choice choice, boolean isWithoutOwn) {}

    /** The node-wide table of tracked keys, in which a tracking connection is registered. */
    public interface Table {

        /** Unregisters a connection. */
        void stop(ClientSession session);

        /** Schedules an invalidation for the time, in milliseconds since the Unix epoch, at which a value expires. */
        void expires(Key key, long atMillis);
    }

    private static final Version NOTHING = new Version(0, new NodeId(0, 0));

    /** Later than all others, since timestamps are compared unsigned. */
    private static final Version NOT_ANSWERED = new Version(-1, NodeId.GREATEST);

    /** Of more keys it is told at each change, whether it has found that or not. */
    private static final int MOST_FOUND = 128;

    private final Set<String> caches = new HashSet<>();

    /** The oldest version that it has read of a key since it was told of it. */
    private final Map<Key, Version> found = new LinkedHashMap<>();

    /** Keys of which a notice waits for an answer. */
    private final Set<Key> putOff = new HashSet<>();

    private @Nullable Terms terms;
    private @Nullable Table keys;
    private boolean isCachingSaid;
    private boolean isTargetLost;

    /** Returns what it has asked for; null when it wants to hear nothing. */
    public @Nullable Terms terms() {
        return terms;
    }

    /** @param tells who tells this connection from now on */
    public void start(Terms asked, Table tells) {
        terms = asked;
        keys = tells;
        isCachingSaid = false;
        isTargetLost = false;
    }

    /** Wants to hear nothing more. */
    void stop(ClientSession session) {
        if (keys != null) {
            keys.stop(session);
            keys = null;
            terms = null;
            caches.clear();
            found.clear();
        }
    }

    /** Returns Redis' letters for it: none when it wants to hear nothing. */
    String flags() {
        return terms == null ? "" : "t" + (isTargetLost ? "R" : "") + (terms.prefixes() == null ? "" : "B");
    }

    /** Returns the connection that is told in its place: 0 when it is told itself, -1 when it wants to hear nothing. */
    public long target() {
        return terms == null ? -1 : terms.target();
    }

    /** Takes it that CLIENT CACHING was said: it is for the next command, or for the next transaction. */
    public void cachingSaid() {
        isCachingSaid = true;
    }

    /** Returns whether CLIENT CACHING was said for the next command. */
    public boolean isCachingSaid() {
        return isCachingSaid;
    }

    /** Returns whether the connection that was to be told in its place has gone. */
    public boolean isTargetLost() {
        return isTargetLost;
    }

    public void targetIsLost() {
        isTargetLost = true;
    }

    /** Returns whether keys that a command reads are to be remembered; asked once for each command that runs. */
    public boolean takesKeysOf(Command command) {
        Terms asked = terms;
        if (asked == null
                || command.name().startsWith("client|")
                || command.name().equals("multi")) {
            return false;
        }
        boolean wasSaid = isCachingSaid;
        isCachingSaid = false;
        return asked.prefixes() == null && wasSaid == (asked.choice() == Choice.OPT_IN);
    }

    /**
     * It is about to read a key.
     *
     * @param isFirst whether it has not done so since it was last told of that key, and what it finds will be known
     */
    public void asksFor(Key key, boolean isFirst) {
        if (!isFirst) {
            // Of several answers any may be the oldest.
            found.remove(key);
            return;
        }
        found.put(key, NOT_ANSWERED);
        if (found.size() > MOST_FOUND) {
            found.remove(found.keySet().iterator().next());
        }
    }

    /**
     * It has read a key.
     *
     * @param version on which the answer rests; null for none
     */
    public void found(Key key, @Nullable Version version, Cell.@Nullable Live cell) {
        if (keys != null) {
            Version now = version == null ? NOTHING : version;
            found.computeIfPresent(key, (ignored, oldest) -> oldest.isAfter(now) ? now : oldest);
            expires(key, cell);
        }
    }

    /** It has read or written a value, which may expire. */
    public void expires(Key key, Cell.@Nullable Live cell) {
        if (keys != null && cell != null && cell.expiresAtMillis() != Cell.NEVER) {
            keys.expires(key, cell.expiresAtMillis());
        }
    }

    /**
     * It has written a key.
     *
     * @param timeToLiveMillis 0 or less for none of its own
     */
    public void wrote(Key key, long timeToLiveMillis, Clock clock) {
        if (keys != null && timeToLiveMillis > 0) {
            keys.expires(key, clock.wallMillis() + timeToLiveMillis);
        }
    }

    /** Returns whether all that it has read of a key lately was of this version or a later one. */
    public boolean hasFound(Key key, Version version) {
        Version oldest = found.get(key);
        return oldest != null && !oldest.equals(NOT_ANSWERED) && oldest.compareTo(version) >= 0;
    }

    /** Returns whether a notice is to wait for the answer to a read of its key, until {@link #takesUp}. One does at most, so that those of a hot key do not pile up. */
    public boolean putsOff(Key key) {
        return NOT_ANSWERED.equals(found.get(key)) && putOff.add(key);
    }

    /** The notice that was put off waits no more. */
    public void takesUp(Key key) {
        putOff.remove(key);
    }

    /** It is told of a key, and keeps nothing of it any more. */
    public void forget(Key key) {
        found.remove(key);
    }

    /** It may keep values of this cache from now on. */
    public void mayKeepFrom(String cache) {
        caches.add(cache);
    }

    /** Returns whether it may keep values of a cache. */
    public boolean keepsFrom(String cache) {
        return caches.contains(cache);
    }
}
