package io.murmur.cli.shell;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.protocol.WireCredentials;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(30)
class ShellSessionTest {

    private final FakeServer first = new FakeServer();
    private final FakeServer second = new FakeServer();
    private final List<String> notices = new ArrayList<>();
    private final ShellSession session = session(null);

    ShellSessionTest() throws IOException {}

    @AfterEach
    void close() throws IOException {
        session.close();
        first.close();
        second.close();
    }

    private ShellSession session(WireCredentials.@Nullable Password user) {
        ShellConnection.Settings settings = new ShellConnection.Settings(null, user, 3);
        return new ShellSession(first.address(), address -> ShellConnection.open(address, settings), notices::add);
    }

    private static List<byte[]> words(String command) {
        return Arrays.stream(command.split(" ")).map(ShellWords::bytes).toList();
    }

    private ServerReply call(String command) throws IOException {
        return session.call(words(command));
    }

    /** Connects to the first server, which lists the second one. */
    private void discoverBothNodes() throws IOException {
        String port = Integer.toString(second.address().port());
        first.reply("MURMUR NODES", "*1\r\n*2\r\n$9\r\n127.0.0.1\r\n$" + port.length() + "\r\n" + port + "\r\n");
        session.connect();
    }

    @Test
    void sendsCommandOnceAndReturnsReply() throws IOException {
        assertThat(call("PING")).isEqualTo(new ServerReply.Status("PONG"));
        assertThat(call("NONE")).isEqualTo(new ServerReply.ErrorReply("ERR unknown command"));
        assertThat(first.commands()).containsExactly("PING", "NONE");
    }

    @Test
    void doesNotRetryCommandAfterConnectionLoss() throws IOException {
        discoverBothNodes();
        first.reply("INCR", FakeServer.DISCONNECT);

        assertThatThrownBy(() -> call("INCR k"))
                .isInstanceOf(ShellSession.ConnectionLostException.class)
                .hasMessageContaining(first.address().toString())
                .hasMessageEndingWith("whether INCR was executed is unknown");
        assertThat(session.isConnected()).isFalse();
        assertThat(second.commands()).isEmpty();
    }

    @Test
    void failsOverToDiscoveredNode() throws IOException {
        discoverBothNodes();
        first.close();

        assertThat(call("PING")).isEqualTo(new ServerReply.Status("PONG"));

        assertThat(session.currentAddress()).isEqualTo(second.address());
        assertThat(second.commands()).containsExactly("PING");
        assertThat(notices)
                .singleElement()
                .asString()
                .contains("switched to " + second.address())
                .contains(first.address() + ": connection refused");
    }

    @Test
    void reconnectsSilentlyToSameNode() throws IOException {
        session.connect();
        first.disconnectAll();

        assertThat(call("PING")).isEqualTo(new ServerReply.Status("PONG"));

        assertThat(notices).isEmpty();
        assertThat(first.commands()).containsExactly("PING");
    }

    @Test
    void restoresConnectionStateAfterFailover() throws IOException {
        discoverBothNodes();
        for (String words : List.of("MURMUR LEVEL", "AUTH", "CLIENT SETNAME")) {
            first.reply(words, "+OK\r\n");
            second.reply(words, "+OK\r\n");
        }
        second.reply("AUTH", "-WRONGPASS no\r\n");
        call("MURMUR LEVEL READ one");
        call("MURMUR LEVEL LEVEL quorum");
        call("MURMUR LEVEL READ two");
        call("MURMUR LEVEL");
        call("AUTH secret");
        call("CLIENT SETNAME me");
        call("SELECT 1");
        first.close();

        call("PING");

        assertThat(second.commands())
                .as("successful commands are replayed once each, in order of last use")
                .containsExactly(
                        "MURMUR LEVEL LEVEL quorum",
                        "MURMUR LEVEL READ two",
                        "MURMUR LEVEL",
                        "AUTH secret",
                        "CLIENT SETNAME me",
                        "PING");
        assertThat(notices).anyMatch(line -> line.endsWith("rejected AUTH: WRONGPASS no"));
        assertThat(notices).noneMatch(line -> line.contains("secret"));
    }

    @Test
    void restoresReadModeAfterFailover() throws IOException {
        discoverBothNodes();
        for (String mode : List.of("READONLY", "READWRITE", "READONLY")) {
            first.reply(mode, "+OK\r\n");
            call(mode);
        }
        first.close();

        call("PING");

        assertThat(second.commands()).containsExactly("READWRITE", "READONLY", "PING");
    }

    @Test
    void reportsEveryUnreachableNode() throws IOException {
        discoverBothNodes();
        first.close();
        second.close();

        assertThatThrownBy(() -> call("PING"))
                .isNotInstanceOf(ShellSession.ConnectionLostException.class)
                .hasMessageContaining("no node can be reached")
                .hasMessageContaining(first.address() + ": connection refused")
                .hasMessageContaining(second.address() + ": connection refused");
    }

    @Test
    void keepsCurrentNodeWhenSwitchFails() throws IOException {
        session.connect();
        session.connect(second.address());
        call("PING");
        assertThat(second.commands()).containsExactly("PING");

        first.close();
        assertThatThrownBy(() -> session.connect(first.address())).hasMessageContaining("cannot be reached");
        assertThat(session.currentAddress()).isEqualTo(second.address());
        assertThat(call("PING")).isEqualTo(new ServerReply.Status("PONG"));
    }

    @Test
    void interruptAbortsPendingCommand() throws Exception {
        session.connect();
        first.reply("SLOW", FakeServer.NO_REPLY);
        CountDownLatch ended = new CountDownLatch(1);
        List<Throwable> failures = new ArrayList<>();
        Thread.ofVirtual().start(() -> {
            try {
                call("SLOW");
            } catch (IOException e) {
                failures.add(e);
            }
            ended.countDown();
        });
        while (!first.commands().contains("SLOW")) {
            Thread.onSpinWait();
        }

        session.interrupt();
        ended.await();

        assertThat(failures).singleElement().asString().contains("interrupted; whether SLOW was executed is unknown");
    }

    @Test
    void handshakeSendsUserAndReportsAuthFailure() throws IOException {
        WireCredentials.Password user = new WireCredentials.Password("alice", "secret");
        try (ShellSession alice = session(user)) {
            alice.connect();
            assertThat(first.received().get(0)).isEqualTo("HELLO 3 AUTH alice secret");
        }

        first.reply("HELLO", "-WRONGPASS invalid username-password pair\r\n");
        try (ShellSession alice = session(user)) {
            assertThatThrownBy(alice::connect).hasMessageContaining("WRONGPASS");
        }
    }

    @Test
    void fallsBackToAuthWhenHelloIsUnsupported() throws IOException {
        first.reply("HELLO", "-ERR unknown command\r\n").reply("AUTH", "+OK\r\n");
        try (ShellSession alice = session(new WireCredentials.Password("alice", "secret"))) {
            alice.connect();
        }

        assertThat(first.commands()).containsExactly("AUTH alice secret");
    }

    @Test
    void skipsPushMessages() throws IOException {
        first.reply("GET", ">2\r\n+invalidate\r\n*0\r\n$1\r\nv\r\n");

        assertThat(((ServerReply.Bulk) call("GET k")).bytes()).asString().isEqualTo("v");
    }

    @Test
    void parsesNodes() {
        ServerReply reply = new ServerReply.ArrayReply(
                List.of(node("10.0.0.1", "7"), node("10.0.0.2", "70000"), node("", "7"), new ServerReply.Nil()));

        assertThat(ShellSession.nodes(reply)).containsExactly(new Address("10.0.0.1", 7));
        assertThat(ShellSession.nodes(new ServerReply.ErrorReply("ERR unknown command")))
                .isEmpty();
    }

    private static ServerReply node(String host, String port) {
        return new ServerReply.ArrayReply(List.of(bulk(host), bulk(port)));
    }

    private static ServerReply bulk(String text) {
        return new ServerReply.Bulk(ShellWords.bytes(text));
    }

    @Test
    void parsesAndFormatsAddresses() {
        assertThat(Address.parse("[::1]:6379"))
                .isEqualTo(new Address("::1", 6379))
                .hasToString("[::1]:6379");
        assertThat(Address.parse("node:1")).isEqualTo(new Address("node", 1)).hasToString("node:1");
        for (String wrong : List.of("node", ":1", "node:0", "node:65536", "node:x", "")) {
            assertThatThrownBy(() -> Address.parse(wrong)).hasMessageContaining("HOST:PORT");
        }
    }
}
