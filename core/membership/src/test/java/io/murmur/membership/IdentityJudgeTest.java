package io.murmur.membership;

import static io.murmur.membership.IdentityJudge.Verdict.COPY;
import static io.murmur.membership.IdentityJudge.Verdict.DOUBTED;
import static io.murmur.membership.IdentityJudge.Verdict.HOLDER;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.cluster.message.EndpointAttributes;
import io.murmur.cluster.message.EndpointDigest;
import io.murmur.cluster.message.EndpointLoad;
import io.murmur.cluster.message.EndpointState;
import io.murmur.cluster.message.EndpointStatus;
import io.murmur.cluster.message.GossipMessage.Ping;
import io.murmur.cluster.message.GossipMessage.Pong;
import io.murmur.model.Clock;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Member;
import io.murmur.protocol.IdentityClaim;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class IdentityJudgeTest {

    private static final NodeId NODE = new NodeId(1, 1);
    private static final String HOME = "home:7000";

    /** The node's life that others know of. */
    private static final long LIFE = 100;

    private final List<Ping> asked = new ArrayList<>();
    private long nowNanos;

    private final IdentityJudge judge = new IdentityJudge(
            (to, message) -> asked.add((Ping) message),
            new Clock() {
                @Override
                public long wallMillis() {
                    return 0;
                }

                @Override
                public long monotonicNanos() {
                    return nowNanos;
                }
            },
            new Random(1));

    private static IdentityClaim claim(String address, long generation, long closed, Long... former) {
        return new IdentityClaim(null, address, generation, List.of(former), closed);
    }

    private static IdentityJudge.Known known(boolean isConnected) {
        Member member = new Member(NODE, "n", "home", 7000, "r", "z", 1);
        return new IdentityJudge.Known(
                HOME,
                new EndpointState(
                        new EndpointDigest(NODE, LIFE, 1, 1, 1),
                        new EndpointAttributes(member, 0, 0, EndpointStatus.UP, EndpointLoad.NONE, "", 1)),
                isConnected,
                Duration.ofHours(1));
    }

    private void pass(Duration time) {
        nowNanos += time.toNanos();
    }

    @Test
    void aFolderThatHasNotSeenTheNewestLifeIsACopyWhereverItIs() {
        assertThat(judge.judge(NODE, claim(HOME, 200, 0, 50L), known(false))).isEqualTo(COPY);
        assertThat(judge.judge(NODE, claim("away:7000", 200, 50, 50L), known(false)))
                .isEqualTo(COPY);
    }

    @Test
    void aNodeThatEndedInOrderIsBackAtOnceAndACopyOfThatFolderComesTooLate() {
        assertThat(judge.judge(NODE, claim("away:7000", 200, LIFE, LIFE), known(false)))
                .isEqualTo(HOLDER);
        assertThat(judge.judge(NODE, claim("other:7000", 201, LIFE, LIFE), known(false)))
                .isEqualTo(COPY);
    }

    @Test
    void aNodeThatCrashedIsBackInItsPlaceAsSoonAsItsConnectionIsGone() {
        IdentityClaim back = claim(HOME, 200, 0, LIFE);

        assertThat(judge.judge(NODE, back, known(true))).isEqualTo(DOUBTED);
        assertThat(judge.judge(NODE, back, known(false))).isEqualTo(HOLDER);
    }

    @Test
    void aNodeThatCrashedIsBackElsewhereOnceItsFormerPlaceHasBeenSilentForLong() {
        IdentityClaim elsewhere = claim("away:7000", 200, 0, LIFE);

        assertThat(judge.judge(NODE, elsewhere, known(false))).isEqualTo(DOUBTED);
        pass(IdentityJudge.GONE.minusMillis(1));
        assertThat(judge.judge(NODE, elsewhere, known(false))).isEqualTo(DOUBTED);
        pass(Duration.ofMillis(1));
        assertThat(judge.judge(NODE, elsewhere, known(true)))
                .as("a node that stands still keeps its connections")
                .isEqualTo(DOUBTED);
        assertThat(judge.judge(NODE, elsewhere, known(false))).isEqualTo(HOLDER);
    }

    @Test
    void whoeverShowsAnIdentityWhoseNodeAnswersIsACopy() {
        IdentityClaim copy = claim("away:7000", 200, 0, LIFE);
        judge.judge(NODE, copy, known(true));

        judge.receive(NODE, new Pong(asked.getLast().id(), new EndpointDigest(NODE, LIFE, 2, 1, 1)));

        assertThat(judge.judge(NODE, copy, known(true))).isEqualTo(COPY);
    }

    @Test
    void ofTwoThatMayBothBeTheNodeTheFirstIs() {
        IdentityClaim first = claim("one:7000", 200, 0, LIFE);
        IdentityClaim second = claim("two:7000", 201, 0, LIFE);
        judge.judge(NODE, first, known(false));

        for (Duration waited = Duration.ZERO;
                waited.compareTo(IdentityJudge.GONE) < 0;
                waited = waited.plusSeconds(1)) {
            assertThat(judge.judge(NODE, first, known(false))).isEqualTo(DOUBTED);
            assertThat(judge.judge(NODE, second, known(false))).isEqualTo(DOUBTED);
            pass(Duration.ofSeconds(1));
        }

        assertThat(judge.judge(NODE, second, known(false))).isEqualTo(DOUBTED);
        assertThat(judge.judge(NODE, first, known(false))).isEqualTo(HOLDER);
        assertThat(judge.judge(NODE, second, known(false))).isEqualTo(COPY);
    }
}
