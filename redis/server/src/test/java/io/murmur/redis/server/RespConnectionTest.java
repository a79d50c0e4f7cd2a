package io.murmur.redis.server;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.datatypes.page.AtomicExecutor;
import io.murmur.fixtures.Await;
import io.murmur.model.ring.ClusterUsers;
import io.murmur.redis.command.Commands;
import io.murmur.redis.keyspace.InMemoryKeyspace;
import io.murmur.redis.monitor.SlowLog;
import io.murmur.redis.monitor.Statistics;
import io.murmur.redis.resp.ClusterErrors;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.ClientSession;
import io.murmur.redis.session.Command;
import io.murmur.redis.session.CommandCall;
import io.murmur.redis.session.CommandTable;
import io.murmur.redis.session.ServerMode;
import io.murmur.redis.session.StubCommands;
import io.murmur.redis.session.TrackingState;
import io.murmur.security.SecretHash;
import io.murmur.security.Security;
import io.murmur.security.SecuritySettings;
import io.murmur.spi.HeapShare;
import io.murmur.spi.timing.WaitCause;
import io.murmur.spi.timing.WaitRecorder;
import io.murmur.transport.ByteBudget;
import io.murmur.transport.ClientBuffers;
import io.murmur.transport.SystemClock;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests pipelining, backpressure and shutdown of a connection, using stub commands that the test completes explicitly.
 */
class RespConnectionTest {

    private static final byte[] LARGE_VALUE = new byte[100_000];
    private static final byte[] SMALL_VALUE = new byte[1000];

    /** More than a busy connection reads ahead. */
    private static final String BLANK_INPUT = " ".repeat(40_000);

    /** Stub writes complete later, so they cannot run in a transaction. {@link CommandSchedulerTest} has real ones. */
    private static final String UNBATCHED = "write,noscript,plain_write";

    private final Map<String, CommandCall> started = new LinkedHashMap<>();
    private final List<Integer> prefetchSizes = new ArrayList<>();
    private @Nullable String notReady;
    private long writeTimeoutNanos = Long.MAX_VALUE;

    private final List<Command> stubCommands = List.of(
            CommandTable.get("hello").withHandler(call -> call.reply(Reply.OK)),
            CommandTable.get("ping").withHandler(call -> call.reply(new Reply.Simple("PONG"))),
            CommandTable.get("get").withHandler(this::start),
            StubCommands.of("set -2 1 w " + UNBATCHED, this::start),
            CommandTable.get("mget").withHandler(this::start),
            StubCommands.of("del -2 1..-1 w " + UNBATCHED, this::start),
            StubCommands.of("all 1 - - -", this::start),
            StubCommands.of("long 2 1 r readonly", call -> call.reply(new Reply.Bulk(LARGE_VALUE))),
            StubCommands.of("xread 2 1 r readonly,blocking", call -> call.reply(new Reply.Bulk(LARGE_VALUE))),
            StubCommands.of("short 2 1 r readonly", call -> call.reply(new Reply.Bulk(SMALL_VALUE))),
            StubCommands.of("fail 1 - - -", call -> {
                throw new IllegalStateException("on purpose");
            }),
            CommandTable.get("multi").withHandler(call -> {
                call.session().transaction().open(null);
                call.reply(Reply.OK);
            }),
            CommandTable.get("exec").withHandler(call -> {
                call.session().endTransaction();
                start(call);
            }),
            CommandTable.get("client"),
            CommandTable.get("client|reply").withHandler(RespConnectionTest::reply),
            CommandTable.get("cluster"),
            CommandTable.get("cluster|nodes").withHandler(call -> call.reply(Reply.OK)),
            CommandTable.get("quit").withHandler(call -> {
                call.session().connection().closeAfterReplies();
                call.reply(Reply.OK);
            }));

    /** Simulates clients that have half-closed their connections while their requests are still unread. */
    private boolean hasClientDisconnected;

    /** The threshold is so high that only simulated pauses are detected. */
    private final ProcessPauseDetector pauses = pauseDetector(Duration.ofDays(1));

    private final ByteBudget budget = new ByteBudget(1 << 20, () -> false);
    private final ClientBuffers buffers = new ClientBuffers(20 << 20, System::nanoTime, line -> {});
    private final SlowLog slowLog = new SlowLog(Duration.ofMillis(50));
    private final RespServer server = server(1000, null);
    private final EmbeddedChannel channel = new EmbeddedChannel();

    RespConnectionTest() {
        channel.pipeline()
                .addLast(server.connection(
                        channel, ServerMode.CLUSTER, channel.eventLoop().ticker()::nanoTime));
        channel.pipeline().fireChannelActive();
    }

    private ProcessPauseDetector pauseDetector(Duration threshold) {
        return new ProcessPauseDetector(threshold, System.nanoTime(), (client, sinceNanos) -> hasClientDisconnected);
    }

    private RespServer server(int maxConnections, @Nullable Security security) {
        return server(maxConnections, security, pauses);
    }

    private RespServer server(int maxConnections, @Nullable Security security, ProcessPauseDetector detector) {
        Commands commands = new Commands(stubCommands);
        RespServer.Host host = new StubHost(new InMemoryKeyspace()) {
            @Override
            public @Nullable String notReadyBecause() {
                return notReady;
            }

            @Override
            public long writeTimeoutNanos() {
                return writeTimeoutNanos;
            }

            @Override
            public void prefetch(ClientSession session, List<byte[]> keys) {
                prefetchSizes.add(keys.size());
            }
        };
        return new RespServer(
                host,
                commands,
                new Statistics(commands, slowLog),
                security,
                () -> maxConnections,
                budget,
                buffers,
                detector);
    }

    private static Security openSecurity(Path folder) throws Exception {
        CertificateBuilder certificates = new CertificateBuilder().ecp256();
        X509Bundle root = certificates
                .copy()
                .subject("CN=ca")
                .setIsCertificateAuthority(true)
                .buildSelfSigned();
        X509Bundle nodeCertificate =
                certificates.subject("CN=a").addSanIpAddress("127.0.0.1").buildIssuedBy(root);
        Path trust = Files.writeString(folder.resolve("ca.pem"), root.getCertificatePEM());
        String password = SecretHash.OfPassword.create("secret", 1000).text();
        String users = "- name: alice\n  password: " + password + "\n  rights: { \"*\": [read, write] }\n";
        SecuritySettings files = new SecuritySettings(
                Files.writeString(folder.resolve("a.pem"), nodeCertificate.getCertificatePEM()),
                Files.writeString(folder.resolve("a.key"), nodeCertificate.getPrivateKeyPEM()),
                trust,
                trust,
                Files.writeString(folder.resolve("users.yaml"), users),
                null,
                false,
                false);
        Security opened = Security.open(files, "a", new SystemClock());
        opened.setClusterUsers(ClusterUsers.UNSET);
        return opened;
    }

    private void start(CommandCall call) {
        CommandRequest request = call.request();
        List<String> arguments = new ArrayList<>();
        for (int index = 0; index < request.size(); index++) {
            arguments.add(request.text(index));
        }
        started.put(String.join(" ", arguments), call);
    }

    private static void reply(CommandCall call) {
        if (call.request().is(2, "skip")) {
            call.session().skipNextReply();
            call.reply(Reply.NO_REPLY);
        } else {
            boolean isOn = call.request().is(2, "on");
            call.session().setReplyMode(isOn ? ClientSession.ReplyMode.ALL : ClientSession.ReplyMode.NONE);
            call.reply(isOn ? Reply.OK : Reply.NO_REPLY);
        }
    }

    /** Sends inline commands. */
    private void send(String... lines) {
        channel.writeInbound(Unpooled.copiedBuffer(String.join("\n", lines) + "\n", ISO_8859_1));
    }

    private void complete(String command) {
        CommandCall call = started.remove(command);
        if (call == null) {
            throw new AssertionError(command + " has not started; in flight: " + started.keySet());
        }
        call.reply(Reply.bulk(command));
        channel.runPendingTasks();
    }

    /** Returns the output since the previous call, with each CRLF replaced by {@code |}. */
    private String replies() {
        return repliesOf(channel);
    }

    private static String repliesOf(EmbeddedChannel client) {
        StringBuilder all = new StringBuilder();
        for (ByteBuf buffer = client.readOutbound(); buffer != null; buffer = client.readOutbound()) {
            all.append(buffer.toString(ISO_8859_1));
            buffer.release();
        }
        return all.toString().replace("\r\n", "|");
    }

    /** Lettuce requests the slot map only after all its connections are established. */
    @Test
    void repliesOfABlockShareTheWriteOfItsExec() {
        send("multi", "get a", "exec");
        assertThat(replies()).isEmpty();

        complete("exec");

        assertThat(replies()).isEqualTo("+OK|+QUEUED|$4|exec|");
    }

    @Test
    void earlierReplyDoesNotWaitForAnExec() {
        send("ping", "multi", "get a", "exec");

        assertThat(replies()).isEqualTo("+PONG|+OK|+QUEUED|");
    }

    @Test
    void drainWaitsForNewConnectionsIfClusterClientsExist() {
        Redirects.ClientRouting routing =
                channel.pipeline().get(RespConnection.class).routing();
        send("ping");
        EmbeddedChannel late = new EmbeddedChannel();
        late.pipeline().addLast(server.connection(late));
        late.pipeline().fireChannelActive();

        send("get a");

        assertThat(routing.isClusterAware()).isTrue();
        server.redirects().startRedirecting(RedirectsTest.targets("other"));
        long since = Duration.ofSeconds(2).toNanos();
        long now = System.nanoTime() + since;
        assertThat(server.areRedirectsPending(now, since)).isTrue();
        late.writeInbound(Unpooled.copiedBuffer("ping\r\n", StandardCharsets.UTF_8));
        assertThat(server.areRedirectsPending(now, since)).isFalse();
    }

    @Test
    void drainDoesNotWaitWithoutClusterClients() {
        server.redirects().startRedirecting(RedirectsTest.targets("other"));

        send("ping");

        assertThat(server.areRedirectsPending(System.nanoTime(), 0)).isFalse();
    }

    @Test
    void drainIgnoresStandalonePort() {
        EmbeddedChannel standalone = new EmbeddedChannel();
        standalone.pipeline().addLast(server.connection(standalone));
        server.redirects().startRedirecting(RedirectsTest.targets("other"));

        standalone.writeInbound(Unpooled.copiedBuffer("cluster nodes\r\nget a\r\n", StandardCharsets.UTF_8));

        assertThat(server.areRedirectsPending(System.nanoTime(), 0)).isFalse();
    }

    @Test
    void runsCommandsOfAClientWithoutRepliesInsteadOfRedirecting() {
        send("cluster nodes", "client reply off");
        server.redirects().startRedirecting(RedirectsTest.targets("other"));

        send("get a");

        assertThat(started.keySet()).containsExactly("get a");
    }

    @Test
    void runsACommandWithASkippedReplyInsteadOfRedirecting() {
        server.redirects().startRedirecting(RedirectsTest.targets("other"));

        send("client reply skip", "get a", "get b");

        assertThat(started.keySet()).containsExactly("get a");
    }

    @Test
    void drainDoesNotWaitWithoutAnotherNode() {
        send("cluster nodes");

        server.redirects().startRedirecting(Redirects.Targets.NONE);

        assertThat(server.areRedirectsPending(System.nanoTime(), 0)).isFalse();
    }

    @Test
    void drainWaitsUntilKeysStopIfSlotMapWasRequested() {
        long quiet = Duration.ofSeconds(2).toNanos();
        send("cluster nodes");
        server.redirects().startRedirecting(RedirectsTest.targets("other"));
        long beforeKey = System.nanoTime();
        assertThat(server.areRedirectsPending(beforeKey, 0)).isTrue();
        assertThat(server.areRedirectsPending(beforeKey + quiet, 0)).isFalse();

        send("get a");

        assertThat(replies()).contains("-MOVED ");
        assertThat(server.areRedirectsPending(beforeKey + quiet, 0)).isTrue();
        assertThat(server.areRedirectsPending(beforeKey, Duration.ofSeconds(8).toNanos()))
                .isFalse();
        assertThat(server.areRedirectsPending(System.nanoTime() + quiet, 0)).isFalse();
    }

    @Test
    void sendsRepliesInRequestOrder() {
        send("get a", "get b", "get c");
        assertThat(started.keySet()).containsExactly("get a", "get b", "get c");

        complete("get c");
        complete("get b");
        assertThat(replies()).isEmpty();
        complete("get a");
        assertThat(replies()).isEqualTo("$5|get a|$5|get b|$5|get c|");
    }

    @Test
    void coalescesRepliesIntoOneWrite() {
        send("ping", "ping", "ping");

        ByteBuf first = channel.readOutbound();
        assertThat(first.toString(ISO_8859_1)).isEqualTo("+PONG\r\n+PONG\r\n+PONG\r\n");
        assertThat(channel.outboundMessages()).isEmpty();
        first.release();
    }

    @Test
    void countsPipelinedCommandsByName() {
        List<String> lines = new ArrayList<>(Collections.nCopies(100, "short a"));
        lines.addAll(List.of("fail", "short b", "get c"));
        send(lines.toArray(new String[0]));
        complete("get c");

        assertThat(server.statistics().commands()).containsOnlyKeys("fail", "get", "short");
        assertThat(statisticsOf("short")).isEqualTo("101 calls, 0 failed");
        assertThat(statisticsOf("fail")).isEqualTo("1 calls, 1 failed");
        assertThat(statisticsOf("get")).isEqualTo("1 calls, 0 failed");
    }

    @Test
    void prefetchedReadsWaitForEarlierWrite() {
        send("set a", "get b", "get a", "get c", "set c", "get d", "ping");
        assertThat(started.keySet()).containsExactly("set a", "get b", "get c", "get d");
        assertThat(prefetchSizes).containsExactly(6);
        complete("set a");
        complete("get c");
        assertThat(started.keySet()).containsExactly("get b", "get d", "get a", "set c");
        List.copyOf(started.keySet()).forEach(this::complete);
        assertThat(replies()).isEqualTo("$5|set a|$5|get b|$5|get a|$5|get c|$5|set c|$5|get d|+PONG|");
    }

    @Test
    void stopsReadingWhenManyRequestsWait() {
        send("set a", "ping", "ping");
        assertThat(channel.config().isAutoRead()).isTrue();
        send(BLANK_INPUT);
        assertThat(channel.config().isAutoRead()).isFalse();
        complete("set a");
        assertThat(channel.config().isAutoRead()).isTrue();
    }

    @Test
    void sendsProtocolErrorAfterPrefetchedReads() {
        send("set a", "get b", "get a", "*1\r\n!\r");
        complete("set a");
        complete("get b");
        complete("get a");

        assertThat(replies()).isEqualTo("$5|set a|$5|get b|$5|get a|-ERR Protocol error: expected '$', got '!'|");
        assertThat(channel.isOpen()).isFalse();
    }

    @Test
    void doesNotPrefetchForUnauthenticatedClient(@TempDir Path folder) throws Exception {
        try (Security security = openSecurity(folder)) {
            EmbeddedChannel client = new EmbeddedChannel();
            RespConnection connection = server(10, security).connection(client);
            client.pipeline().addLast(connection);
            client.pipeline().fireChannelActive();

            client.writeInbound(Unpooled.copiedBuffer("get a\nget b\n", ISO_8859_1));
            assertThat(prefetchSizes).isEmpty();
            connection.setUser(security.users().named("alice"));
            client.writeInbound(Unpooled.copiedBuffer("get a\nget b\n", ISO_8859_1));
            assertThat(prefetchSizes).containsExactly(2);
        }
    }

    @Test
    void dropsQueuedReadsAfterKill() {
        send("set a", "get a", "ping", "get c");
        channel.pipeline().get(RespConnection.class).kill();
        complete("set a");
        assertThat(started.keySet()).isEmpty();
    }

    private String statisticsOf(String command) {
        Statistics.CommandStats counts =
                Objects.requireNonNull(server.statistics().commands().get(command));
        return counts.calls() + " calls, " + counts.failed() + " failed";
    }

    @Test
    void clusterPortKeepsTheOrderWithinEachSlot() {
        send("set {a}1", "get b", "get {a}2", "get c", "get {b}2");
        assertThat(started.keySet()).containsExactly("set {a}1", "get b", "get c");
        complete("set {a}1");
        assertThat(started.keySet()).containsExactly("get b", "get c", "get {a}2");
    }

    @Test
    void writeWaitsForAnyCommandOnSameKey() {
        send("mget x a", "set a");
        assertThat(started.keySet()).containsExactly("mget x a");
        complete("mget x a");
        send("set a 2");
        assertThat(started.keySet()).containsExactly("set a");
        complete("set a");
        assertThat(started.keySet()).containsExactly("set a 2");
    }

    @Test
    void writeWaitsForAllReadsOfSameKey() {
        send("get a", "GET a", "set b 1", "set a 1");
        complete("get a");
        assertThat(started.keySet()).containsExactly("set b 1", "GET a");
        complete("GET a");
        assertThat(started.keySet()).containsExactly("set b 1", "set a 1");
    }

    @Test
    void keylessCommandRunsExclusively() {
        send("get a", "all", "get b");
        assertThat(started.keySet()).containsExactly("get a");
        complete("get a");
        assertThat(started.keySet()).containsExactly("all");
        complete("all");
        assertThat(started.keySet()).containsExactly("get b");
    }

    @Test
    void protocolErrorClosesConnectionAfterPendingReplies() {
        send("get a", "*1\r\n$-5\r", "get b");
        assertThat(started.keySet()).containsExactly("get a");
        assertThat(channel.isOpen()).isTrue();

        complete("get a");
        assertThat(replies()).isEqualTo("$5|get a|-ERR Protocol error: invalid bulk length|");
        assertThat(channel.isOpen()).isFalse();
        assertThat(server.statistics().protocolErrors()).isEqualTo(1);
    }

    @Test
    void ignoresCommandsAfterQuit() {
        send("quit", "get a");
        assertThat(replies()).isEqualTo("+OK|");
        assertThat(started).isEmpty();
        assertThat(channel.isOpen()).isFalse();
    }

    @Test
    void sendsErrorsInRequestOrder() {
        send("get a", "what 1 2", "get", "client what", "fail", "ping");
        complete("get a");
        assertThat(replies())
                .isEqualTo("$5|get a|"
                        + "-ERR unknown command 'what', with args beginning with: '1' '2' |"
                        + "-ERR wrong number of arguments for 'get' command|"
                        + "-ERR unknown subcommand 'what'. Try CLIENT HELP.|"
                        + "-ERR internal error; see the node's log|"
                        + "+PONG|");
    }

    @Test
    void clientReplyOffAndSkipSuppressReplies() {
        send("client reply skip", "ping", "ping");
        assertThat(replies()).isEqualTo("+PONG|");
        send("client reply off", "ping", "what", "client reply skip", "ping");
        assertThat(replies()).isEmpty();
        send("client reply on", "ping");
        assertThat(replies()).isEqualTo("+OK|+PONG|");
    }

    @Test
    void clientReplySkipSuppressesAsynchronousReply() {
        send("client reply skip", "get a", "get b");
        complete("get a");
        complete("get b");
        assertThat(replies()).isEqualTo("$5|get b|");
    }

    @Test
    void rejectsKeyCommandsUntilNodeIsReady() {
        notReady = "no ring yet";
        send("ping", "get a");
        assertThat(replies()).isEqualTo("+PONG|-LOADING no ring yet|");
    }

    @Test
    void runsNoSuffixOfAPipelineIfTheNodeBecomesReady() {
        notReady = "no ring yet";
        send("set a 1", "all", "ping", "set b 1");
        notReady = null;
        started.values().iterator().next().reply(Reply.OK);
        channel.runPendingTasks();
        assertThat(started).hasSize(1);
        assertThat(replies()).endsWith("the command had no effect|");
    }

    @Test
    void closesConnectionOnHttpRequest() {
        send("POST / HTTP/1.1", "Host: localhost", "get a");
        assertThat(started).isEmpty();
        assertThat(channel.isOpen()).isFalse();
    }

    @Test
    void limitsCommandsInFlight() {
        String[] gets = new String[5000];
        for (int i = 0; i < gets.length; i++) {
            gets[i] = "get key-" + i;
        }
        send(gets);
        // The limit is 16 until the first replies lower the estimated reply size.
        assertThat(started).hasSize(16);
        assertThat(channel.config().isAutoRead()).isFalse();

        int maxInFlight = 0;
        for (String get : gets) {
            complete(get);
            maxInFlight = Math.max(maxInFlight, started.size());
        }
        assertThat(maxInFlight).isGreaterThan(500).isLessThanOrEqualTo(1024);
        assertThat(started).isEmpty();
        assertThat(channel.config().isAutoRead()).isTrue();
        assertThat(replies()).startsWith("$9|get key-0|").endsWith("$12|get key-4999|");
    }

    @Test
    void limitsRequestBytesInFlight() {
        // Small replies lower the size estimate, so that it allows hundreds of commands in flight.
        for (int i = 0; i < 100; i++) {
            send("ping");
        }
        replies();
        String value = "v".repeat(60_000);
        for (int i = 0; i < 400; i++) {
            send("set " + i + " " + value);
        }
        assertThat(started)
                .hasSize((int) Math.ceilDiv(HeapShare.PIPELINES.of(server.host().heapBytes()) / 2, value.length()));
        assertThat(channel.config().isAutoRead()).isFalse();

        for (int i = 0; i < 400; i++) {
            CommandCall call = Objects.requireNonNull(started.remove("set " + i + " " + value));
            call.reply(Reply.OK);
            channel.runPendingTasks();
        }
        assertThat(replies()).isEqualTo("+OK|".repeat(400));
        assertThat(channel.config().isAutoRead()).isTrue();
    }

    @Test
    void startsNoCommandWhileBufferedRepliesExceedLimit() {
        for (int i = 0; i < 100; i++) {
            send("ping");
        }
        replies();
        send("get a");
        send("long b\n".repeat(200).split("\n"));
        // A few replies of 100,000 bytes reach the limit while they wait for the first command.
        send("get c", BLANK_INPUT);
        assertThat(started.keySet()).containsExactly("get a");
        assertThat(channel.config().isAutoRead()).isFalse();

        complete("get a");
        replies();
        channel.runPendingTasks();
        assertThat(started.keySet()).containsExactly("get c");
    }

    @ParameterizedTest
    @ValueSource(strings = {"long a", "short a"})
    void appliesBackpressureWhenTheOutputBufferFills(String command) {
        // Flushes are suppressed, so the replies stay in the channel's output buffer.
        EmbeddedChannel slow = new EmbeddedChannel();
        slow.freezeTime();
        slow.config().setWriteBufferWaterMark(new WriteBufferWaterMark(100_000, 250_000));
        slow.pipeline().addFirst(new ChannelOutboundHandlerAdapter() {
            @Override
            public void flush(ChannelHandlerContext ctx) {}
        });
        slow.pipeline().addLast(server.connection(slow));
        slow.pipeline().fireChannelActive();

        slow.writeInbound(Unpooled.copiedBuffer((command + "\n").repeat(5000), ISO_8859_1));
        slow.runPendingTasks();

        assertThat(slow.config().isAutoRead()).isFalse();
        assertThat(slow.unsafe().outboundBuffer().totalPendingWriteBytes()).isLessThan(2_000_000);
        slow.close();
    }

    /** Connects a client that reads nothing until {@link #readAll} is called. */
    private EmbeddedChannel stalledClient() {
        EmbeddedChannel client = connect();
        client.freezeTime();
        client.pipeline().addFirst(new ChannelOutboundHandlerAdapter() {
            @Override
            public void flush(ChannelHandlerContext context) {}
        });
        return client;
    }

    private static String readAll(EmbeddedChannel client) {
        client.pipeline().removeFirst();
        client.flushOutbound();
        return repliesOf(client);
    }

    @Test
    void buffersThePipelineOfAClientThatSendsEverythingBeforeItReads() {
        EmbeddedChannel client = stalledClient();
        write(client, "short a\n".repeat(200));
        advance(client, 1);
        for (String part : List.of("pi", "ng\n*1\r\n$4\r", "\nping\r\n", "ping\n")) {
            assertThat(client.config().isAutoRead()).isTrue();
            write(client, part);
        }

        assertThat(readAll(client)).isEqualTo(("$1000|" + "\0".repeat(1000) + "|").repeat(200) + "+PONG|".repeat(3));
        assertThat(buffers.usedBytes()).isZero();
    }

    @Test
    void closesWithAnErrorWhenThePipelineExceedsTheLimit() {
        EmbeddedChannel client = stalledClient();
        write(client, "long a\n");
        advance(client, 1);
        write(client, "set a 1\n".repeat(1_400_000));
        assertThat(client.config().isAutoRead()).isFalse();
        assertThat(buffers.usedBytes()).isGreaterThan(10 << 20);

        for (int check = 1; check < 50; check++) {
            advance(client, 1);
        }

        assertThat(client.config().isAutoRead())
                .as("the client can finish sending")
                .isTrue();
        assertThat(readAll(client)).startsWith("$100000|").contains("|-ERR pipeline too long: 10 MiB");
        assertThat(client.isOpen()).isFalse();
        assertThat(started).isEmpty();
        assertThat(buffers.usedBytes()).isZero();
    }

    @ParameterizedTest
    @ValueSource(ints = {1_000, 100_000})
    void unreadPushMessagesHaveATotalLimitAndDoNotAffectOtherClients(int size) {
        List<EmbeddedChannel> clients = new ArrayList<>();
        for (int i = 0; i < 20; i++) {
            EmbeddedChannel client = stalledClient();
            clients.add(client);
            RespConnection connection = client.pipeline().get(RespConnection.class);
            for (int sent = 0; sent < 2_500_000; sent += size) {
                connection.push(new Reply.Bulk(new byte[size]));
            }
        }

        assertThat(clients).filteredOn(EmbeddedChannel::isOpen).hasSizeBetween(5, 8);
        send("long a");
        assertThat(replies()).startsWith("$100000|");
        clients.forEach(EmbeddedChannel::close);
    }

    @Test
    void rejectsAReplyThatExceedsTheBuffersWithoutDisconnectingAnyone() {
        EmbeddedChannel other = stalledClient();
        write(other, "long a\n");
        send("mget a b");

        started.values()
                .forEach(call -> call.reply(new Reply.Array(Collections.nCopies(250, new Reply.Bulk(LARGE_VALUE)))));
        channel.runPendingTasks();

        assertThat(List.of(channel, other)).allMatch(EmbeddedChannel::isOpen);
        assertThat(replies()).startsWith("-ERR the reply exceeds 10 MiB");
        other.close();
    }

    @Test
    void slowReadersDoNotBlockLargeRepliesAndStayConnected() {
        List<EmbeddedChannel> clients =
                IntStream.range(0, 21).mapToObj(i -> stalledClient()).toList();
        clients.forEach(client -> write(client, "long a\n"));
        channel.freezeTime();
        send("long a", "ping");
        advance(channel, 1);
        assertThat(replies()).isEmpty();

        clients.forEach(client -> advance(client, 5));

        assertThat(clients).isNotEmpty().allMatch(EmbeddedChannel::isOpen);
        advance(channel, 1);
        channel.runPendingTasks();
        assertThat(replies()).startsWith("$100000|").endsWith("|+PONG|");
        clients.forEach(EmbeddedChannel::close);
    }

    // ---- the slow log

    /** Returns the slow commands, oldest first, with their duration, queueing time and disk time in milliseconds. */
    private List<String> slowCommands() {
        return slowLog.latest(100).reversed().stream()
                .map(entry -> new String(entry.request().arguments().get(1), ISO_8859_1) + " "
                        + entry.times().nanos() / 1_000_000 + " queue "
                        + entry.times().queueNanos() / 1_000_000 + " disk "
                        + entry.times().diskNanos() / 1_000_000)
                .toList();
    }

    private void waitForDisk(WaitRecorder waits, int millis) {
        Runnable end = waits.afterWait(WaitCause.DISK, channel.eventLoop().ticker()::nanoTime, () -> {});
        channel.advanceTimeBy(millis, TimeUnit.MILLISECONDS);
        end.run();
    }

    @Test
    void logsSlowCommandAndOneOfThoseQueuedBehindIt() {
        channel.freezeTime();
        send("set a", "short a", "short b", "short c");
        waitForDisk(Objects.requireNonNull(started.get("set a")).waits(), 70);
        channel.advanceTimeBy(10, TimeUnit.MILLISECONDS);
        complete("set a");
        channel.advanceTimeBy(1, TimeUnit.SECONDS);
        send("short d");

        assertThat(slowCommands())
                .hasSize(2)
                .startsWith("a 80 queue 0 disk 70")
                .last()
                .asString()
                .endsWith(" 80 queue 80 disk 0");
    }

    @Test
    void logsStreamedReplyOnceWithTheTimeOfAllParts() {
        channel.freezeTime();
        StubParts parts = stream(channel, 3);
        for (int part = 0; part < 3; part++) {
            assertThat(slowCommands()).isEmpty();
            waitForDisk(parts.waits, 30);
            parts.complete(channel, Reply.array(Reply.ONE));
        }

        assertThat(slowCommands()).containsExactly("a 90 queue 0 disk 90");
    }

    @Test
    void slowReaderDoesNotMakeStreamedCommandSlow() {
        EmbeddedChannel slow = stalledClient();
        slow.freezeTime();
        StubParts parts = stream(slow, 2);
        slow.advanceTimeBy(60, TimeUnit.MILLISECONDS);
        parts.complete(slow, Reply.array(new Reply.Bulk(LARGE_VALUE)));
        slow.advanceTimeBy(2, TimeUnit.SECONDS);
        slow.close();

        assertThat(slowCommands()).containsExactly("a 60 queue 0 disk 0");
    }

    @Test
    void logsSlowCommandWhoseClientHasGivenUp() {
        channel.freezeTime();
        send("get a");
        channel.advanceTimeBy(2, TimeUnit.SECONDS);
        channel.close();
        complete("get a");

        assertThat(slowCommands()).containsExactly("a 2000 queue 0 disk 0");
    }

    @Test
    void blockedTimeMakesNeitherTheCommandNorItsSuccessorSlow() {
        channel.freezeTime();
        send("all", "short a");
        ClientSession session = Objects.requireNonNull(started.get("all")).session();
        // The session measures with the system clock, which has advanced by at least as much as the test's clock.
        session.block(isError -> {});
        long startNanos = System.nanoTime();
        Await.until("the command has been blocked for a while", () -> System.nanoTime() - startNanos > 60_000_000);
        channel.advanceTimeBy(60, TimeUnit.MILLISECONDS);
        session.block(null);
        complete("all");

        assertThat(replies()).contains("$1000|");
        assertThat(slowCommands()).isEmpty();
    }

    @Test
    void waitForRequestMemoryCountsAsQueueing() {
        write(channel, set("a", 700_000));
        EmbeddedChannel other = stalledClient();
        other.freezeTime();
        write(other, set("b", 700_000));
        other.advanceTimeBy(300, TimeUnit.MILLISECONDS);
        started.values().iterator().next().reply(Reply.OK);
        started.clear();
        other.runPendingTasks();
        started.values().iterator().next().reply(Reply.OK);

        assertThat(slowCommands()).contains("b 300 queue 300 disk 0");
        other.close();
    }

    // ---- large replies

    /** Parts that the test completes explicitly. */
    private static final class StubParts implements Reply.Parts {
        private final Queue<Consumer<Reply>> requests = new ArrayDeque<>();
        private int remaining;
        private int retained;
        private WaitRecorder waits = WaitRecorder.NONE;

        StubParts(int count) {
            remaining = count;
        }

        @Override
        public boolean hasNext() {
            return remaining > 0;
        }

        @Override
        public void next(WaitRecorder waits, Consumer<Reply> callback) {
            this.waits = waits;
            requests.add(callback);
        }

        @Override
        public void retain() {
            retained++;
        }

        @Override
        public long heapBytes() {
            return 0;
        }

        void complete(EmbeddedChannel client, Reply part) {
            remaining -= part instanceof Reply.Failed ? 0 : 1;
            requests.remove().accept(part);
            client.runPendingTasks();
        }
    }

    /** Sends a command, and completes it with a reply. */
    private void answer(EmbeddedChannel client, String command, Reply reply) {
        write(client, command + "\n");
        Objects.requireNonNull(started.remove(command)).reply(reply);
        client.runPendingTasks();
    }

    /** Answers a read with a streamed array that has one element in each part. */
    private StubParts stream(EmbeddedChannel client, int size) {
        StubParts parts = new StubParts(size);
        answer(client, "get a", new Reply.Streamed(size, parts));
        return parts;
    }

    @Test
    void laterRepliesAndPushMessagesFollowAStreamedReply() {
        send("get a", "get b");
        complete("get b");
        StubParts parts = new StubParts(2);
        Objects.requireNonNull(started.remove("get a")).reply(Reply.array(new Reply.Streamed(2, parts), Reply.OK));
        parts.complete(channel, Reply.array(Reply.ZERO));
        channel.pipeline().get(RespConnection.class).push(Reply.bulk("push"));
        send("get c");
        assertThat(started).isEmpty();

        parts.complete(channel, Reply.array(Reply.ONE));

        assertThat(replies()).isEqualTo("*2|*2|:0|:1|+OK|$5|get b|$4|push|");
        assertThat(started).containsOnlyKeys("get c");
    }

    @Test
    void readsTheNextPartOnlyWhenTheClientHasRead() {
        EmbeddedChannel client = stalledClient();
        StubParts parts = stream(client, 2);
        parts.complete(client, Reply.array(new Reply.Bulk(LARGE_VALUE)));
        advance(client, 5);
        assertThat(parts.requests).isEmpty();
        assertThat(parts.retained).isOne();

        assertThat(readAll(client)).startsWith("*2|$100000|");
        client.runPendingTasks();
        parts.complete(client, Reply.array(Reply.ONE));
        advance(client, 5);

        assertThat(repliesOf(client)).isEqualTo(":1|");
        assertThat(parts.retained).isOne();
    }

    @Test
    void retriesAPartThatFailsTemporarily() {
        channel.freezeTime();
        StubParts parts = stream(channel, 2);
        parts.complete(channel, Reply.array(Reply.ZERO));
        parts.complete(channel, Reply.error("CLUSTERDOWN no replica"));
        advance(channel, 1);
        parts.complete(channel, Reply.array(Reply.ONE));

        assertThat(replies()).isEqualTo("*2|:0|:1|");
    }

    /** Anything else that followed would be taken for the missing elements. */
    @Test
    void disconnectsWhenAPartCannotBeRead() {
        StubParts parts = stream(channel, 2);
        send("ping");
        parts.complete(channel, Reply.array(Reply.ZERO));
        parts.complete(channel, Reply.error("IOERR missing page"));

        assertThat(replies()).isEqualTo("*2|:0|");
        assertThat(channel.isOpen()).isFalse();
    }

    @Test
    void stopsRetainingPagesForAClientThatNeverReads() {
        EmbeddedChannel client = stalledClient();
        StubParts parts = stream(client, 2);
        parts.complete(client, Reply.array(new Reply.Bulk(LARGE_VALUE)));
        for (int check = 0; check < 70; check++) {
            advance(client, 5);
        }

        assertThat(client.isOpen()).isFalse();
        assertThat(parts.retained).isEqualTo(59);
    }

    @Test
    void completesAStreamedReplyBeforeClosing() {
        channel.freezeTime();
        StubParts parts = stream(channel, 1);
        server.drain(Redirects.Targets.NONE);
        channel.runPendingTasks();
        advance(channel, 6);
        assertThat(server.hasPendingReplies()).isTrue();

        parts.complete(channel, Reply.array(Reply.ONE));

        assertThat(replies()).isEqualTo("*1|:1|");
        assertThat(channel.isOpen()).isFalse();
    }

    /** Returns a reply that exceeds the limit for the buffers of all clients. */
    private static Reply hugeReply() {
        return new Reply.Array(Collections.nCopies(25_000, new Reply.Bulk(SMALL_VALUE)));
    }

    @Test
    void hugeReplyToAWriteDisconnectsNobody() {
        EmbeddedChannel other = stalledClient();
        write(other, "long a\n");
        EmbeddedChannel client = stalledClient();
        answer(client, "set a", hugeReply());
        assertThat(List.of(client, other)).allMatch(EmbeddedChannel::isOpen);
        assertThat(channel.pipeline().get(RespConnection.class).tryReserveReply(1))
                .isFalse();

        long length = readAll(client).length();
        while (!server.replyBudget().hasCapacity()) {
            client.runPendingTasks();
            length += repliesOf(client).length();
        }

        assertThat(length).isEqualTo("*25000|".length() + 25_000L * "$1000||".length() + 25_000_000);
        other.close();
    }

    /** Lets a client of {@link #stalledClient} read one window of its reply in each second. */
    private static String readSlowly(EmbeddedChannel client, int seconds) {
        StringBuilder read = new StringBuilder();
        for (int second = 0; second < seconds; second++) {
            client.unsafe().flush();
            read.append(repliesOf(client));
            client.runPendingTasks();
            advance(client, 1);
        }
        return read.toString();
    }

    @Test
    void slowReaderOfALargeReplyYieldsTheBudgetAndReceivesEverything() {
        EmbeddedChannel slow = stalledClient();
        answer(slow, "mget a", new Reply.Array(Collections.nCopies(3000, new Reply.Bulk(SMALL_VALUE))));
        channel.freezeTime();
        send("long a");
        assertThat(replies()).isEmpty();

        String read = readSlowly(slow, 5);
        advance(channel, 1);
        channel.runPendingTasks();

        assertThat(replies()).startsWith("$100000|");
        assertThat(buffers.usedBytes()).isGreaterThan(3_000_000);
        assertThat(read + readSlowly(slow, 100)).hasSize("*3000|".length() + 3000 * ("$1000||".length() + 1000));
        assertThat(buffers.usedBytes()).isZero();
    }

    @Test
    void slowReaderOfAHugeReplyIsDisconnectedOnlyIfOthersNeedTheMemory() {
        EmbeddedChannel slow = stalledClient();
        answer(slow, "set a", hugeReply());
        readSlowly(slow, 60);
        assertThat(slow.isOpen()).isTrue();

        channel.freezeTime();
        send("long a");
        readSlowly(slow, 5);
        advance(channel, 1);
        channel.runPendingTasks();

        assertThat(slow.isOpen()).isFalse();
        assertThat(replies()).startsWith("$100000|");
    }

    @Test
    void readerOfAHugeReplyHasTenSecondsWhileOthersWait() {
        EmbeddedChannel slow = stalledClient();
        answer(slow, "set a", hugeReply());
        send("long a");

        readSlowly(slow, 9);
        assertThat(slow.isOpen()).isTrue();
        readSlowly(slow, 1);
        assertThat(slow.isOpen()).isFalse();
    }

    @Test
    void unreadRepliesToWritesHaveATotalLimit() {
        List<EmbeddedChannel> clients = List.of(stalledClient(), stalledClient());
        clients.forEach(client -> answer(client, "set a", hugeReply()));

        assertThat(clients).filteredOn(EmbeddedChannel::isOpen).containsExactly(clients.getFirst());
        clients.getFirst().close();
        assertThat(server.replyBudget().hasCapacity()).isTrue();
    }

    @Test
    void repeatsACommandThatLacksMemoryWhileItsClientIsConnected() {
        Reply error = ClusterErrors.reply(AtomicExecutor.BUDGET_EXHAUSTED, false);
        channel.freezeTime();
        answer(channel, "set a", error);
        send("get a");
        advance(channel, 1);
        assertThat(started).containsOnlyKeys("set a");
        assertThat(replies()).isEmpty();

        advance(channel, 1);
        Objects.requireNonNull(started.remove("set a")).reply(error);
        halfClose(channel);
        advance(channel, 1);
        channel.runPendingTasks();

        assertThat(started).containsOnlyKeys("get a");
        assertThat(replies()).startsWith("-TRYAGAIN");
    }

    @Test
    void stopsWaitingForMemoryAfterTheWriteTimeout() {
        writeTimeoutNanos = 0;

        answer(channel, "set a", ClusterErrors.reply(AtomicExecutor.BUDGET_EXHAUSTED, false));

        assertThat(replies()).startsWith("-TRYAGAIN");
    }

    @Test
    void keepsTheReplyOfABlockingReadInsteadOfRepeatingIt() {
        List<EmbeddedChannel> clients =
                IntStream.range(0, 21).mapToObj(i -> stalledClient()).toList();
        clients.forEach(client -> write(client, "long a\n"));
        assertThat(server.replyBudget().hasCapacity()).isFalse();

        send("xread a");

        assertThat(replies()).startsWith("$100000|");
        clients.forEach(EmbeddedChannel::close);
    }

    @Test
    void reservationEndsWithItsCommand() {
        send("all");
        assertThat(channel.pipeline().get(RespConnection.class).tryReserveReply(100 << 20))
                .isTrue();
        assertThat(server.replyBudget().hasCapacity()).isFalse();

        complete("all");

        assertThat(server.replyBudget().hasCapacity()).isTrue();
    }

    @Test
    @Tag("slow")
    void largeMessageIsNotCopiedForEachTlsSubscriber() throws Exception {
        X509Bundle certificate = new CertificateBuilder()
                .ecp256()
                .subject("CN=a")
                .setIsCertificateAuthority(true)
                .buildSelfSigned();
        SslContext serverTls =
                SslContextBuilder.forServer(certificate.toKeyManagerFactory()).build();
        SslContext clientTls = SslContextBuilder.forClient()
                .trustManager(certificate.toTrustManagerFactory())
                .endpointIdentificationAlgorithm(null)
                .build();
        Map<EmbeddedChannel, EmbeddedChannel> subscribers = new LinkedHashMap<>();
        for (int i = 0; i < 12; i++) {
            EmbeddedChannel socket = new EmbeddedChannel(serverTls.newHandler(channel.alloc()));
            socket.pipeline().addLast(server.connection(socket));
            EmbeddedChannel peer = new EmbeddedChannel(clientTls.newHandler(channel.alloc()));
            exchange(socket, peer);
            socket.pipeline().addFirst(new ChannelOutboundHandlerAdapter() {
                @Override
                public void flush(ChannelHandlerContext context) {}
            });
            subscribers.put(socket, peer);
        }
        String text = "0123456789".repeat(200_000);
        Reply message = Reply.bulk(text);

        subscribers
                .keySet()
                .forEach(socket -> socket.pipeline().get(RespConnection.class).push(message));

        assertThat(subscribers.keySet()).isNotEmpty().allMatch(EmbeddedChannel::isOpen);
        assertThat(buffers.usedBytes()).isBetween(2_000_000L, 3_000_000L);
        EmbeddedChannel reader = subscribers.keySet().iterator().next();
        reader.pipeline().removeFirst();
        reader.flushOutbound();
        assertThat(exchange(reader, Objects.requireNonNull(subscribers.get(reader))))
                .isEqualTo("$2000000\r\n" + text + "\r\n");
        subscribers.keySet().forEach(socket -> socket.pipeline().firstContext().close());
        assertThat(buffers.usedBytes()).isZero();
    }

    /** Moves the output of two channels to each other until there is none, and returns what the peer has received. */
    private static String exchange(EmbeddedChannel socket, EmbeddedChannel peer) {
        do {
            while (!peer.outboundMessages().isEmpty()) {
                socket.writeInbound(peer.<Object>readOutbound());
            }
            while (!socket.outboundMessages().isEmpty()) {
                peer.writeInbound(socket.<Object>readOutbound());
            }
            socket.runPendingTasks();
        } while (!peer.outboundMessages().isEmpty()
                || !socket.outboundMessages().isEmpty());
        StringBuilder received = new StringBuilder();
        for (ByteBuf buffer = peer.readInbound(); buffer != null; buffer = peer.readInbound()) {
            received.append(buffer.toString(ISO_8859_1));
            buffer.release();
        }
        return received.toString();
    }

    @Test
    void startsNoCommandWhilePaused() {
        CompletableFuture<String> ready = new CompletableFuture<>();
        channel.pipeline().get(RespConnection.class).pauseUntil(ready);
        send("ping");
        assertThat(replies()).isEmpty();

        ready.complete("");
        channel.runPendingTasks();
        assertThat(replies()).isEqualTo("+PONG|");
    }

    @Test
    void closesNewConnectionDuringShutdown() {
        server.drain(Redirects.Targets.NONE);
        EmbeddedChannel late = new EmbeddedChannel();
        late.pipeline().addLast(server.connection(late));
        late.pipeline().fireChannelActive();

        assertThat(late.<Object>readOutbound()).isNull();
        assertThat(late.isOpen()).isFalse();
    }

    /** A client that has sent only its handshake may be about to request the slot map. */
    @Test
    void connectionCountsAsNewUntilFirstCommandOrTimeout() {
        RespConnection connection = channel.pipeline().get(RespConnection.class);
        long now = System.nanoTime();

        assertThat(connection.isAwaitingFirstCommand(now)).isTrue();
        send("hello 3");
        assertThat(connection.isAwaitingFirstCommand(now)).isTrue();
        assertThat(connection.isAwaitingFirstCommand(
                        now + Duration.ofSeconds(13).toNanos()))
                .isFalse();
        send("ping");
        assertThat(connection.isAwaitingFirstCommand(now)).isFalse();
    }

    @Test
    void drainCompletesReceivedCommands() {
        send("set a 1", "set a 2", "get a", "set b");
        channel.writeInbound(Unpooled.copiedBuffer("set c", ISO_8859_1));
        server.drain(Redirects.Targets.NONE);
        channel.runPendingTasks();

        assertThat(channel.config().isAutoRead()).isFalse();
        assertThat(server.hasPendingReplies()).isTrue();
        complete("set a 1");
        complete("set a 2");
        complete("get a");
        assertThat(channel.isOpen()).isTrue();
        complete("set b");
        assertThat(started).isEmpty();
        assertThat(replies()).isEqualTo("$7|set a 1|$7|set a 2|$5|get a|$5|set b|");
        assertThat(channel.isOpen()).isFalse();
        assertThat(server.hasPendingReplies()).isFalse();
    }

    @Test
    void drainClosesConnectionAfterLastReply() {
        send("set a 1");
        server.drain(Redirects.Targets.NONE);
        channel.runPendingTasks();
        assertThat(channel.isOpen()).isTrue();
        complete("set a 1");

        assertThat(replies()).isEqualTo("$7|set a 1|");
        assertThat(channel.isOpen()).isFalse();
    }

    @Test
    void drainInvalidatesClientCacheAfterLastReply() {
        ClientSession session = channel.pipeline().get(RespConnection.class).session();
        session.setProtocol(3);
        server.tracking().start(session, new TrackingState.Options(0, null, TrackingState.Mode.ALL, false), () -> {});
        send("get a");
        server.drain(Redirects.Targets.NONE);
        channel.runPendingTasks();
        complete("get a");

        assertThat(replies()).isEqualTo("$5|get a|>2|$10|invalidate|_|");
    }

    @Test
    void drainStartsNoCommandAfterTimeout() {
        channel.freezeTime();
        send("set a 1", "set a 2", "ping");
        server.drain(Redirects.Targets.NONE);
        channel.runPendingTasks();
        advance(channel, 6);

        complete("set a 1");
        assertThat(started).isEmpty();
        assertThat(replies()).isEqualTo("$7|set a 1|-TRYAGAIN the connection is closing; the command had no effect|");
        assertThat(channel.isOpen()).isFalse();
    }

    // ---- pauses of this process

    private void pause() {
        pause(2);
    }

    private void pause(int untilDays) {
        pauses.lastPauseEnd(System.nanoTime() + Duration.ofDays(untilDays).toNanos());
    }

    @Test
    void dropsCommandsOfClientThatDisconnectedDuringPause() {
        send("get a");
        pause();
        hasClientDisconnected = true;
        send("set a 1", "set b 1", "ping");
        complete("get a");

        assertThat(started).isEmpty();
        assertThat(replies()).isEqualTo("$5|get a|");
        assertThat(channel.isOpen()).isFalse();
    }

    @Test
    void dropsCommandsQueuedBeforePauseIfClientDisconnected() {
        send("set a 1", "set a 2", "ping", "set b 1");
        pause();
        hasClientDisconnected = true;
        complete("set a 1");

        assertThat(started).isEmpty();
        assertThat(channel.isOpen()).isFalse();
    }

    @Test
    void abandonedCommandCannotWrite() {
        send("set a 1");
        CommandCall call = Objects.requireNonNull(started.get("set a 1"));
        pause();
        assertThatCode(call::nanosForWrite).doesNotThrowAnyException();

        pause(4);
        hasClientDisconnected = true;

        assertThatThrownBy(call::nanosForWrite).isInstanceOf(CommandException.class);
        assertThatThrownBy(call::nanosForWrite).isInstanceOf(CommandException.class);
    }

    @Test
    void detectsAbandonedConnectionOpenedDuringPause() {
        pause();
        hasClientDisconnected = true;
        EmbeddedChannel late = connect();
        write(late, "set a 1\n");

        assertThat(started).isEmpty();
        assertThat(late.isOpen()).isFalse();
    }

    @Test
    void servesClientStillConnectedAfterPause() {
        pause();
        send("set a 1", "set b 1");
        // The client was still connected after the pause, so a later half-close does not abandon its commands.
        hasClientDisconnected = true;
        send("set c 1");
        complete("set a 1");
        complete("set b 1");
        complete("set c 1");

        assertThat(replies()).isEqualTo("$7|set a 1|$7|set b 1|$7|set c 1|");
    }

    private static void halfClose(EmbeddedChannel client) {
        client.pipeline().fireUserEventTriggered(ChannelInputShutdownEvent.INSTANCE);
    }

    @Test
    void repliesAfterImmediateHalfClose() {
        send("ping");
        hasClientDisconnected = true;
        send("set a 1", "set a 2");
        halfClose(channel);
        complete("set a 1");
        assertThat(channel.isOpen()).isTrue();
        complete("set a 2");

        assertThat(replies()).isEqualTo("+PONG|$7|set a 1|$7|set a 2|");
        assertThat(channel.isOpen()).isFalse();
    }

    @Test
    void repliesAfterHalfCloseDelayedByBackpressure() {
        send("set a 1", "ping", BLANK_INPUT, "set a 2", "set a 3");
        assertThat(channel.config().isAutoRead()).isFalse();
        channel.advanceTimeBy(2, TimeUnit.DAYS);
        complete("set a 1");
        assertThat(channel.config().isAutoRead()).isTrue();
        halfClose(channel);
        assertThat(channel.isOpen()).isTrue();
        complete("set a 2");
        complete("set a 3");

        assertThat(replies()).isEqualTo("$7|set a 1|+PONG|$7|set a 2|$7|set a 3|");
        assertThat(channel.isOpen()).isFalse();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void runsDelayedCommandAfterHalfCloseUnlessTheClientMayHaveTimedOut(boolean hasWaited) {
        send("set a 1", "set b 1", "del a b");
        channel.advanceTimeBy(hasWaited ? 2 : 0, TimeUnit.SECONDS);
        hasClientDisconnected = true;
        halfClose(channel);
        channel.advanceTimeBy(1, TimeUnit.SECONDS);
        complete("set a 1");
        channel.advanceTimeBy(1, TimeUnit.SECONDS);
        complete("set b 1");

        assertThat(started).hasSize(hasWaited ? 0 : 1);
        assertThat(channel.isOpen()).isEqualTo(!hasWaited);
    }

    @Test
    void runsCommandsWithoutRepliesAfterAnyDelay() {
        pause();
        hasClientDisconnected = true;
        send("client reply off", "set a 1", "del a b");
        channel.advanceTimeBy(2, TimeUnit.DAYS);
        halfClose(channel);
        complete("set a 1");
        complete("del a b");

        assertThat(channel.isOpen()).isFalse();
    }

    @Test
    void dropsQueuedCommandsAfterLateHalfClose() {
        EmbeddedChannel client = new EmbeddedChannel();
        client.pipeline().addLast(server(10, null, pauseDetector(Duration.ZERO)).connection(client));
        client.pipeline().fireChannelActive();
        write(client, "set a 1\nset a 2\n");
        halfClose(client);
        complete("set a 1");

        assertThat(started).isEmpty();
        assertThat(client.isOpen()).isFalse();
    }

    // ---- memory budget for large requests

    private static String set(String key, int length) {
        return "*3\r\n$3\r\nSET\r\n$1\r\n" + key + "\r\n$" + length + "\r\n" + "x".repeat(length) + "\r\n";
    }

    private EmbeddedChannel connect() {
        EmbeddedChannel other = new EmbeddedChannel();
        other.pipeline()
                .addLast(server.connection(
                        other, ServerMode.STANDALONE, other.eventLoop().ticker()::nanoTime));
        other.pipeline().fireChannelActive();
        return other;
    }

    private static void write(EmbeddedChannel to, String text) {
        to.writeInbound(Unpooled.copiedBuffer(text, ISO_8859_1));
        to.runPendingTasks();
    }

    @Test
    void onlyLargeRequestsWaitForMemory() {
        write(channel, set("a", 700_000));
        String second = set("b", 700_000);
        EmbeddedChannel other = connect();
        write(other, second.substring(0, 100_000));
        assertThat(other.config().isAutoRead()).isFalse();
        assertThat(budget.reservedBytes()).isEqualTo(700_000);

        EmbeddedChannel small = connect();
        write(small, "get s\n");
        assertThat(started).containsKey("get s");

        complete(started.keySet().iterator().next());
        other.runPendingTasks();
        assertThat(other.config().isAutoRead()).isTrue();
        assertThat(budget.reservedBytes()).isEqualTo(700_000);
        write(other, second.substring(100_000));
        assertThat(started).hasSize(2);
        // After a disconnect, the memory stays reserved until the command in flight completes.
        other.close();
        assertThat(budget.reservedBytes()).isEqualTo(700_000);
        complete(started.keySet().stream()
                .filter(each -> each.startsWith("SET"))
                .findFirst()
                .orElseThrow());
        assertThat(budget.reservedBytes()).isZero();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void largeRequestWaitsForMemoryAsLongAsItsClientDoes(boolean hasGivenUp) {
        write(channel, set("a", 700_000));
        EmbeddedChannel other = connect();
        write(other, set("b", 700_000));
        advance(other, 60);
        assertThat(other.config().isAutoRead()).isFalse();
        hasClientDisconnected = hasGivenUp;

        complete(started.keySet().iterator().next());
        other.runPendingTasks();

        assertThat(started).hasSize(hasGivenUp ? 0 : 1);
        other.close();
    }

    @Test
    void releasesMemoryOnDisconnectDuringLargeRequest() {
        write(channel, set("a", 700_000).substring(0, 300_000));
        assertThat(budget.reservedBytes()).isEqualTo(700_000);
        EmbeddedChannel other = connect();
        write(other, set("b", 700_000).substring(0, 300_000));

        other.close();
        channel.close();
        assertThat(budget.reservedBytes()).isZero();
    }

    @Test
    void rejectsConnectionOverLimit() {
        RespServer small = server(1, null);
        EmbeddedChannel first = new EmbeddedChannel();
        first.pipeline().addLast(small.connection(first));
        first.pipeline().fireChannelActive();
        EmbeddedChannel second = new EmbeddedChannel();
        second.pipeline().addLast(small.connection(second));
        second.pipeline().fireChannelActive();

        ByteBuf error = second.readOutbound();
        assertThat(error.toString(ISO_8859_1)).isEqualTo("-ERR max number of clients reached\r\n");
        error.release();
        assertThat(second.isOpen()).isFalse();
        assertThat(small.count()).isEqualTo(1);
        first.close();
        assertThat(small.count()).isZero();
    }

    @Test
    void logoutRestartsAuthenticationTimeout(@TempDir Path folder) throws Exception {
        try (Security security = openSecurity(folder)) {
            EmbeddedChannel client = new EmbeddedChannel();
            client.freezeTime();
            RespConnection connection = server(10, security).connection(client);
            client.pipeline().addLast(connection);
            client.pipeline().fireChannelActive();

            IntStream.range(0, 9).forEach(second -> advance(client, 1));
            connection.setUser(security.users().named("alice"));
            connection.setUser(null);
            // Logging out again does not extend the timeout.
            IntStream.range(0, 9).forEach(second -> advance(client, 1));
            connection.setUser(null);
            assertThat(client.isOpen()).isTrue();
            advance(client, 1);
            assertThat(client.isOpen()).isFalse();
        }
    }

    private static void advance(EmbeddedChannel channel, int seconds) {
        channel.advanceTimeBy(seconds, TimeUnit.SECONDS);
        channel.runScheduledPendingTasks();
    }

    @Test
    void discardsReplyAfterClose() {
        send("get a");
        channel.close();
        complete("get a");
        assertThat(replies()).isEmpty();
        assertThat(server.count()).isZero();
    }
}
