package io.murmur.quorum.plan;

import static io.murmur.quorum.Bench.SECOND;
import static io.murmur.quorum.Bench.THIRD;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.cluster.message.PeerReply;
import io.murmur.cluster.message.PeerRequest;
import io.murmur.model.Level;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.Failure;
import io.murmur.quorum.Bench;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Calls that find too few of their owners alive, for a moment or for longer. */
class AbsencesTest {

    private final Bench bench = new Bench();

    @BeforeEach
    void nobodyIsReached() {
        bench.dead.addAll(List.of(SECOND, THIRD));
    }

    @Test
    void aWriteGoesOnWhenAnOwnerIsBackInAMoment() {
        bench.put("value", Level.QUORUM);
        bench.pass(Duration.ofMillis(300));
        assertThat(bench.replies).isEmpty();
        assertThat(bench.sent).isEmpty();

        bench.dead.remove(SECOND);
        bench.pass(Duration.ofMillis(10));
        bench.acknowledge(SECOND);

        assertThat(bench.result(ClientReply.Written.class).acknowledged()).isEqualTo(2);
    }

    @Test
    void aReadGoesOnWhenAnOwnerIsBackInAMoment() {
        bench.get(Level.QUORUM);
        bench.pass(Duration.ofMillis(300));
        assertThat(bench.replies).isEmpty();

        bench.dead.remove(SECOND);
        bench.pass(Duration.ofMillis(10));
        long id = bench.lastTo(SECOND, PeerRequest.ReadDigest.class).id();
        bench.receive(SECOND, new PeerReply.DigestReply(id, 1, null));

        assertThat(bench.result(ClientReply.Value.class).answered()).isEqualTo(2);
    }

    @Test
    void anAtomicOperationGoesOnWhenAnOwnerIsBackInAMoment() {
        bench.put("value", Level.SERIAL);
        bench.pass(Duration.ofMillis(300));
        assertThat(bench.replies).isEmpty();
        assertThat(bench.sent).isEmpty();

        bench.dead.remove(SECOND);
        bench.pass(Duration.ofMillis(10));

        assertThat(bench.sentTo(SECOND, PeerRequest.Prepare.class)).hasSize(1);
    }

    @Test
    void whoStaysAwayIsNotWaitedForByLaterCalls() {
        bench.put("value", Level.QUORUM);
        bench.passAnAbsence();
        bench.failure(Failure.Unavailable.class);

        bench.replies.clear();
        bench.put("value", Level.QUORUM);

        bench.failure(Failure.Unavailable.class);
        assertThat(bench.timersWaiting()).isZero();
    }

    /** A node that was cut off from its clients as well is back, and hears of the other nodes a moment later than of its clients. */
    @Test
    void whoWasNotCalledForAWhileIsWaitedForAgain() {
        bench.put("value", Level.QUORUM);
        bench.passAnAbsence();
        bench.replies.clear();
        bench.pass(Duration.ofSeconds(2));

        bench.put("value", Level.QUORUM);

        assertThat(bench.replies).isEmpty();
    }

    @Test
    void whoWasBackIsWaitedForAgain() {
        bench.put("value", Level.QUORUM);
        bench.passAnAbsence();
        bench.dead.clear();
        bench.put("value", Level.QUORUM);
        bench.acknowledge(SECOND);
        bench.replies.clear();

        bench.dead.addAll(List.of(SECOND, THIRD));
        bench.put("value", Level.QUORUM);

        assertThat(bench.replies).isEmpty();
    }
}
