package io.murmur.membership;

import static io.murmur.membership.IdentityVerifier.Verdict.COPY;
import static io.murmur.membership.IdentityVerifier.Verdict.DOUBTED;
import static io.murmur.membership.IdentityVerifier.Verdict.HOLDER;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Clock;
import io.murmur.model.NodeId;
import io.murmur.model.ring.ClusterVersion;
import io.murmur.model.ring.Member;
import io.murmur.peer.EndpointAttributes;
import io.murmur.peer.EndpointDigest;
import io.murmur.peer.EndpointFaults;
import io.murmur.peer.EndpointLoad;
import io.murmur.peer.EndpointState;
import io.murmur.peer.EndpointStatus;
import io.murmur.peer.GossipMessage.Ping;
import io.murmur.peer.GossipMessage.Pong;
import io.murmur.protocol.IdentityClaim;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class IdentityVerifierTest {

    private static final NodeId NODE = new NodeId(1, 1);
    private static final String HOME = "home:7000";

    /** The node's latest generation known to its peers. */
    private static final long GENERATION = 100;

    private final List<Ping> pings = new ArrayList<>();
    private long nowNanos;

    private final IdentityVerifier verifier = new IdentityVerifier(
            (to, message) -> pings.add((Ping) message),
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

    private static IdentityVerifier.KnownState known(boolean isConnected) {
        Member member = new Member(NODE, "n", "home", 7000, "r", "z", 1);
        return new IdentityVerifier.KnownState(
                HOME,
                new EndpointState(
                        new EndpointDigest(NODE, GENERATION, 1, 1, 1),
                        new EndpointAttributes(
                                member,
                                0,
                                0,
                                EndpointStatus.UP,
                                EndpointLoad.NONE,
                                "",
                                ClusterVersion.SUPPORTED,
                                null,
                                null,
                                null,
                                EndpointFaults.NONE)),
                isConnected,
                Duration.ofHours(1));
    }

    private void advance(Duration time) {
        nowNanos += time.toNanos();
    }

    @Test
    void rejectsDirectoryWithoutLatestGeneration() {
        assertThat(verifier.verify(NODE, claim(HOME, 200, 0, 50L), known(false)))
                .isEqualTo(COPY);
        assertThat(verifier.verify(NODE, claim("away:7000", 200, 50, 50L), known(false)))
                .isEqualTo(COPY);
    }

    @Test
    void acceptsOnlyFirstClaimAfterCleanShutdown() {
        assertThat(verifier.verify(NODE, claim("away:7000", 200, GENERATION, GENERATION), known(false)))
                .isEqualTo(HOLDER);
        assertThat(verifier.verify(NODE, claim("other:7000", 201, GENERATION, GENERATION), known(false)))
                .isEqualTo(COPY);
    }

    @Test
    void acceptsCrashedNodeAtSameAddressOnceDisconnected() {
        IdentityClaim back = claim(HOME, 200, 0, GENERATION);

        assertThat(verifier.verify(NODE, back, known(true))).isEqualTo(DOUBTED);
        assertThat(verifier.verify(NODE, back, known(false))).isEqualTo(HOLDER);
    }

    @Test
    void acceptsCrashedNodeAtNewAddressAfterDelay() {
        IdentityClaim elsewhere = claim("away:7000", 200, 0, GENERATION);

        assertThat(verifier.verify(NODE, elsewhere, known(false))).isEqualTo(DOUBTED);
        advance(IdentityVerifier.RELOCATION_DELAY.minusMillis(1));
        assertThat(verifier.verify(NODE, elsewhere, known(false))).isEqualTo(DOUBTED);
        advance(Duration.ofMillis(1));
        assertThat(verifier.verify(NODE, elsewhere, known(true)))
                .as("a stalled node keeps its connections")
                .isEqualTo(DOUBTED);
        assertThat(verifier.verify(NODE, elsewhere, known(false))).isEqualTo(HOLDER);
    }

    @Test
    void rejectsClaimWhenOriginalResponds() {
        IdentityClaim copy = claim("away:7000", 200, 0, GENERATION);
        verifier.verify(NODE, copy, known(true));

        verifier.receive(NODE, new Pong(pings.getLast().id(), new EndpointDigest(NODE, GENERATION, 2, 1, 1)));

        assertThat(verifier.verify(NODE, copy, known(true))).isEqualTo(COPY);
    }

    @Test
    void firstOfTwoCompetingClaimsWins() {
        IdentityClaim first = claim("one:7000", 200, 0, GENERATION);
        IdentityClaim second = claim("two:7000", 201, 0, GENERATION);
        verifier.verify(NODE, first, known(false));

        for (Duration waited = Duration.ZERO;
                waited.compareTo(IdentityVerifier.RELOCATION_DELAY) < 0;
                waited = waited.plusSeconds(1)) {
            assertThat(verifier.verify(NODE, first, known(false))).isEqualTo(DOUBTED);
            assertThat(verifier.verify(NODE, second, known(false))).isEqualTo(DOUBTED);
            advance(Duration.ofSeconds(1));
        }

        assertThat(verifier.verify(NODE, second, known(false))).isEqualTo(DOUBTED);
        assertThat(verifier.verify(NODE, first, known(false))).isEqualTo(HOLDER);
        assertThat(verifier.verify(NODE, second, known(false))).isEqualTo(COPY);
    }
}
