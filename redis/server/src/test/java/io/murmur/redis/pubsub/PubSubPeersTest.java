package io.murmur.redis.pubsub;

import static io.murmur.redis.pubsub.PubSubSender.TIMEOUT_TICKS;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.NodeId;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class PubSubPeersTest {

    private static final NodeId A = new NodeId(0, 1);
    private static final NodeId B = new NodeId(0, 2);
    private static final Set<NodeId> BOTH = Set.of(A, B);

    private final AtomicInteger reports = new AtomicInteger();
    private final PubSubPeers peers = new PubSubPeers(reports::incrementAndGet);

    /** Runs ticks in which only the given nodes send heartbeats, and returns the number of reports. */
    private int run(int ticks, Set<NodeId> members, NodeId... alive) {
        reports.set(0);
        for (int tick = 0; tick < ticks; tick++) {
            List.of(alive).forEach(node -> peers.received(node, 1, false));
            peers.tick(members);
        }
        return reports.get();
    }

    @Test
    void reportsTheFailureOfAPeerOnceAndAgainWhenItRestarts() {
        run(1, BOTH, A, B);
        assertThat(run(3 * TIMEOUT_TICKS, BOTH, A, B)).isZero();
        assertThat(run(3 * TIMEOUT_TICKS, BOTH, A)).isOne();

        peers.received(B, 2, false);

        assertThat(reports).hasValue(2);
    }

    @Test
    void reportsAPeerThatWasNeverHeardAndAgainWhenItIsRemoved() {
        run(1, BOTH, A);
        assertThat(run(TIMEOUT_TICKS, BOTH, A)).isOne();
        assertThat(run(3 * TIMEOUT_TICKS, Set.of(A), A)).isOne();
    }

    @Test
    void reportsAPeerThatFailsAfterItsRemoval() {
        run(1, BOTH, A, B);
        assertThat(run(1, Set.of(A), A, B)).isZero();
        assertThat(run(3 * TIMEOUT_TICKS, Set.of(A), A)).isOne();
    }

    @Test
    void orderlyStopIsNoLossButAFailureAfterTheRestartIs() {
        run(1, BOTH, A, B);
        peers.received(B, 1, true);
        assertThat(run(3 * TIMEOUT_TICKS, BOTH, A)).isZero();

        peers.received(B, 2, false);

        assertThat(run(TIMEOUT_TICKS, BOTH, A)).isOne();
    }

    @Test
    void awaitsTheFirstHeartbeatOfEachPeerForALimitedTime() {
        assertThat(peers.isAwaitingAny(Set.of(A))).isTrue();
        run(PubSubPeers.FIRST_HEARTBEAT_TICKS - 1, BOTH, A);
        assertThat(peers.isAwaitingAny(Set.of(A))).isFalse();
        assertThat(peers.isAwaitingAny(BOTH)).isTrue();
        run(1, BOTH, A);
        assertThat(peers.isAwaitingAny(BOTH)).isFalse();
    }

    @Test
    void isCutOffOnlyInAMinority() {
        run(TIMEOUT_TICKS, BOTH, A);
        assertThat(peers.isCutOff()).isFalse();
        run(TIMEOUT_TICKS, BOTH);
        assertThat(peers.isCutOff()).isTrue();
        run(1, Set.of(B));
        assertThat(peers.isCutOff()).isFalse();
    }
}
