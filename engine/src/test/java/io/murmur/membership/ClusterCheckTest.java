package io.murmur.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.NodeId;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingPlanner;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

class ClusterCheckTest {
    private static final NodeId A = new NodeId(1, 1);
    private static final NodeId B = new NodeId(2, 2);

    private long nowNanos;

    private static Ring ringOf(NodeId node) {
        return RingPlanner.first(1, 1, List.of(new Member(node, "node", "host", 7000, "region", "zone", 1)));
    }

    private ClusterCheck check(NodeId node, String cluster) {
        return new ClusterCheck("node", cluster, () -> ringOf(node), () -> nowNanos);
    }

    @Test
    void bothSidesReportSameNameUntilContactEnds() {
        ClusterCheck accepting = check(A, "murmur");
        ClusterCheck connecting = check(B, "murmur");

        connecting.onRejected(
                Objects.requireNonNull(accepting.mismatch("murmur", ringOf(B).cluster(), B)));

        assertThat(connecting.conflict()).contains("two clusters").isEqualTo(accepting.conflict());
        nowNanos += Duration.ofSeconds(10).toNanos();
        assertThat(connecting.conflict()).isNull();
    }

    @Test
    void clusterWithAnotherNameIsNoConflict() {
        ClusterCheck accepting = check(A, "murmur-staging");
        ClusterCheck connecting = check(B, "murmur");

        connecting.onRejected(
                Objects.requireNonNull(accepting.mismatch("murmur", ringOf(B).cluster(), B)));

        assertThat(accepting.conflict()).isNull();
        assertThat(connecting.conflict()).isNull();
    }
}
