package io.murmur.quorum.call;

import static io.murmur.quorum.ShardTestBench.SECOND;
import static io.murmur.quorum.ShardTestBench.THIRD;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.peer.PeerRequest.Write;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.Failure;
import io.murmur.quorum.Layouts;
import io.murmur.quorum.ShardTestBench;
import io.murmur.spi.Requester;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** Tests that requests with long deadlines are resent after message loss. */
class RequestResendTest {

    private static final Duration PAST_RESEND_DELAY = Duration.ofMillis(1001);

    private final ShardTestBench bench = new ShardTestBench(
                    Layouts.ring(3), settings -> ShardTestBench.withTimeouts(settings, Duration.ofSeconds(20)))
            .warmUp();

    @Test
    void resendsWriteWithSameVersion() {
        bench.put("value", Consistency.TWO);
        Write first = bench.lastTo(SECOND, Write.class);
        bench.sent.clear();

        bench.advance(PAST_RESEND_DELAY);

        assertThat(bench.lastTo(SECOND, Write.class).cell()).isEqualTo(first.cell());
        bench.acknowledge(SECOND);
        assertThat(bench.result(ClientReply.Written.class).version())
                .isEqualTo(first.cell().version());
    }

    @Test
    void resendsReadWithoutReply() {
        bench.get(Consistency.QUORUM);
        bench.advance(Duration.ofMillis(900));
        bench.sent.clear();

        bench.advance(Duration.ofMillis(101));

        bench.respond(bench.sent.get(0).to(), null);
        assertThat(bench.result(ClientReply.Value.class).responses()).isEqualTo(2);
    }

    @Test
    void writeSupersededAfterRestampWindowHasUnknownOutcome() {
        bench.put("value", Consistency.TWO);
        bench.advance(Duration.ofNanos(Requester.MIN_CLIENT_TIMEOUT_NANOS + 1));
        int sent = bench.sent.size();

        bench.supersede(SECOND, ShardTestBench.version(ShardTestBench.WALL_MILLIS + 1000, THIRD));
        bench.supersede(THIRD, ShardTestBench.version(ShardTestBench.WALL_MILLIS + 1000, THIRD));

        assertThat(bench.sent).as("no restamped write is sent").hasSize(sent);
        assertThat(bench.failure(Failure.Timeout.class).effect()).isEqualTo(Failure.Effect.UNKNOWN);
    }

    @Test
    void repeatsLostProposal() {
        bench.put("value", Consistency.QUORUM);
        bench.advance(PAST_RESEND_DELAY);

        bench.respond(SECOND, null);
        bench.acknowledge(SECOND);

        assertThat(bench.result(ClientReply.Written.class).acknowledged()).isEqualTo(2);
    }

    @Test
    void doesNotProposeWriteAgainAfterItsClientMayHaveGivenUp() {
        bench.put("value", Consistency.QUORUM);
        bench.advance(Duration.ofNanos(Requester.MIN_CLIENT_TIMEOUT_NANOS + 1));

        bench.respond(SECOND, null);
        assertThat(bench.replies).as("the first proposal can still take effect").isEmpty();
        bench.acknowledge(SECOND);

        assertThat(bench.storage.held.get(ShardTestBench.KEY)).isInstanceOf(Cell.Tombstone.class);
        assertThat(bench.failure(Failure.Timeout.class)).isEqualTo(Failure.Timeout.notStarted(2));
    }
}
