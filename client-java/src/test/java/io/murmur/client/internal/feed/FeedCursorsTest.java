package io.murmur.client.internal.feed;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.protocol.ChangePosition;
import io.murmur.protocol.ClientReply;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;

class FeedCursorsTest {

    private final FeedCursors cursors = new FeedCursors();

    private static ChangePosition at(long journal, long number) {
        return new ChangePosition(journal, number, 1000, ClientReply.Keys.NO_SLOT, null, 0);
    }

    @Test
    void mergesCursorsOfOneJournalAtEarliestPosition() {
        cursors.assign(Map.of(0, at(1, 9)));
        cursors.assign(Map.of(0, at(1, 9), 1, at(1, 5), 2, at(1, 7)));
        assertThat(cursors.positions()).containsExactly(at(1, 5));
    }

    @Test
    void doesNotMergeIncomparablePositions() {
        Map<Integer, ChangePosition> shares = Map.of(
                0, at(1, 9), 1, at(2, 5), 2, new ChangePosition(1, 20, 1000, 64, null, 500), 3, ChangePosition.START);
        cursors.assign(shares);
        assertThat(cursors.processed()).isEqualTo(shares);
    }

    @Test
    void doesNotMergeCursorWithUnprocessedChanges() {
        cursors.assign(Map.of(0, at(1, 2)));
        FeedCursors.Cursor cursor = Objects.requireNonNull(cursors.next());
        cursor.expect(List.of(), at(1, 9));
        cursor.readUnread(keys -> List.of());
        cursors.assign(Map.of(0, at(1, 2), 1, at(1, 5)));
        assertThat(cursors.processed()).isEqualTo(Map.of(0, at(1, 2), 1, at(1, 5)));
    }
}
