package io.murmur.quorum.plan;

import static io.murmur.quorum.ShardTestBench.SECOND;
import static io.murmur.quorum.ShardTestBench.THIRD;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Consistency;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerRequest;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.Failure;
import io.murmur.quorum.ShardTestBench;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests the grace period of requests that find too few live replicas. */
class OutageTrackerTest {

    private final ShardTestBench bench = new ShardTestBench().warmUp();

    @BeforeEach
    void markPeersDown() {
        bench.dead.addAll(List.of(SECOND, THIRD));
    }

    @ParameterizedTest
    @EnumSource(names = {"TWO", "QUORUM"})
    void writeProceedsWhenReplicaRecoversQuickly(Consistency.Named level) {
        bench.put("value", level);
        bench.advance(Duration.ofMillis(300));
        assertThat(bench.replies).isEmpty();
        assertThat(bench.sent).isEmpty();

        bench.dead.remove(SECOND);
        bench.advance(Duration.ofMillis(10));
        bench.promiseIfAsked(SECOND);
        bench.acknowledge(SECOND);

        assertThat(bench.result(ClientReply.Written.class).acknowledged()).isEqualTo(2);
    }

    @Test
    void readProceedsWhenReplicaRecoversQuickly() {
        bench.get(Consistency.QUORUM);
        bench.advance(Duration.ofMillis(300));
        assertThat(bench.replies).isEmpty();

        bench.dead.remove(SECOND);
        bench.advance(Duration.ofMillis(10));
        long id = bench.lastTo(SECOND, PeerRequest.ReadDigest.class).id();
        bench.receive(SECOND, new PeerReply.DigestReply(id, 1, null));

        assertThat(bench.result(ClientReply.Value.class).responses()).isEqualTo(2);
    }

    @Test
    void atomicOperationProceedsWhenReplicaRecoversQuickly() {
        bench.put("value", Consistency.SERIAL);
        bench.advance(Duration.ofMillis(300));
        assertThat(bench.replies).isEmpty();
        assertThat(bench.sent).isEmpty();

        bench.dead.remove(SECOND);
        bench.advance(Duration.ofMillis(10));

        assertThat(bench.sentTo(SECOND, PeerRequest.Prepare.class)).hasSize(1);
    }

    @ParameterizedTest
    @EnumSource(names = {"TWO", "QUORUM"})
    void failsFastAfterGracePeriod(Consistency.Named level) {
        bench.put("value", level);
        bench.advancePastGracePeriod();
        bench.failure(Failure.Unavailable.class);

        bench.replies.clear();
        bench.put("value", level);

        bench.failure(Failure.Unavailable.class);
        assertThat(bench.pendingTimers()).isZero();
    }

    /** After a full network partition heals, clients may reach the node slightly before its peers do. */
    @ParameterizedTest
    @EnumSource(names = {"TWO", "QUORUM"})
    void gracePeriodRestartsAfterIdleTime(Consistency.Named level) {
        bench.put("value", level);
        bench.advancePastGracePeriod();
        bench.replies.clear();
        bench.advance(Duration.ofSeconds(2));

        bench.put("value", level);

        assertThat(bench.replies).isEmpty();
    }

    @ParameterizedTest
    @EnumSource(names = {"TWO", "QUORUM"})
    void gracePeriodRestartsAfterRecovery(Consistency.Named level) {
        bench.put("value", level);
        bench.advancePastGracePeriod();
        bench.dead.clear();
        bench.put("value", level);
        bench.acknowledge(SECOND);
        bench.replies.clear();

        bench.dead.addAll(List.of(SECOND, THIRD));
        bench.put("value", level);

        assertThat(bench.replies).isEmpty();
    }
}
