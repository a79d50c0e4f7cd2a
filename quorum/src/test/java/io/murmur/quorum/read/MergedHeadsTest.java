package io.murmur.quorum.read;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.cluster.message.SyncReply.Head;
import io.murmur.cluster.message.SyncReply.HeadsAre;
import io.murmur.model.Cell;
import io.murmur.model.ClearMark;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;

class MergedHeadsTest {

    private static final NodeId WRITER = new NodeId(1, 1);
    private static final long NOW = 1_000;
    private static final Key MARK = ClearMark.key("sessions", 0, 9);

    /** All in one slot, hence in the order of their last letters. */
    private static Key key(String name) {
        return Key.of("sessions", "{tag}" + name);
    }

    private static Head live(String name, long version) {
        return new Head(key(name), new Version(version, WRITER), Cell.NEVER, false);
    }

    private static Head until(String name, long version, long millis) {
        return new Head(key(name), new Version(version, WRITER), millis, false);
    }

    private static HeadsAre whole(Head... heads) {
        return new HeadsAre(1, 1, null, List.of(heads), false);
    }

    private static HeadsAre cut(Head... heads) {
        return new HeadsAre(1, 1, null, List.of(heads), true);
    }

    private static KeysOutcome.Page write(HeadsAre... pages) {
        return MergedHeads.of(Arrays.asList(pages)).live(NOW);
    }

    @Test
    void aKeyThatOneOwnerHoldsIsThere() {
        assertThat(write(whole(live("a", 1)), whole(live("b", 1))).live()).containsExactly(key("a"), key("b"));
    }

    @Test
    void theGreatestVersionSaysWhetherAKeyIsThere() {
        KeysOutcome.Page page = write(
                whole(live("a", 1), until("b", 2, 0), live("c", 3)),
                whole(until("a", 2, 0), live("b", 1), live("c", 2)));

        assertThat(page.live()).containsExactly(key("c"));
    }

    @Test
    void whatOneOwnerKnowsToBeClearedIsNotThereThoughAnotherHoldsIt() {
        HeadsAre cleared = new HeadsAre(1, 1, new Version(5, WRITER), List.of(live("c", 6)), false);

        KeysOutcome.Page page = write(cleared, whole(live("a", 1), live("b", 5), live("d", 7)));

        assertThat(page.live()).containsExactly(key("c"), key("d"));
    }

    @Test
    void ofOneVersionATombstoneWins() {
        assertThat(write(whole(live("a", 1)), whole(until("a", 1, 0))).live()).isEmpty();
        assertThat(write(whole(until("a", 1, 0)), whole(live("a", 1))).live()).isEmpty();
    }

    @Test
    void whatHasExpiredIsNotThere() {
        assertThat(write(whole(until("a", 1, NOW), until("b", 1, NOW + 1))).live())
                .containsExactly(key("b"));
    }

    @Test
    void nothingIsSaidBehindTheEndOfAPageThatHasMore() {
        KeysOutcome.Page page = write(
                cut(live("a", 1), live("b", 1)), cut(live("a", 1), live("d", 1)), whole(live("b", 2), live("c", 1)));

        assertThat(page.live()).containsExactly(key("a"), key("b"));
        assertThat(page.last()).isEqualTo(key("b"));
    }

    @Test
    void wholePagesAreTheEnd() {
        assertThat(write(whole(), whole(live("a", 1))).last()).isNull();
    }

    @Test
    void whatHasChangedIsToldWhetherItIsThereOrNot() {
        MergedHeads merged = MergedHeads.of(List.of(whole(live("a", 1), until("b", 2, 0)), whole(until("c", 1, NOW))));

        assertThat(merged.changed(MARK, 0).live()).containsExactly(key("a"), key("b"), key("c"));
    }

    @Test
    void whetherACacheWasClearedIsToldAndWhetherItWasEvictedIsNot() {
        Version cleared = new Version(NOW << 16, WRITER);
        HeadsAre after = new HeadsAre(1, 1, cleared, List.of(), false);
        HeadsAre evicted = new HeadsAre(1, 1, new Version(NOW << 16, NodeId.GREATEST), List.of(), false);

        assertThat(MergedHeads.of(List.of(after)).changed(MARK, NOW).live()).containsExactly(MARK);
        assertThat(MergedHeads.of(List.of(after)).changed(MARK, NOW + 1).live()).isEmpty();
        assertThat(MergedHeads.of(List.of(evicted)).changed(MARK, NOW).live()).isEmpty();
    }
}
