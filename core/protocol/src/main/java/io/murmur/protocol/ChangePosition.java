package io.murmur.protocol;

import io.murmur.model.ClearMark;
import io.murmur.model.Key;
import io.murmur.model.Level;
import io.murmur.model.Marker;
import io.murmur.model.Slots;
import io.murmur.protocol.ClientReply.ChangedKeys;
import io.murmur.protocol.ClientReply.Keys;
import java.time.Duration;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Position of a follower in the changes to a cache: what it has been told, how it asks for more, and how it goes on after an answer. It fits in a text, and goes on at any node.
 *
 * <p>A follower reads a node's journal of changed keys ({@link ClientRequest.GetChanges}). When that journal is lost, with its node or because the node may have missed something, it
 * looks through the cache for what has changed since ({@link ClientRequest.GetKeys}), and then goes on with the journal of another node that had begun before. So it is told
 * of some keys again, and misses none. Each key is then read at QUORUM, unless the node has done that already: no read finds less than the one before it.
 *
 * <p>Of keys that were deleted the cluster knows for some hours. Who comes back later is told to begin anew: to forget all, since every key that holds a value follows. So is who
 * follows a cache that is cleared, since nobody knows which keys it had. A {@link ClearMark}'s key among those that have changed says which of the two it is.
 *
 * @param journal which one it reads; 0 for none yet
 * @param number so far it has read there
 * @param toldUntilMillis it has missed nothing that was written before, once it has looked through the cache, if it does that; in milliseconds since the Unix epoch. 0 when it knows nothing,
 *     {@link #FROM_NOW} when it wants to know nothing older, {@link #LOST_BY_CLEAR} when a clear has taken its position
 * @param slot where it goes on looking through the cache; {@link Keys#NO_SLOT} when it does not
 * @param after behind which key it goes on there; null for all
 * @param sinceMillis what has changed since then it looks for; 0 for all that is there
 */
public record ChangePosition(
        long journal,
        long number,
        long toldUntilMillis,
        int slot,
        @Nullable Key after,
        long sinceMillis) {

    /** A write may reach its owners so long after it was made, as when the node that had it was away. */
    public static final Duration LONGEST_WAY = Duration.ofMinutes(10);

    private static final long FROM_NOW = -1;
    private static final long LOST_BY_CLEAR = -2;

    /** Of a follower that is told of what changes from now on. */
    public static final ChangePosition NOW = reading(0, 0, FROM_NOW);

    /** Of a follower that is told of all keys that hold a value first. */
    public static final ChangePosition START = reading(0, 0, 0);

    /** As {@link #START}, of a follower whose position was kept in a cache that has been cleared. */
    public static final ChangePosition AFTER_CLEAR = reading(0, 0, LOST_BY_CLEAR);

    private static final String NO_KEY = "-";
    private static final Pattern TEXT =
            Pattern.compile("-?\\d{1,19}\\.\\d{1,18}\\.(-[12]|\\d{1,15})\\.(-1|\\d{1,5})\\.\\d{1,15}\\..+");

    private static ChangePosition reading(long journal, long number, long toldUntilMillis) {
        return new ChangePosition(journal, number, toldUntilMillis, Keys.NO_SLOT, null, 0);
    }

    /** Reason why a follower starts over. */
    public enum Restart {
        NEW,
        CLEARED,
        FELL_BEHIND
    }

    /**
     * What an answer tells a follower.
     *
     * @param restart why it is to forget all that it was told before; null when it goes on
     * @param keys that have changed, each perhaps more than once, to be read at QUORUM
     * @param values of those that have been read so; to be told before any later read of their keys, or not at all
     * @param next its position once it has dealt with them
     */
    public record Step(
            @Nullable Restart restart, List<Key> keys, Map<Key, ClientReply.Value> values, ChangePosition next) {

        Step(@Nullable Restart restart, List<Key> keys, ChangePosition next) {
            this(restart, keys, Map.of(), next);
        }

        /** Returns whether the follower starts over. */
        public boolean isAnew() {
            return restart != null;
        }

        /** Returns the keys that applications know, each once. */
        public List<Key> keysOfEntries() {
            return keys.stream()
                    .filter(key -> !Marker.isBeside(key.bytes()))
                    .distinct()
                    .toList();
        }
    }

    /**
     * Returns what is to be asked next.
     *
     * @param shares as {@link ClientRequest.GetChanges} has them; keys of others may be told all the same
     */
    public ClientRequest request(long id, long epoch, long deadlineNanos, String cache, int most, int shares) {
        return isLookingThrough()
                ? new ClientRequest.GetKeys(
                        id, epoch, deadlineNanos, cache, slot, after, most, Level.QUORUM, sinceMillis)
                : new ClientRequest.GetChanges(id, epoch, deadlineNanos, cache, journal, number, most, shares, false);
    }

    /** Returns whether it has to look through the cache, and more will follow at once. */
    public boolean isLookingThrough() {
        return slot != Keys.NO_SLOT;
    }

    /** Returns until when the follower was told of all that has reached its owners, in milliseconds since the Unix epoch; 0 while it has not been told of all entries. */
    public long heardUntilMillis() {
        long certain = isLookingThrough() ? sinceMillis : toldUntilMillis;
        return certain <= 0 ? 0 : certain + LONGEST_WAY.toMillis();
    }

    /** Returns that of two positions from which a follower misses nothing that it would be told from the other; null when neither is known to be so. */
    public @Nullable ChangePosition earlier(ChangePosition other) {
        if (equals(other)) {
            return this;
        }
        if (journal == 0 || journal != other.journal || isLookingThrough() || other.isLookingThrough()) {
            return null;
        }
        return number <= other.number ? this : other;
    }

    /** Takes the answer to the request. */
    public Step take(ClientReply.Result answer) {
        if (answer instanceof ChangedKeys changed) {
            return take(changed);
        }
        if (answer instanceof Keys keys) {
            return take(keys);
        }
        throw new IllegalArgumentException("no answer to a follower: " + answer);
    }

    private Step take(ChangedKeys changed) {
        if (changed.journal() == 0) {
            return new Step(null, List.of(), this);
        }
        ChangePosition there = reading(changed.journal(), changed.number(), changed.toldUntilMillis());
        if (changed.isWhole()) {
            return isCleared(changed.keys())
                    ? anew(Restart.CLEARED, there)
                    : new Step(null, changed.keys(), values(changed), there);
        }
        if (toldUntilMillis == FROM_NOW) {
            return new Step(null, List.of(), there);
        }
        if (toldUntilMillis == LOST_BY_CLEAR) {
            return anew(Restart.CLEARED, there);
        }
        return toldUntilMillis == 0
                ? anew(Restart.NEW, there)
                : new Step(null, List.of(), there.lookingThrough(toldUntilMillis));
    }

    private static Map<Key, ClientReply.Value> values(ChangedKeys changed) {
        Map<Key, ClientReply.Value> values = new HashMap<>();
        for (int place = 0; place < changed.keys().size(); place++) {
            Key key = changed.keys().get(place);
            changed.values().get(place).ifPresent(value -> values.put(key, value));
        }
        return values;
    }

    private Step take(Keys keys) {
        if (isCleared(keys.live())) {
            Key first = keys.live().get(0);
            boolean isForgotten = first.equals(ClearMark.ofForgottenDeletions(ClearMark.cacheOf(first.cache())));
            return anew(isForgotten ? Restart.FELL_BEHIND : Restart.CLEARED, this);
        }
        ChangePosition next = keys.nextSlot() == Keys.NO_SLOT
                ? reading(journal, number, toldUntilMillis)
                : new ChangePosition(journal, number, toldUntilMillis, keys.nextSlot(), keys.after(), sinceMillis);
        return new Step(null, keys.live(), next);
    }

    private static boolean isCleared(List<Key> keys) {
        return keys.stream().anyMatch(ClearMark::isKey);
    }

    private static Step anew(Restart why, ChangePosition there) {
        return new Step(why, List.of(), there.lookingThrough(0));
    }

    private ChangePosition lookingThrough(long changedSinceMillis) {
        return new ChangePosition(journal, number, toldUntilMillis, 0, null, changedSinceMillis);
    }

    /** Returns the position as text, for {@link #parse}. */
    @Override
    public String toString() {
        return journal + "." + number + "." + toldUntilMillis + "." + slot + "." + sinceMillis + "."
                + (after == null
                        ? NO_KEY
                        : after.cache() + ":"
                                + Base64.getUrlEncoder().withoutPadding().encodeToString(after.bytes()));
    }

    /**
     * Reads a position from text.
     *
     * @throws IllegalArgumentException when it is none
     */
    public static ChangePosition parse(String text) {
        String[] parts = text.split("\\.", 6);
        if (!TEXT.matcher(text).matches() || Integer.parseInt(parts[3]) >= Slots.COUNT) {
            throw new IllegalArgumentException("not a position in the changes to a cache: '" + text + "'");
        }
        int colon = parts[5].lastIndexOf(':');
        Key after = parts[5].equals(NO_KEY)
                ? null
                : new Key(
                        parts[5].substring(0, Math.max(0, colon)),
                        Base64.getUrlDecoder().decode(parts[5].substring(colon + 1)));
        return new ChangePosition(
                Long.parseLong(parts[0]),
                Long.parseLong(parts[1]),
                Long.parseLong(parts[2]),
                Integer.parseInt(parts[3]),
                after,
                Long.parseLong(parts[4]));
    }
}
