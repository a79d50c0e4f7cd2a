package io.murmur.quorum.read;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.cluster.message.SyncReply.Head;
import io.murmur.cluster.message.SyncReply.HeadsReply;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.RangeTombstone;
import io.murmur.model.Version;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;

class MergedKeyListingTest {

    private static final NodeId WRITER = new NodeId(1, 1);
    private static final long NOW = 1_000;
    private static final Key MARK = RangeTombstone.key("sessions", 0, 9);

    /** Returns a key in a fixed slot, so that keys sort alphabetically. */
    private static Key key(String name) {
        return Key.of("sessions", "{tag}" + name);
    }

    private static Head live(String name, long version) {
        return new Head(key(name), new Version(version, WRITER), Cell.NEVER, false);
    }

    private static Head until(String name, long version, long millis) {
        return new Head(key(name), new Version(version, WRITER), millis, false);
    }

    private static HeadsReply lastPage(Head... heads) {
        return new HeadsReply(1, 1, null, List.of(heads), false);
    }

    private static HeadsReply partialPage(Head... heads) {
        return new HeadsReply(1, 1, null, List.of(heads), true);
    }

    private static KeysOutcome.ListedKeys merge(HeadsReply... pages) {
        return MergedKeyListing.of(Arrays.asList(pages)).live(NOW);
    }

    @Test
    void listsKeyHeldByOneReplica() {
        assertThat(merge(lastPage(live("a", 1)), lastPage(live("b", 1))).live()).containsExactly(key("a"), key("b"));
    }

    @Test
    void highestVersionDecidesExistence() {
        KeysOutcome.ListedKeys page = merge(
                lastPage(live("a", 1), until("b", 2, 0), live("c", 3)),
                lastPage(until("a", 2, 0), live("b", 1), live("c", 2)));

        assertThat(page.live()).containsExactly(key("c"));
    }

    @Test
    void clearOnOneReplicaHidesKeysOfOthers() {
        HeadsReply cleared = new HeadsReply(1, 1, new Version(5, WRITER), List.of(live("c", 6)), false);

        KeysOutcome.ListedKeys page = merge(cleared, lastPage(live("a", 1), live("b", 5), live("d", 7)));

        assertThat(page.live()).containsExactly(key("c"), key("d"));
    }

    @Test
    void tombstoneWinsVersionTie() {
        assertThat(merge(lastPage(live("a", 1)), lastPage(until("a", 1, 0))).live())
                .isEmpty();
        assertThat(merge(lastPage(until("a", 1, 0)), lastPage(live("a", 1))).live())
                .isEmpty();
    }

    @Test
    void omitsExpiredKeys() {
        assertThat(merge(lastPage(until("a", 1, NOW), until("b", 1, NOW + 1))).live())
                .containsExactly(key("b"));
    }

    @Test
    void stopsAtEarliestEndOfPartialPage() {
        KeysOutcome.ListedKeys page = merge(
                partialPage(live("a", 1), live("b", 1)),
                partialPage(live("a", 1), live("d", 1)),
                lastPage(live("b", 2), live("c", 1)));

        assertThat(page.live()).containsExactly(key("a"), key("b"));
        assertThat(page.last()).isEqualTo(key("b"));
    }

    @Test
    void completePagesEndListing() {
        assertThat(merge(lastPage(), lastPage(live("a", 1))).last()).isNull();
    }

    @Test
    void changedKeysIncludeDeletedAndExpired() {
        MergedKeyListing merged =
                MergedKeyListing.of(List.of(lastPage(live("a", 1), until("b", 2, 0)), lastPage(until("c", 1, NOW))));

        assertThat(merged.changed(MARK, 0).live()).containsExactly(key("a"), key("b"), key("c"));
    }

    @Test
    void changedKeysReportClearButNotEviction() {
        Version cleared = new Version(NOW << 16, WRITER);
        HeadsReply after = new HeadsReply(1, 1, cleared, List.of(), false);
        HeadsReply evicted = new HeadsReply(1, 1, new Version(NOW << 16, NodeId.GREATEST), List.of(), false);

        assertThat(MergedKeyListing.of(List.of(after)).changed(MARK, NOW).live())
                .containsExactly(MARK);
        assertThat(MergedKeyListing.of(List.of(after)).changed(MARK, NOW + 1).live())
                .isEmpty();
        assertThat(MergedKeyListing.of(List.of(evicted)).changed(MARK, NOW).live())
                .isEmpty();
    }
}
