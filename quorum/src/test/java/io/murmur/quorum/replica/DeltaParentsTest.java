package io.murmur.quorum.replica;

import static io.murmur.quorum.ShardTestBench.KEY;
import static io.murmur.quorum.ShardTestBench.SECOND;
import static io.murmur.quorum.ShardTestBench.THIRD;
import static io.murmur.quorum.ShardTestBench.WALL_MILLIS;
import static io.murmur.quorum.ShardTestBench.version;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Cell;
import io.murmur.model.Digest;
import io.murmur.model.TypedValue;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerReply.Accepted;
import io.murmur.peer.PeerReply.AncestryLink;
import io.murmur.peer.PeerReply.BallotRejected;
import io.murmur.peer.PeerReply.Promised;
import io.murmur.peer.PeerReply.ReadReply;
import io.murmur.peer.PeerRequest;
import io.murmur.quorum.ShardTestBench;
import io.murmur.quorum.common.Deltas;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests a replica's handling of proposals that arrive as deltas. */
class DeltaParentsTest {

    private static final String TEXT = "abcdefghijklmnopqrstuvwxyz0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZ+/";
    private static final Cell PARENT = cell(1, TEXT);
    private static final Cell CHILD = cell(3, TEXT + "!");

    private final ShardTestBench bench = new ShardTestBench();

    @Test
    void restoresTheCell() {
        write(PARENT);

        assertThat(send(delta(CHILD, PARENT))).isInstanceOf(Accepted.class);
        assertThat(stored()).isEqualTo(CHILD);
    }

    @Test
    void doesNotStoreADeltaThatRestoresToAnotherDelta() {
        write(PARENT);
        Cell.Live child = (Cell.Live) CHILD;
        Cell nested = child.withValue(new TypedValue(TypedValue.Kind.DELTA, child.bytes()));

        assertThat(send(delta(nested, PARENT))).isInstanceOf(PeerReply.ParentMissing.class);
        assertThat(stored()).isEqualTo(PARENT);
    }

    @Test
    void requestsWholeCellIfAnotherCellHasTheVersionOfTheParent() {
        for (Cell other :
                List.of(cell(1, "a"), cell(1, TEXT.replace('5', '6')), new Cell.Tombstone(PARENT.version()))) {
            write(other);

            assertThat(send(delta(CHILD, PARENT).unconditional())).isInstanceOf(PeerReply.ParentMissing.class);
            assertThat(stored()).isEqualTo(other);
        }
    }

    @Test
    void rejectsWithoutTheWholeCellIfTheConditionFails() {
        Cell newer = cell(2, TEXT);
        write(newer);

        assertThat(send(delta(CHILD, PARENT))).isEqualTo(new BallotRejected(1, 1, newer.version()));
        assertThat(send(delta(CHILD, PARENT).unconditional())).isInstanceOf(PeerReply.ParentMissing.class);
    }

    @Test
    void neverRejectsDuplicate() {
        write(PARENT);
        send(delta(CHILD, PARENT));

        assertThat(send(delta(CHILD, PARENT))).isInstanceOf(PeerReply.ParentMissing.class);
        write(cell(4, TEXT));
        assertThat(send(delta(CHILD, PARENT))).isInstanceOf(PeerReply.ParentMissing.class);
    }

    @Test
    void deltaIsNotOvertakenWhileItsParentIsBeingWritten() {
        bench.storage.isSlow = true;
        bench.receive(
                SECOND, whole(/* cell= */ PARENT, /* parent= */ cell(0, "")).unconditional());
        bench.receive(SECOND, delta(CHILD, PARENT).unconditional());
        bench.receive(
                THIRD,
                new PeerRequest.Prepare(
                        2, 1, bench.inFiveSeconds(), KEY, CHILD.version().later(1), null));

        bench.storage.isSlow = false;
        bench.storage.catchUp();

        assertThat(bench.lastTo(THIRD, Promised.class).cell()).isEqualTo(CHILD);
    }

    private static Cell cell(int millis, String text) {
        return new Cell.Live(
                version(WALL_MILLIS + millis, SECOND), Cell.NEVER, TypedValue.string(ShardTestBench.bytes(text)));
    }

    private PeerRequest.Accept whole(Cell cell, Cell parent) {
        List<AncestryLink> links = List.of(new AncestryLink(cell.version(), parent.version()));
        return new PeerRequest.Accept(1, 1, bench.inFiveSeconds(), KEY, cell, links, null, Digest.of(parent));
    }

    private PeerRequest.Accept delta(Cell cell, Cell parent) {
        PeerRequest.Accept delta = Deltas.encode(whole(cell, parent), parent);
        assertThat(delta.hasDelta()).isTrue();
        return delta;
    }

    private void write(Cell cell) {
        send(new PeerRequest.Write(3, 1, bench.inFiveSeconds(), KEY, cell));
    }

    private @Nullable Cell stored() {
        return ((ReadReply) send(new PeerRequest.Read(4, 1, bench.inFiveSeconds(), KEY))).cell();
    }

    private PeerReply send(PeerRequest request) {
        bench.receive(SECOND, request);
        return (PeerReply) bench.sent.getLast().message();
    }
}
