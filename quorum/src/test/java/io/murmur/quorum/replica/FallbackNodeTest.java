package io.murmur.quorum.replica;

import static io.murmur.quorum.ShardTestBench.KEY;
import static io.murmur.quorum.ShardTestBench.SECOND;
import static io.murmur.quorum.ShardTestBench.SELF;
import static io.murmur.quorum.ShardTestBench.THIRD;
import static io.murmur.quorum.ShardTestBench.WALL_MILLIS;
import static io.murmur.quorum.ShardTestBench.live;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Cell;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Ring;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerReply.HintStored;
import io.murmur.peer.PeerReply.Refused;
import io.murmur.peer.PeerRequest.Hint;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Failure.Effect;
import io.murmur.quorum.Layouts;
import io.murmur.quorum.ShardTestBench;
import io.murmur.quorum.common.QuorumCounter;
import org.junit.jupiter.api.Test;

/** Tests how a fallback node handles a coordinator's hint request. */
class FallbackNodeTest {

    private static final Cell CELL = live(WALL_MILLIS, "value");

    /** Nodes 2, 3 and 4 own every key. */
    private static final Ring RING = Layouts.owning(1, Layouts.members(4), Layouts.nodes(2, 3, 4));

    private final ShardTestBench bench = new ShardTestBench(RING);

    @Test
    void acknowledgesDurableHintWithoutWritingToStorage() {
        bench.hints.isSlow = true;

        sendHint(THIRD, CELL, 1);

        assertThat(bench.hints.requested)
                .extracting(ShardTestBench.Hinted::owner)
                .containsExactly(THIRD);
        assertThat(bench.hints.requested.get(0).key()).isEqualTo(KEY);
        assertThat(bench.hints.requested.get(0).cell()).isEqualTo(CELL);
        assertThat(bench.sent).isEmpty();
        bench.hints.catchUp();
        assertThat(reply()).isEqualTo(new HintStored(256, 1));
        assertThat(bench.storage.writes).isZero();
        assertThat(bench.shard.statistics().get(QuorumCounter.HINTS_STORED)).isEqualTo(1);
    }

    @Test
    void rejectsHintAsOverloadedWhenStoreIsFull() {
        bench.hints.isFull = true;

        sendHint(THIRD, CELL, 1);

        assertThat(((Refused) reply()).failure()).isInstanceOf(Failure.Overloaded.class);
        assertThat(bench.shard.statistics().get(QuorumCounter.HINTS_REJECTED)).isEqualTo(1);
    }

    @Test
    void replicaCannotBeFallbackNode() {
        bench.adopt(Layouts.owning(2, Layouts.members(4), Layouts.nodes(1, 2, 3)));

        sendHint(SELF, CELL, 2);
        sendHint(THIRD, CELL, 2);

        assertThat(bench.sent)
                .extracting(ShardTestBench.Sent::message)
                .containsOnly(new Refused(256, 2, new Failure.StaleRing(2, Effect.NONE)));
        assertThat(bench.hints.requested).isEmpty();
    }

    @Test
    void rejectsHintForNonReplica() {
        sendHint(SELF, CELL, 1);

        assertThat(reply()).isEqualTo(new Refused(256, 1, new Failure.StaleRing(1, Effect.NONE)));
        assertThat(bench.hints.requested).isEmpty();
    }

    @Test
    void rejectsHintOfOlderRingAndParksHintOfNewerRing() {
        bench.adopt(Layouts.owning(2, Layouts.members(4), Layouts.nodes(2, 3, 4)));
        sendHint(THIRD, CELL, 1);
        assertThat(reply()).isEqualTo(new Refused(256, 2, new Failure.StaleRing(2, Effect.NONE)));
        bench.sent.clear();

        sendHint(THIRD, CELL, 3);

        assertThat(bench.sent).isEmpty();
        assertThat(bench.askedForRing).containsExactly(SECOND);
        bench.adopt(Layouts.owning(3, Layouts.members(4), Layouts.nodes(2, 3, 4)));
        assertThat(reply()).isEqualTo(new HintStored(256, 3));
    }

    @Test
    void rejectsHintBeyondMaxClockDrift() {
        sendHint(THIRD, live(WALL_MILLIS + 501, "too far ahead"), 1);

        assertThat(reply()).isEqualTo(new Refused(256, 1, new Failure.ClockDrift(1, Effect.NONE)));
        assertThat(bench.hints.requested).isEmpty();
    }

    @Test
    void dropsExpiredHintRequest() {
        bench.receive(SECOND, new Hint(256, 1, bench.nanos(), THIRD, KEY, CELL));

        assertThat(bench.sent).isEmpty();
        assertThat(bench.hints.requested).isEmpty();
        assertThat(bench.shard.statistics().get(QuorumCounter.EXPIRED_REQUESTS)).isEqualTo(1);
    }

    private void sendHint(NodeId target, Cell cell, long epoch) {
        bench.receive(SECOND, new Hint(256, epoch, bench.inFiveSeconds(), target, KEY, cell));
    }

    private PeerReply reply() {
        assertThat(bench.sent).hasSize(1);
        return (PeerReply) bench.sent.get(0).message();
    }
}
