package io.murmur.client.internal.feed;

import io.murmur.model.Key;
import io.murmur.protocol.ChangePosition;
import io.murmur.protocol.feed.ConsumerGroupState;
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
 * Tracks one consumer's positions in a change feed. Usually one cursor covers all the consumer's shares of the key
 * space. Shares taken over from another member have a separate cursor until both cursors read the same journal. Not
 * thread-safe.
 */
final class FeedCursors {

    private final List<Cursor> all = new ArrayList<>();

    /** The feed position of a set of shares. */
    static final class Cursor {

        private final Set<Integer> shares = new HashSet<>();
        /** All changes up to this position have been processed. */
        private ChangePosition processed;
        /** All changes up to this position have been delivered. */
        private ChangePosition position;
        /** Changed keys whose values have yet to be read. */
        private List<Key> unread = List.of();
        /** The position that the cursor reaches once the unread keys have been read. */
        private ChangePosition afterUnread;

        private Cursor(int share, ChangePosition at) {
            shares.add(share);
            processed = at;
            position = at;
            afterUnread = at;
        }

        boolean isAssigned(Key key) {
            return shares.contains(ConsumerGroupState.shareOf(key));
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
            afterUnread = next;
        }

        /**
         * Passes the unread keys to a reader, and advances the position once none is left.
         *
         * @param reader reads keys and returns those that it has yet to read
         * @return whether more changes may follow immediately
         */
        boolean readUnread(UnaryOperator<List<Key>> reader) {
            boolean hadUnread = hasUnread();
            if (hadUnread) {
                unread = reader.apply(unread.stream().filter(this::isAssigned).toList());
            }
            if (unread.isEmpty()) {
                position = afterUnread;
            }
            return hadUnread || position.isScanning();
        }

        private boolean isIdle() {
            return unread.isEmpty() && processed.equals(position);
        }

        /** Merges another cursor into this one if they can share a position, and returns whether it did. */
        private boolean tryMerge(Cursor other) {
            ChangePosition both = isIdle() && other.isIdle() ? position.earlier(other.position) : null;
            if (both != null) {
                processed = both;
                position = both;
                shares.addAll(other.shares);
            }
            return both != null;
        }
    }

    /**
     * Replaces this consumer's shares (slot ranges), starting new shares at the given positions. Returns whether the
     * assignment changed.
     */
    boolean assign(Map<Integer, ChangePosition> shares) {
        Set<Integer> before = processed().keySet();
        all.forEach(cursor -> cursor.shares.retainAll(shares.keySet()));
        List<Cursor> cursors = new ArrayList<>(all);
        shares.forEach((share, position) -> {
            if (!before.contains(share)) {
                cursors.add(new Cursor(share, position));
            }
        });
        all.clear();
        for (Cursor cursor : cursors) {
            if (!cursor.shares.isEmpty() && all.stream().noneMatch(existing -> existing.tryMerge(cursor))) {
                all.add(cursor);
            }
        }
        return !before.equals(shares.keySet());
    }

    /** Returns the next cursor in round-robin order, or null if no share is assigned. */
    @Nullable
    Cursor next() {
        Collections.rotate(all, 1);
        return all.isEmpty() ? null : all.get(0);
    }

    /** Returns the position up to which each share has been processed. */
    Map<Integer, ChangePosition> processed() {
        Map<Integer, ChangePosition> positions = new HashMap<>();
        all.forEach(cursor -> cursor.shares.forEach(share -> positions.put(share, cursor.processed)));
        return positions;
    }

    /** Returns the position up to which each cursor has delivered changes. */
    List<ChangePosition> positions() {
        return all.stream().map(cursor -> cursor.position).toList();
    }

    boolean isAssigned(Key key) {
        return all.stream().anyMatch(cursor -> cursor.isAssigned(key));
    }

    /** Marks all delivered changes as processed. */
    void markProcessed() {
        all.forEach(cursor -> cursor.processed = cursor.position);
    }

    /** Moves each cursor back to its last processed position. */
    void rewind() {
        for (Cursor cursor : all) {
            cursor.position = cursor.processed;
            cursor.unread = List.of();
        }
    }
}
