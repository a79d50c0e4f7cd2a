package io.murmur.quorum.read;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.RangeTombstone;
import io.murmur.model.Slots;
import io.murmur.model.Version;
import io.murmur.model.ring.Ring;
import io.murmur.peer.SyncReply.Head;
import io.murmur.peer.SyncReply.HeadsReply;
import io.murmur.peer.SyncReply.Shard;
import io.murmur.protocol.ChangePosition;
import io.murmur.quorum.Layouts;
import io.murmur.quorum.read.PartitionQuery.ShardReply;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class MergedKeyListingTest {

    private static final NodeId WRITER = new NodeId(1, 1);
    private static final long NOW = 1_000;
    private static final Key MARK = RangeTombstone.key("sessions", 0, Slots.COUNT - 1);
    private static final Ring RING = Layouts.ring(3);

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
        return new HeadsReply(1, 1, Shard.ONLY, List.of(Optional.empty()), List.of(heads), false);
    }

    private static HeadsReply partialPage(Head... heads) {
        return new HeadsReply(1, 1, Shard.ONLY, List.of(Optional.empty()), List.of(heads), true);
    }

    private static HeadsReply clearedPage(Version cleared, Head... heads) {
        return new HeadsReply(1, 1, Shard.ONLY, List.of(Optional.of(cleared)), List.of(heads), false);
    }

    private static MergedKeyListing merge(HeadsReply... pages) {
        return merge(100, pages);
    }

    private static MergedKeyListing merge(int limit, HeadsReply... pages) {
        List<Integer> partitions = List.of(RING.partitionOf(key("").slot()));
        return MergedKeyListing.of(
                RING,
                RING.slotsOf(partitions),
                Stream.of(pages)
                        .map(page -> new ShardReply<>(Layouts.node(1), partitions, page))
                        .toList(),
                limit);
    }

    @Test
    void endsAtLimitIfReplicasHaveDifferentKeys() {
        MergedKeyListing page = merge(2, lastPage(live("a", 1), live("c", 1)), lastPage(live("b", 1)));

        assertThat(page.live(NOW)).containsExactly(key("a"), key("b"));
        assertThat(page.last()).isEqualTo(key("b"));
    }

    @Test
    void listsKeyHeldByOneReplica() {
        assertThat(merge(lastPage(live("a", 1)), lastPage(live("b", 1))).live(NOW))
                .containsExactly(key("a"), key("b"));
    }

    @Test
    void highestVersionDecidesExistence() {
        MergedKeyListing page = merge(
                lastPage(live("a", 1), until("b", 2, 0), live("c", 3)),
                lastPage(until("a", 2, 0), live("b", 1), live("c", 2)));

        assertThat(page.live(NOW)).containsExactly(key("c"));
    }

    @Test
    void clearOnOneReplicaHidesKeysOfOthers() {
        HeadsReply cleared = clearedPage(new Version(5, WRITER), live("c", 6));

        MergedKeyListing page = merge(cleared, lastPage(live("a", 1), live("b", 5), live("d", 7)));

        assertThat(page.live(NOW)).containsExactly(key("c"), key("d"));
    }

    @Test
    void tombstoneWinsVersionTie() {
        assertThat(merge(lastPage(live("a", 1)), lastPage(until("a", 1, 0))).live(NOW))
                .isEmpty();
        assertThat(merge(lastPage(until("a", 1, 0)), lastPage(live("a", 1))).live(NOW))
                .isEmpty();
    }

    @Test
    void omitsExpiredKeys() {
        assertThat(merge(lastPage(until("a", 1, NOW), until("b", 1, NOW + 1))).live(NOW))
                .containsExactly(key("b"));
    }

    @Test
    void stopsAtEarliestEndOfPartialPage() {
        MergedKeyListing page = merge(
                partialPage(live("a", 1), live("b", 1)),
                partialPage(live("a", 1), live("d", 1)),
                lastPage(live("b", 2), live("c", 1)));

        assertThat(page.live(NOW)).containsExactly(key("a"), key("b"));
        assertThat(page.last()).isEqualTo(key("b"));
    }

    @Test
    void completePagesEndListing() {
        assertThat(merge(lastPage(), lastPage(live("a", 1))).last()).isNull();
    }

    @Test
    void changedKeysIncludeDeletedAndExpired() {
        MergedKeyListing merged = merge(lastPage(live("a", 1), until("b", 2, 0)), lastPage(until("c", 1, NOW)));

        assertThat(merged.changed("sessions", 0)).containsExactly(key("a"), key("b"), key("c"));
    }

    @Test
    void changedKeysReportClearButNotEviction() {
        Version cleared = new Version(NOW << 16, WRITER);
        HeadsReply after = clearedPage(cleared);
        HeadsReply evicted = clearedPage(new Version(NOW << 16, NodeId.GREATEST));

        assertThat(merge(after).changed("sessions", NOW)).containsExactly(MARK);
        assertThat(merge(after).changed("sessions", NOW + 1)).isEmpty();
        assertThat(merge(evicted).changed("sessions", NOW)).isEmpty();
    }

    @Test
    void changedKeysReportEvictionThatMayHideUnreceivedDeletions() {
        HeadsReply evicted = clearedPage(new Version(NOW << 16, NodeId.GREATEST), live("a", (NOW + 1) << 16));
        long watermarkNow = NOW - ChangePosition.MAX_WRITE_DELAY.toMillis();

        assertThat(merge(evicted).changed("sessions", watermarkNow))
                .containsExactly(RangeTombstone.purgedTombstonesKey("sessions"));
        assertThat(merge(evicted).changed("sessions", watermarkNow + 61_000)).containsExactly(key("a"));
    }
}
