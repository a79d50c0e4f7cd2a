package io.murmur.quorum.call;

import static io.murmur.quorum.Bench.SECOND;
import static io.murmur.quorum.Bench.THIRD;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.cluster.message.PeerRequest.Write;
import io.murmur.model.Level;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.Failure;
import io.murmur.quorum.Bench;
import io.murmur.quorum.Layouts;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** Calls whose caller waits for long, while the network loses what was sent. */
class SendingAgainTest {

    private static final Duration SECOND_LONG = Duration.ofMillis(1001);

    private final Bench bench = new Bench(Layouts.ring(3), settings -> settings.withTimeouts(Duration.ofSeconds(20)));

    @Test
    void aWriteThatNobodyAnswersIsSentAgainWithItsVersion() {
        bench.put("value", Level.QUORUM);
        Write first = bench.lastTo(SECOND, Write.class);
        bench.sent.clear();

        bench.pass(SECOND_LONG);

        assertThat(bench.lastTo(SECOND, Write.class).cell()).isEqualTo(first.cell());
        bench.acknowledge(SECOND);
        assertThat(bench.result(ClientReply.Written.class).version())
                .isEqualTo(first.cell().version());
    }

    @Test
    void aReadThatNobodyAnswersIsAskedAgain() {
        bench.get(Level.QUORUM);
        bench.pass(Duration.ofMillis(900));
        bench.sent.clear();

        bench.pass(Duration.ofMillis(101));

        bench.answer(bench.sent.get(0).to(), null);
        assertThat(bench.result(ClientReply.Value.class).answered()).isEqualTo(2);
    }

    @Test
    void aWriteThatIsSupersededWhenItsCallerMayHaveGoneOnIsOfUnknownOutcome() {
        bench.put("value", Level.QUORUM);
        bench.pass(SECOND_LONG);
        int sent = bench.sent.size();

        bench.supersede(SECOND, Bench.version(Bench.WALL_MILLIS + 1000, THIRD));
        bench.supersede(THIRD, Bench.version(Bench.WALL_MILLIS + 1000, THIRD));

        assertThat(bench.sent).as("stamped anew").hasSize(sent);
        assertThat(bench.failure(Failure.Timeout.class).effect()).isEqualTo(Failure.Effect.UNKNOWN);
    }
}
