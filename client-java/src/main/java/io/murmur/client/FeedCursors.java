package io.murmur.client;

import io.murmur.model.Key;
import io.murmur.protocol.ChangePosition;
import io.murmur.protocol.feed.FollowerGroup;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Places of one follower in the changes to a cache. Mostly one cursor has all its shares of the keys. Shares that come from another member have a cursor of their own, until both read the same
 * journal. Not for use by several threads.
 */
final class FeedCursors {

    private final List<Cursor> all = new ArrayList<>();

    /** Place in the changes of some shares. */
    static final class Cursor {

        private final Set<Integer> shares = new HashSet<>();
        /** So far all has been dealt with. */
        private ChangePosition settled;
        /** So far all has been told. */
        private ChangePosition position;
        /** Keys that have changed since, and are still to be read. */
        private List<Key> unread = List.of();
        /** Position once they have been. */
        private ChangePosition behindUnread;

        private Cursor(int share, ChangePosition at) {
            shares.add(share);
            settled = at;
            position = at;
            behindUnread = at;
        }

        boolean holds(Key key) {
            return shares.contains(FollowerGroup.shareOf(key));
        }

        Set<Integer> shares() {
            return Set.copyOf(shares);
        }

        boolean hasUnread() {
            return !unread.isEmpty();
        }

        ChangePosition position() {
            return position;
        }

        /** Records the next changed keys, and the position that this cursor reaches once they have been read. */
        void expect(List<Key> keys, ChangePosition next) {
            unread = keys;
            behindUnread = next;
        }

        /**
         * Passes the unread keys to a reader, and advances the position once none is left.
         *
         * @param reader reads keys and returns those that it has yet to read
         * @return whether more changes may follow immediately
         */
        boolean readUnread(UnaryOperator<List<Key>> reader) {
            boolean wereAny = hasUnread();
            if (wereAny) {
                unread = reader.apply(unread.stream().filter(this::holds).toList());
            }
            if (unread.isEmpty()) {
                position = behindUnread;
            }
            return wereAny || position.isLookingThrough();
        }

        private boolean isAtRest() {
            return unread.isEmpty() && settled.equals(position);
        }

        /** Takes over another cursor's shares, if one position will do for both. */
        private boolean absorbs(Cursor other) {
            ChangePosition both = isAtRest() && other.isAtRest() ? position.earlier(other.position) : null;
            if (both != null) {
                settled = both;
                position = both;
                shares.addAll(other.shares);
            }
            return both != null;
        }
    }

    /** Follows these shares from now on, new ones from the positions given. Returns whether they are others than before. */
    boolean adopt(Map<Integer, ChangePosition> shares) {
        Set<Integer> before = settled().keySet();
        all.forEach(cursor -> cursor.shares.retainAll(shares.keySet()));
        List<Cursor> cursors = new ArrayList<>(all);
        shares.forEach((share, position) -> {
            if (!before.contains(share)) {
                cursors.add(new Cursor(share, position));
            }
        });
        all.clear();
        for (Cursor cursor : cursors) {
            if (!cursor.shares.isEmpty() && all.stream().noneMatch(former -> former.absorbs(cursor))) {
                all.add(cursor);
            }
        }
        return !before.equals(shares.keySet());
    }

    /** Returns the cursor whose turn it is; null without any share. */
    @Nullable
    Cursor next() {
        Collections.rotate(all, 1);
        return all.isEmpty() ? null : all.get(0);
    }

    /** Returns how far the changes of each share have been dealt with. */
    Map<Integer, ChangePosition> settled() {
        Map<Integer, ChangePosition> positions = new HashMap<>();
        all.forEach(cursor -> cursor.shares.forEach(share -> positions.put(share, cursor.settled)));
        return positions;
    }

    /** Returns how far each cursor has told. */
    List<ChangePosition> positions() {
        return all.stream().map(cursor -> cursor.position).toList();
    }

    boolean holds(Key key) {
        return all.stream().anyMatch(cursor -> cursor.holds(key));
    }

    /** Takes note that all that was told has been dealt with. */
    void settle() {
        all.forEach(cursor -> cursor.settled = cursor.position);
    }

    /** Goes back to what has been dealt with. */
    void rewind() {
        for (Cursor cursor : all) {
            cursor.position = cursor.settled;
            cursor.unread = List.of();
        }
    }
}
