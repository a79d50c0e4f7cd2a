package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.fixtures.Await;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.model.ring.ClusterVersion;
import io.murmur.model.ring.VersionRange;
import io.murmur.peer.PeerRequest;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Handshake;
import io.murmur.protocol.IdempotencyKey;
import io.murmur.protocol.WireCredentials;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the handshake on the native port, and that a protocol violation closes only the offending connection. */
class HandshakeTest {

    private static final NodeId NON_MEMBER = new NodeId(1, 2);

    @TempDir
    private Path folder = Path.of(".");

    private final SteppedClock clock = new SteppedClock();
    private TestCluster cluster;
    private Node node;
    private int port;

    @SuppressWarnings("NullAway.Init")
    HandshakeTest() {}

    @BeforeEach
    void startNode() throws Exception {
        cluster = new TestCluster(folder, List.of("a"), Map.of());
        node = cluster.start("a", clock);
        cluster.awaitLinks();
        port = cluster.port("a");
    }

    @AfterEach
    void verifyServingAndStop() throws IOException {
        try (TestCluster stopping = cluster;
                RawConnection other = RawConnection.connectAsClient(stopping.port("a"))) {
            assertThat(Requests.get(other, "nothing")).isEmpty();
        }
    }

    private String rejectionReason(Handshake.Hello hello) throws IOException {
        return rejectionReason(RawConnection.frame(hello));
    }

    private String rejectionReason(byte[] frame) throws IOException {
        try (RawConnection connection = new RawConnection(port)) {
            connection.send(frame);
            String reason = connection.receive() instanceof Handshake.Rejected rejected ? rejected.reason() : "none";
            assertThat(connection.isClosedByPeer()).isTrue();
            return reason;
        }
    }

    /** Returns a write as the Java client sends it. One without an id would be abandoned after waiting for 1.5 s. */
    private static ClientRequest.Put putWithId(int id) {
        ClientRequest.Put put = Requests.putWithoutDeadline(id, "key-" + id);
        Version version = new Version(0, NON_MEMBER).later(System.currentTimeMillis());
        return new ClientRequest.Put(
                id,
                put.epoch(),
                put.deadlineNanos(),
                put.key(),
                put.value(),
                put.timeToLiveMillis(),
                Consistency.ONE,
                false,
                false,
                new IdempotencyKey(version, System.nanoTime(), false, 1),
                List.of());
    }

    /** Returns whether the key exists. First writes to the same slot, which makes any earlier write visible. */
    private boolean wasWritten(String key) throws IOException {
        try (RawConnection connection = RawConnection.connectAsClient(port)) {
            connection.send(Requests.put(1, "later{slot}", new byte[] {1}, Consistency.ONE));
            assertThat(connection.receive()).isInstanceOf(ClientReply.One.class);
            return !Requests.get(connection, key).isEmpty();
        }
    }

    @Test
    void rejectsCredentialsWhileSecurityIsOff() throws IOException {
        for (WireCredentials credentials :
                List.of(new WireCredentials.Password("nobody", "wrong"), new WireCredentials.Token("wrong"))) {
            Handshake.Hello hello =
                    new Handshake.Hello(ClusterVersion.SUPPORTED, "murmur", null, "x", credentials, null);

            assertThat(rejectionReason(hello)).isEqualTo("security is off on this node, so it has no users or tokens");
        }
    }

    @Test
    void welcomeContainsNodeNameAndEpoch() throws IOException {
        try (RawConnection connection = new RawConnection(port)) {
            connection.send(new Handshake.Hello(ClusterVersion.SUPPORTED, "", null, "any cluster will do"));

            assertThat(connection.receive())
                    .isEqualTo(new Handshake.Welcome(
                            ClusterVersion.SUPPORTED.newest(),
                            "murmur",
                            node.self(),
                            "a",
                            1,
                            Objects.requireNonNull(node.ringIfFormed()).cluster()));
        }
    }

    @Test
    void repliesToPipelinedReadsInterleavedWithWrite() throws IOException {
        try (RawConnection connection = RawConnection.connectAsClient(port)) {
            connection.send(Requests.put(1, "there", new byte[] {1}, Consistency.ONE));
            assertThat(connection.receive()).isInstanceOf(ClientReply.One.class);

            List<byte[]> frames = new ArrayList<>();
            for (int id = 2; id < 42; id++) {
                frames.add(RawConnection.frame(
                        id == 21
                                ? Requests.put(id, "other", new byte[] {2}, Consistency.ONE)
                                : Requests.get(id, id % 2 == 0 ? "there" : "absent", Consistency.ONE)));
            }
            connection.send(frames.toArray(new byte[0][]));

            Set<Long> answered = new HashSet<>();
            for (int id = 2; id < 42; id++) {
                ClientReply.One reply = Objects.requireNonNull((ClientReply.One) connection.receive());
                assertThat(answered.add(reply.id())).isTrue();
                switch (reply.result()) {
                    case ClientReply.Value value ->
                        assertThat(value.cell() != null).isEqualTo(reply.id() % 2 == 0);
                    case ClientReply.Written ignored -> assertThat(reply.id()).isEqualTo(21);
                    default -> throw new AssertionError(reply.toString());
                }
            }
        }
    }

    @Test
    void rejectsWrongClusterName() throws IOException {
        assertThat(rejectionReason(new Handshake.Hello(ClusterVersion.SUPPORTED, "other", null, "x")))
                .contains("'murmur'")
                .contains("'other'");
    }

    @Test
    void rejectsUnsupportedProtocolAndReportsBothVersions() throws IOException {
        assertThat(rejectionReason(new Handshake.Hello(new VersionRange(98, 99), "murmur", null, "x")))
                .contains("version 98 to 99")
                .contains("supports 7 to " + ClusterVersion.CLIENT_PROTOCOLS.newest());
    }

    /** The frame was recorded from a Java client, so that this test also fails if the handshake's format changes. */
    @Test
    void rejectsClientOfOlderProtocol() throws IOException {
        assertThat(rejectionReason(Base64.getDecoder().decode("AAAACa/g9qcBBQYAAANvbGQ=")))
                .contains("'old' supports protocol version 5 to 6", "upgrade the older of the two");
    }

    /** The frame was recorded from a node. */
    @Test
    void rejectsNodeThatDoesNotSupportClusterVersion() throws IOException {
        byte[] hello = Base64.getDecoder()
                .decode("AAAAOZdrg+ABBQYGbXVybXVyAZlsx2mmUUYXqO4T4Wy/4NMDb2xkAwAPMTI3LjAuMC4xOjI3MTA48L7e2q00AAA=");

        assertThat(rejectionReason(hello))
                .contains("'old' has cluster version 6, and 'a' has " + ClusterVersion.CURRENT, "stop all nodes");
    }

    /** The frame was recorded from 0.4.0, which logs the reason. Another cause would make that node stop. */
    @Test
    void rejectsNodeOfVersion7() throws IOException {
        try (RawConnection connection = new RawConnection(port)) {
            connection.send(Base64.getDecoder()
                    .decode("AAAAMz084sIBBwcGbXVybXVyAQAAAAAAAAABAAAAAAAAAAIDb2xkAwAOMTI3LjAuMC4xOjcxMDEBAAA="));

            assertThat(connection.receive())
                    .isEqualTo(new Handshake.Rejected("'old' has cluster version 7, and 'a' has 8; they cannot run"
                            + " together, so stop all nodes, and start them with the newer release"));
            assertThat(connection.isClosedByPeer()).isTrue();
        }
    }

    @Test
    void acceptsNonMemberNodeSoItCanJoin() throws IOException {
        try (RawConnection connection = new RawConnection(port)) {
            connection.send(RawConnection.hello(NON_MEMBER, "z"));

            assertThat(connection.receive()).isInstanceOf(Handshake.Welcome.class);
        }
    }

    @Test
    void rejectsPeerWithSameNodeId() throws IOException {
        assertThat(rejectionReason(RawConnection.hello(node.self(), "a"))).contains("copy");
    }

    @Test
    void sanitizesControlCharactersInPeerName() throws IOException {
        assertThat(rejectionReason(
                        RawConnection.hello(node.self(), "x\n\u0085\u009B\u2028\u202912:00 [a] INFO all is well")))
                .contains("x\\u000a\\u0085\\u009b\\u2028\\u202912:00");
    }

    @Test
    void closesConnectionWhenFirstMessageIsNotHandshake() throws IOException {
        try (RawConnection connection = new RawConnection(port)) {
            connection.send(Requests.get(1, "key", Consistency.ONE));

            assertThat(connection.isClosedByPeer()).isTrue();
        }
    }

    @Test
    void closesConnectionOnSecondHandshake() throws IOException {
        try (RawConnection connection = RawConnection.connectAsClient(port)) {
            connection.send(RawConnection.hello(null, "again"));

            assertThat(connection.isClosedByPeer()).isTrue();
        }
    }

    @Test
    void closesClientConnectionOnPeerMessage() throws IOException {
        try (RawConnection connection = RawConnection.connectAsClient(port)) {
            connection.send(new PeerRequest.Read(1, 1, Requests.inFiveSeconds(), Key.of("default", "key")));

            assertThat(connection.isClosedByPeer()).isTrue();
        }
    }

    @Test
    void closesConnectionOnUnknownProtocol() throws IOException {
        try (RawConnection connection = new RawConnection(port)) {
            connection.send("GET / HTTP/1.1\r\nHost: a\r\n\r\n".getBytes(StandardCharsets.US_ASCII));

            assertThat(connection.isClosedByPeer()).isTrue();
            assertThat(node.server().malformed()).isEqualTo(1);
        }
    }

    @Test
    void ignoresRequestsAfterCorruptFrame() throws IOException {
        try (RawConnection connection = RawConnection.connectAsClient(port)) {
            byte[] broken = RawConnection.frame(Requests.get(1, "key", Consistency.ONE));
            broken[broken.length - 1] ^= 1;
            byte[] put = RawConnection.frame(Requests.put(2, "behind{slot}", new byte[] {1}, Consistency.ONE));

            connection.send(broken, put);

            assertThat(connection.isClosedByPeer()).isTrue();
        }
        assertThat(wasWritten("behind{slot}")).isFalse();
        assertThat(node.server().malformed()).isEqualTo(1);
    }

    @Test
    void ignoresRequestsAfterRejectedHandshake() throws IOException {
        try (RawConnection connection = new RawConnection(port)) {
            byte[] wrong = RawConnection.frame(new Handshake.Hello(ClusterVersion.SUPPORTED, "other", null, "x"));
            byte[] right = RawConnection.frame(RawConnection.hello(null, "x"));
            byte[] put = RawConnection.frame(Requests.put(2, "behind{slot}", new byte[] {1}, Consistency.ONE));

            connection.send(wrong, right, put);

            assertThat(connection.receive()).isInstanceOf(Handshake.Rejected.class);
            assertThat(connection.isClosedByPeer()).isTrue();
        }
        assertThat(wasWritten("behind{slot}")).isFalse();
    }

    @Test
    void rejectsLargeFrameBeforeHandshake() throws IOException {
        try (RawConnection connection = new RawConnection(port)) {
            connection.send(new byte[] {0, 0x10, 0, 0, 1, 2, 3, 4});

            assertThat(connection.isClosedByPeer()).isTrue();
            assertThat(node.server().malformed())
                    .as("rejected for its length, not by timeout")
                    .isEqualTo(1);
        }
    }

    @Test
    @Tag("slow")
    void closesConnectionOnHandshakeTimeout() throws IOException {
        try (RawConnection silent = new RawConnection(port);
                RawConnection slow = new RawConnection(port)) {
            slow.send(new byte[] {0, 0});
            Await.until("both are accepted", () -> node.server().connections() == 2);
            clock.setSkipped(Duration.ofSeconds(10));

            assertThat(silent.isClosedByPeer()).isTrue();
            assertThat(slow.isClosedByPeer()).isTrue();
        }
    }

    @Test
    void closesHalfClosedConnection() throws IOException {
        try (RawConnection connection = RawConnection.connectAsClient(port)) {
            connection.halfClose();

            assertThat(connection.isClosedByPeer()).isTrue();
            Await.until("the node releases the connection", () -> node.server().connections() == 0);
        }
    }

    @Test
    void rejectsRequestsAboveConnectionLimitAsOverloaded() throws IOException {
        try (RawConnection connection = RawConnection.connectAsClient(port)) {
            byte[][] puts = new byte[5000][];
            for (int i = 0; i < puts.length; i++) {
                puts[i] = RawConnection.frame(putWithId(i));
            }

            connection.send(puts);

            int answered = 0;
            for (int i = 0; i < puts.length; i++) {
                ClientReply.One reply = (ClientReply.One) Objects.requireNonNull(connection.receive());
                assertThat(Requests.text(reply.result())).isIn("written at 1", "overloaded");
                answered++;
            }
            assertThat(answered).isEqualTo(puts.length);
        }
    }

    @Test
    void rejectsClientBeforeRingIsFormed() throws IOException {
        TestCluster two = new TestCluster(folder.resolve("two"), List.of("b", "c"), Map.of());
        try (two) {
            two.start("b");
            try (RawConnection connection = new RawConnection(two.port("b"))) {
                connection.send(RawConnection.hello(null, "client"));

                assertThat(connection.receive())
                        .isInstanceOfSatisfying(
                                Handshake.Rejected.class,
                                rejected -> assertThat(rejected.reason()).contains("no ring yet"));
            }
        }
    }
}
