package io.murmur.redis.server;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.model.CacheSettings;
import io.murmur.model.Slots;
import io.murmur.redis.backend.ChangeBackend;
import io.murmur.redis.command.CommandFamily;
import io.murmur.redis.command.CommandGroup;
import io.murmur.redis.command.Commands;
import io.murmur.redis.monitor.Statistics;
import io.murmur.redis.pubsub.Channels;
import io.murmur.redis.resp.CommandRefusal;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.ClientSession;
import io.murmur.redis.session.Command;
import io.murmur.redis.session.CommandCall;
import io.murmur.redis.session.KeyPlaces;
import io.murmur.security.SecretHash;
import io.murmur.security.Security;
import io.murmur.security.SecuritySettings;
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
import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Commands that end when the test says so. */
class RespConnectionTest {

    private static final byte[] LONG = new byte[100_000];
    private static final byte[] SHORT = new byte[1000];

    private final Map<String, CommandCall> begun = new LinkedHashMap<>();
    private final List<Integer> expected = new ArrayList<>();
    private @Nullable String notReady;

    private final List<Command> listed = List.of(
            Command.plain("hello", -1, "", "", call -> call.answer(Reply.OK)),
            Command.plain("ping", 1, "", "", call -> call.answer(new Reply.Simple("PONG"))),
            Command.reading("get", 2, KeyPlaces.ONE, "", "", this::begin),
            Command.writing("set", -2, KeyPlaces.ONE, "", "", this::begin),
            Command.reading("mget", -2, KeyPlaces.ALL, "", "", this::begin),
            Command.writing("del", -2, KeyPlaces.ALL, "", "", this::begin),
            Command.plain("all", 1, "", "", this::begin),
            Command.reading("long", 2, KeyPlaces.ONE, "", "", call -> call.answer(new Reply.Bulk(LONG))),
            Command.reading("short", 2, KeyPlaces.ONE, "", "", call -> call.answer(new Reply.Bulk(SHORT))),
            Command.plain("fail", 1, "", "", call -> {
                throw new IllegalStateException("on purpose");
            }),
            Command.holding(
                    "client", "", "", List.of(Command.plain("client|reply", 3, "", "", RespConnectionTest::reply))),
            Command.plain("quit", 1, "", "", call -> {
                call.session().line().closeBehindAnswers();
                call.answer(Reply.OK);
            }));

    /** Where clients go that are sent away: there is no other node. */
    private static final List<String> NOWHERE = Collections.nCopies(Slots.COUNT, "");

    /** Whether clients have closed their side, with what they had said before still unread. */
    private boolean haveLeft;

    /** Only the test says when there was one. */
    private final Pauses pauses = pausesFrom(Duration.ofDays(1));

    private final ByteBudget room = new ByteBudget(1 << 20, Duration.ofSeconds(1), () -> false);
    private final ClientBuffers buffers = new ClientBuffers(20 << 20, System::nanoTime, line -> {});
    private final RespServer server = server(1000, null);
    private final EmbeddedChannel channel = new EmbeddedChannel();

    RespConnectionTest() {
        channel.pipeline().addLast(server.connection(channel));
        channel.pipeline().fireChannelActive();
    }

    private Pauses pausesFrom(Duration least) {
        return new Pauses(least, System.nanoTime(), (client, sinceNanos) -> haveLeft);
    }

    private RespServer server(int maxConnections, @Nullable Security security) {
        return server(maxConnections, security, pauses);
    }

    private RespServer server(int maxConnections, @Nullable Security security, Pauses ofServer) {
        Commands commands = new Commands(List.of(new CommandGroup() {
            @Override
            public CommandFamily family() {
                return CommandFamily.STRING;
            }

            @Override
            public List<Command> commands() {
                return listed;
            }
        }));
        RespServer.Host host = new RespServer.Host() {
            private final Channels channels = new Channels(said -> {});

            @Override
            public Channels channels() {
                return channels;
            }

            @Override
            public ChangeBackend tracker() {
                return new ChangeBackend() {
                    @Override
                    public void listen(Listener listener) {}

                    @Override
                    public void track(String cache, Runnable then) {
                        then.run();
                    }

                    @Override
                    public void stopIf(BooleanSupplier isIdle) {}

                    @Override
                    public void written(List<Write> writes, Runnable then) {
                        then.run();
                    }
                };
            }

            @Override
            public CacheSettings cache() {
                return CacheSettings.named("default");
            }

            @Override
            public int maxValueBytes() {
                return 1 << 20;
            }

            @Override
            public @Nullable String notReadyBecause() {
                return notReady;
            }

            @Override
            public void expect(ClientSession session, List<byte[]> keys) {
                expected.add(keys.size());
            }
        };
        return new RespServer(
                host, commands, new Statistics(commands), security, () -> maxConnections, room, buffers, ofServer);
    }

    private static Security openSecurity(Path folder) throws Exception {
        CertificateBuilder certificates = new CertificateBuilder().ecp256();
        X509Bundle root = certificates
                .copy()
                .subject("CN=ca")
                .setIsCertificateAuthority(true)
                .buildSelfSigned();
        X509Bundle own =
                certificates.subject("CN=a").addSanIpAddress("127.0.0.1").buildIssuedBy(root);
        Path trust = Files.writeString(folder.resolve("ca.pem"), root.getCertificatePEM());
        String password = SecretHash.OfPassword.make("secret", 1000).text();
        String users = "- name: alice\n  password: " + password + "\n  rights: { \"*\": [read, write] }\n";
        SecuritySettings files = new SecuritySettings(
                Files.writeString(folder.resolve("a.pem"), own.getCertificatePEM()),
                Files.writeString(folder.resolve("a.key"), own.getPrivateKeyPEM()),
                trust,
                trust,
                Files.writeString(folder.resolve("users.yaml"), users));
        return Security.open(files, "a", new SystemClock());
    }

    private void begin(CommandCall call) {
        CommandRequest request = call.request();
        List<String> words = new ArrayList<>();
        for (int place = 0; place < request.size(); place++) {
            words.add(request.text(place));
        }
        begun.put(String.join(" ", words), call);
    }

    private static void reply(CommandCall call) {
        if (call.request().is(2, "skip")) {
            call.session().skipNext();
            call.answer(Reply.SILENCE);
        } else {
            boolean isOn = call.request().is(2, "on");
            call.session().want(isOn ? ClientSession.Answers.ALL : ClientSession.Answers.NONE);
            call.answer(isOn ? Reply.OK : Reply.SILENCE);
        }
    }

    /** Lines as one would type them. */
    private void send(String... lines) {
        channel.writeInbound(Unpooled.copiedBuffer(String.join("\n", lines) + "\n", ISO_8859_1));
    }

    private void end(String command) {
        CommandCall call = begun.remove(command);
        if (call == null) {
            throw new AssertionError(command + " has not begun, but " + begun.keySet());
        }
        call.answer(Reply.bulk(command));
        channel.runPendingTasks();
    }

    /** What has left since, with a bar for each end of line. */
    private String answers() {
        return answersOf(channel);
    }

    private static String answersOf(EmbeddedChannel asked) {
        StringBuilder all = new StringBuilder();
        for (ByteBuf buffer = asked.readOutbound(); buffer != null; buffer = asked.readOutbound()) {
            all.append(buffer.toString(ISO_8859_1));
            buffer.release();
        }
        return all.toString().replace("\r\n", "|");
    }

    /** Lettuce asks for the map when all of its connections stand. */
    @Test
    void aServerThatStopsWaitsForWhoeverIsYetToAskWhereOthersRoute() {
        Redirects.Way way = channel.pipeline().get(RespConnection.class).way();
        send("ping");
        EmbeddedChannel late = new EmbeddedChannel();
        late.pipeline().addLast(server.connection(late));
        late.pipeline().fireChannelActive();
        long now = System.nanoTime();
        long since = Duration.ofSeconds(3).toNanos();
        assertThat(server.areStillComing(now, since)).isFalse();

        BitSet slots = new BitSet();
        slots.set(0, Slots.COUNT / 3);
        server.redirects().lead(slots, Collections.nCopies(Slots.COUNT, "another:6379"));
        IntStream.range(0, 100_000)
                .mapToObj(number -> ("key-" + number).getBytes(StandardCharsets.UTF_8))
                .filter(key -> slots.get(Slots.of(key)))
                .limit(1000)
                .forEach(way::redirect);

        assertThat(way.isRouted()).isTrue();
        assertThat(server.areStillComing(now, since)).isTrue();
        late.writeInbound(Unpooled.copiedBuffer("ping\r\n", StandardCharsets.UTF_8));
        assertThat(server.areStillComing(now, since)).isFalse();
    }

    @Test
    void answersLeaveInTheOrderOfCommandsWhicheverEndsFirst() {
        send("get a", "get b", "get c");
        assertThat(begun.keySet()).containsExactly("get a", "get b", "get c");

        end("get c");
        end("get b");
        assertThat(answers()).isEmpty();
        end("get a");
        assertThat(answers()).isEqualTo("$5|get a|$5|get b|$5|get c|");
    }

    @Test
    void whatIsAnsweredInOneTurnLeavesInOneWrite() {
        send("ping", "ping", "ping");

        ByteBuf first = channel.readOutbound();
        assertThat(first.toString(ISO_8859_1)).isEqualTo("+PONG\r\n+PONG\r\n+PONG\r\n");
        assertThat(channel.outboundMessages()).isEmpty();
        first.release();
    }

    @Test
    void callsOfOnePipelineAreCountedEachByItsCommand() {
        List<String> lines = new ArrayList<>(Collections.nCopies(100, "short a"));
        lines.addAll(List.of("fail", "short b", "get c"));
        send(lines.toArray(new String[0]));
        end("get c");

        assertThat(server.statistics().commands()).containsOnlyKeys("fail", "get", "short");
        assertThat(ran("short")).isEqualTo("101 calls, 0 failed");
        assertThat(ran("fail")).isEqualTo("1 calls, 1 failed");
        assertThat(ran("get")).isEqualTo("1 calls, 0 failed");
    }

    @Test
    void readsThatWereDecodedBeforeTheirTurnBeginWhenTheWriteBeforeThemHasEnded() {
        send("set a", "get b", "get a", "get c", "set c", "get d", "ping");
        assertThat(begun.keySet()).containsExactly("set a", "get b");
        assertThat(expected).containsExactly(3);

        end("set a");
        assertThat(begun.keySet()).containsExactly("get b", "get a", "get c");
        end("get c");
        assertThat(begun.keySet()).containsExactly("get b", "get a", "set c", "get d");
        end("get b");
        end("get a");
        end("set c");
        end("get d");
        assertThat(answers()).isEqualTo("$5|set a|$5|get b|$5|get a|$5|get c|$5|set c|$5|get d|+PONG|");
    }

    @Test
    void asLongAsAnythingDecodedWaitsNothingIsRead() {
        send("set a", "get b", "get a", "get c");
        assertThat(begun.keySet()).containsExactly("set a", "get b");
        assertThat(channel.config().isAutoRead()).isFalse();

        end("set a");
        assertThat(begun.keySet()).containsExactly("get b", "get a", "get c");
        assertThat(channel.config().isAutoRead()).isTrue();
    }

    @Test
    void whatIsMalformedBehindReadsIsSaidBehindTheirAnswers() {
        send("set a", "get b", "get a", "*1\r\n!\r");
        end("set a");
        end("get b");
        end("get a");

        assertThat(answers()).isEqualTo("$5|set a|$5|get b|$5|get a|-ERR Protocol error: expected '$', got '!'|");
        assertThat(channel.isOpen()).isFalse();
    }

    @Test
    void aStrangersKeysAreNotLookedAt(@TempDir Path folder) throws Exception {
        try (Security security = openSecurity(folder)) {
            EmbeddedChannel stranger = new EmbeddedChannel();
            RespConnection connection = server(10, security).connection(stranger);
            stranger.pipeline().addLast(connection);
            stranger.pipeline().fireChannelActive();

            stranger.writeInbound(Unpooled.copiedBuffer("get a\nget b\n", ISO_8859_1));
            assertThat(expected).isEmpty();
            connection.known(security.users().named("alice"));
            stranger.writeInbound(Unpooled.copiedBuffer("get a\nget b\n", ISO_8859_1));
            assertThat(expected).containsExactly(2);
        }
    }

    @Test
    void readsBehindTheConnectionsEndDoNotBegin() {
        send("set a", "get a", "get b", "get c");
        channel.close();
        end("set a");

        assertThat(begun.keySet()).isEmpty();
    }

    private String ran(String command) {
        Statistics.OfCommand counts =
                Objects.requireNonNull(server.statistics().commands().get(command));
        return counts.calls() + " calls, " + counts.failed() + " failed";
    }

    @Test
    void aReadWaitsForTheWriteOfItsKeyAndOthersDoNot() {
        send("set a", "get b", "get a", "get c");
        assertThat(begun.keySet()).containsExactly("set a", "get b");

        end("set a");
        assertThat(begun.keySet()).containsExactly("get b", "get a", "get c");
    }

    @Test
    void aWriteWaitsForWhateverHasAKeyInCommonWithIt() {
        send("mget x a", "set a");
        assertThat(begun.keySet()).containsExactly("mget x a");
        end("mget x a");
        send("set a 2");
        assertThat(begun.keySet()).containsExactly("set a");
        end("set a");
        assertThat(begun.keySet()).containsExactly("set a 2");
    }

    @Test
    void whatHasTooManyKeysToCompareWaitsAsIfItHadOneInCommon() {
        String many = "del" + " a".repeat(KeysUnderWay.MOST);
        send(many, "del c", "del d");
        assertThat(begun.keySet()).containsExactly(many, "del c");
        end(many);
        assertThat(begun.keySet()).containsExactly("del c", "del d");
    }

    @Test
    void aKeyIsWaitedForUntilTheLastReadOfItHasEnded() {
        send("get a", "GET a", "set b 1", "set a 1");
        end("GET a");
        assertThat(begun.keySet()).containsExactly("get a", "set b 1");
        end("get a");
        assertThat(begun.keySet()).containsExactly("set b 1", "set a 1");
    }

    @Test
    void aCommandWithoutKeysIsAlone() {
        send("get a", "all", "get b");
        assertThat(begun.keySet()).containsExactly("get a");
        end("get a");
        assertThat(begun.keySet()).containsExactly("all");
        end("all");
        assertThat(begun.keySet()).containsExactly("get b");
    }

    @Test
    void whoSendsWhatIsNoRespHearsSoBehindItsAnswersAndIsClosed() {
        send("get a", "*1\r\n$-5\r", "get b");
        assertThat(begun.keySet()).containsExactly("get a");
        assertThat(channel.isOpen()).isTrue();

        end("get a");
        assertThat(answers()).isEqualTo("$5|get a|-ERR Protocol error: invalid bulk length|");
        assertThat(channel.isOpen()).isFalse();
        assertThat(server.statistics().allMalformed()).isEqualTo(1);
    }

    @Test
    void behindQuitNothingIsObeyed() {
        send("quit", "get a");
        assertThat(answers()).isEqualTo("+OK|");
        assertThat(begun).isEmpty();
        assertThat(channel.isOpen()).isFalse();
    }

    @Test
    void unknownCommandsAndWrongNumbersOfWordsAreAnsweredInTheirPlace() {
        send("get a", "what 1 2", "get", "client what", "fail", "ping");
        end("get a");
        assertThat(answers())
                .isEqualTo("$5|get a|"
                        + "-ERR unknown command 'what', with args beginning with: '1' '2' |"
                        + "-ERR wrong number of arguments for 'get' command|"
                        + "-ERR unknown subcommand 'what'. Try CLIENT HELP.|"
                        + "-ERR internal error; the node's log says more|"
                        + "+PONG|");
    }

    @Test
    void whoWantsNoAnswersGetsNone() {
        send("client reply skip", "ping", "ping");
        assertThat(answers()).isEqualTo("+PONG|");
        send("client reply off", "ping", "what", "client reply skip", "ping");
        assertThat(answers()).isEmpty();
        send("client reply on", "ping");
        assertThat(answers()).isEqualTo("+OK|+PONG|");
    }

    @Test
    void aSkippedAnswerIsSkippedHoweverLateItComes() {
        send("client reply skip", "get a", "get b");
        end("get a");
        end("get b");
        assertThat(answers()).isEqualTo("$5|get b|");
    }

    @Test
    void keysAreServedWhenThereIsARing() {
        notReady = "no ring yet";
        send("ping", "get a");
        assertThat(answers()).isEqualTo("+PONG|-LOADING no ring yet|");
    }

    @Test
    void aBrowserIsNotAnswered() {
        send("POST / HTTP/1.1", "Host: localhost", "get a");
        assertThat(begun).isEmpty();
        assertThat(channel.isOpen()).isFalse();
    }

    @Test
    void aPipelineHasBoundsHoweverLongItIs() {
        String[] gets = new String[5000];
        for (int i = 0; i < gets.length; i++) {
            gets[i] = "get key-" + i;
        }
        send(gets);
        // Before the first answers have shown how small they are.
        assertThat(begun).hasSize(16);
        assertThat(channel.config().isAutoRead()).isFalse();

        int most = 0;
        for (String get : gets) {
            end(get);
            most = Math.max(most, begun.size());
        }
        assertThat(most).isGreaterThan(500).isLessThanOrEqualTo(1024);
        assertThat(begun).isEmpty();
        assertThat(channel.config().isAutoRead()).isTrue();
        assertThat(answers()).startsWith("$9|get key-0|").endsWith("$12|get key-4999|");
    }

    @Test
    void longRequestsAreFewAtATime() {
        // Answers have shown to be small, so that their sizes allow hundreds at a time.
        for (int i = 0; i < 100; i++) {
            send("ping");
        }
        answers();
        String value = "v".repeat(60_000);
        for (int i = 0; i < 400; i++) {
            send("set " + i + " " + value);
        }
        assertThat(begun.size()).isBetween(200, 280);
        assertThat(channel.config().isAutoRead()).isFalse();

        for (int i = 0; i < 400; i++) {
            CommandCall call = Objects.requireNonNull(begun.remove("set " + i + " " + value));
            call.answer(Reply.OK);
            channel.runPendingTasks();
        }
        assertThat(answers()).isEqualTo("+OK|".repeat(400));
        assertThat(channel.config().isAutoRead()).isTrue();
    }

    @Test
    void whileLongAnswersWaitForAnEarlierOneNothingBegins() {
        for (int i = 0; i < 100; i++) {
            send("ping");
        }
        answers();
        send("get a");
        send("long b\n".repeat(1000).split("\n"));
        // 160 of 100,000 bytes are the bound; all answers but the first are there.
        send("get c");
        assertThat(begun.keySet()).containsExactly("get a");
        assertThat(channel.config().isAutoRead()).isFalse();

        end("get a");
        answers();
        channel.runPendingTasks();
        assertThat(begun.keySet()).containsExactly("get c");
    }

    @ParameterizedTest
    @ValueSource(strings = {"long a", "short a"})
    void appliesBackpressureWhenTheOutputBufferFills(String command) {
        // What is flushed stays in the channel's buffer, since nothing takes it from there.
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
        EmbeddedChannel client = another();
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
        return answersOf(client);
    }

    @Test
    void buffersThePipelineOfAClientThatSendsEverythingBeforeItReads() {
        EmbeddedChannel client = stalledClient();
        say(client, "short a\n".repeat(200));
        advance(client, 1);
        for (String part : List.of("pi", "ng\n*1\r\n$4\r", "\nping\r\n", "ping\n")) {
            assertThat(client.config().isAutoRead()).isTrue();
            say(client, part);
        }

        assertThat(readAll(client)).isEqualTo(("$1000|" + "\0".repeat(1000) + "|").repeat(200) + "+PONG|".repeat(3));
        assertThat(buffers.usedBytes()).isZero();
    }

    @Test
    void closesWithAnErrorWhenThePipelineExceedsTheLimit() {
        EmbeddedChannel client = stalledClient();
        say(client, "long a\n");
        advance(client, 1);
        say(client, "set a 1\n".repeat(1_400_000));
        assertThat(client.config().isAutoRead()).isFalse();
        assertThat(buffers.usedBytes()).isGreaterThan(10 << 20);

        for (int check = 1; check < 50; check++) {
            advance(client, 1);
        }

        assertThat(client.config().isAutoRead())
                .as("the client can finish sending")
                .isTrue();
        assertThat(readAll(client)).startsWith("$100000|").contains("|-ERR pipeline too long: 10485760 bytes");
        assertThat(client.isOpen()).isFalse();
        assertThat(begun).isEmpty();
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
        assertThat(answers()).startsWith("$100000|");
        clients.forEach(EmbeddedChannel::close);
    }

    @Test
    void rejectsAReplyThatExceedsTheBuffersWithoutDisconnectingAnyone() {
        EmbeddedChannel other = stalledClient();
        say(other, "long a\n");
        send("mget a b");

        begun.values().forEach(call -> call.answer(new Reply.Items(Collections.nCopies(250, new Reply.Bulk(LONG)))));
        channel.runPendingTasks();

        assertThat(List.of(channel, other)).allMatch(EmbeddedChannel::isOpen);
        assertThat(answers()).startsWith("-ERR the reply exceeds 10485760 bytes");
        other.close();
    }

    @Test
    void disconnectsClientsWhoseUnreadRepliesBlockTheLongRepliesOfOthers() {
        List<EmbeddedChannel> clients =
                IntStream.range(0, 21).mapToObj(i -> stalledClient()).toList();
        clients.forEach(client -> say(client, "long a\n"));
        send("long a");
        assertThat(answers()).startsWith("-TRYAGAIN");

        clients.forEach(client -> advance(client, 10));

        assertThat(clients).filteredOn(EmbeddedChannel::isOpen).hasSize(20);
        send("long a");
        assertThat(answers()).startsWith("$100000|");
        clients.forEach(EmbeddedChannel::close);
    }

    @Test
    void startsNoCommandWhilePaused() {
        CompletableFuture<String> ready = new CompletableFuture<>();
        channel.pipeline().get(RespConnection.class).pauseUntil(ready);
        send("ping");
        assertThat(answers()).isEmpty();

        ready.complete("");
        channel.runPendingTasks();
        assertThat(answers()).isEqualTo("+PONG|");
    }

    @Test
    void whoComesWhileTheNodeStopsFindsNobody() {
        server.drain(NOWHERE);
        EmbeddedChannel late = new EmbeddedChannel();
        late.pipeline().addLast(server.connection(late));
        late.pipeline().fireChannelActive();

        assertThat(late.<Object>readOutbound()).isNull();
        assertThat(late.isOpen()).isFalse();
    }

    /** Whoever has only said who it is may be about to ask for the map. */
    @Test
    void whoHasJustComeIsYetToAsk() {
        RespConnection connection = channel.pipeline().get(RespConnection.class);
        long now = System.nanoTime();

        assertThat(connection.isYetToAsk(now)).isTrue();
        send("hello 3");
        assertThat(connection.isYetToAsk(now)).isTrue();
        assertThat(connection.isYetToAsk(now + Duration.ofSeconds(13).toNanos()))
                .isFalse();
        send("ping");
        assertThat(connection.isYetToAsk(now)).isFalse();
    }

    @Test
    void whatHasBeenReadIsDoneAndAnsweredBeforeTheNodeStops() {
        send("set a 1", "set a 2", "get a", "set b");
        channel.writeInbound(Unpooled.copiedBuffer("set c", ISO_8859_1));
        server.drain(NOWHERE);
        channel.runPendingTasks();

        assertThat(channel.config().isAutoRead()).isFalse();
        assertThat(server.isAnswering()).isTrue();
        end("set a 1");
        end("set a 2");
        end("get a");
        assertThat(channel.isOpen()).isTrue();
        end("set b");
        assertThat(begun).isEmpty();
        assertThat(answers()).isEqualTo("$7|set a 1|$7|set a 2|$5|get a|$5|set b|");
        assertThat(channel.isOpen()).isFalse();
        assertThat(server.isAnswering()).isFalse();
    }

    @Test
    void aNodeThatStopsClosesRightBehindItsLastAnswer() {
        send("set a 1");
        server.drain(NOWHERE);
        channel.runPendingTasks();
        assertThat(channel.isOpen()).isTrue();
        end("set a 1");

        assertThat(answers()).isEqualTo("$7|set a 1|");
        assertThat(channel.isOpen()).isFalse();
    }

    @Test
    void aNodeThatStopsDoesNotBeginMoreForEver() {
        channel.freezeTime();
        send("set a 1", "set a 2");
        server.drain(NOWHERE);
        channel.runPendingTasks();
        advance(channel, 6);

        end("set a 1");
        assertThat(begun).isEmpty();
        assertThat(answers()).isEqualTo("$7|set a 1|");
        assertThat(channel.isOpen()).isFalse();
    }

    // ---- pauses of this process

    private void pause() {
        pause(2);
    }

    private void pause(int untilDays) {
        pauses.lastEnd(System.nanoTime() + Duration.ofDays(untilDays).toNanos());
    }

    @Test
    void whatAClientHasSentThatGaveUpWhileThisProcessStoodStillIsNotBegun() {
        send("get a");
        pause();
        haveLeft = true;
        send("set a 1", "set b 1", "ping");
        end("get a");

        assertThat(begun).isEmpty();
        assertThat(answers()).isEqualTo("$5|get a|");
        assertThat(channel.isOpen()).isFalse();
    }

    @Test
    void whatHadWaitedForAnotherCommandBeforeThePauseIsNotBegunEither() {
        send("set a 1", "set a 2", "set b 1");
        pause();
        haveLeft = true;
        end("set a 1");

        assertThat(begun).isEmpty();
        assertThat(channel.isOpen()).isFalse();
    }

    @Test
    void aLaterStepOfACommandDoesNotWriteForAClientThatGaveUpMeanwhile() {
        send("set a 1");
        CommandCall call = Objects.requireNonNull(begun.get("set a 1"));
        pause();
        assertThatCode(call::nanosOfWrite).doesNotThrowAnyException();

        pause(4);
        haveLeft = true;

        assertThatThrownBy(call::nanosOfWrite).isInstanceOf(CommandRefusal.class);
        assertThatThrownBy(call::nanosOfWrite).isInstanceOf(CommandRefusal.class);
    }

    @Test
    void aConnectionThatWasMadeDuringThePauseIsLookedAtAsWell() {
        pause();
        haveLeft = true;
        EmbeddedChannel late = another();
        say(late, "set a 1\n");

        assertThat(begun).isEmpty();
        assertThat(late.isOpen()).isFalse();
    }

    @Test
    void whoeverStillWaitsAfterAPauseIsAnswered() {
        pause();
        send("set a 1", "set b 1");
        // From here on it may close its side as soon as it has said all.
        haveLeft = true;
        send("set c 1");
        end("set a 1");
        end("set b 1");
        end("set c 1");

        assertThat(answers()).isEqualTo("$7|set a 1|$7|set b 1|$7|set c 1|");
    }

    private static void closeItsSide(EmbeddedChannel client) {
        client.pipeline().fireUserEventTriggered(ChannelInputShutdownEvent.INSTANCE);
    }

    @Test
    void whoeverClosesItsSideRightBehindItsLastCommandIsAnswered() {
        send("ping");
        haveLeft = true;
        send("set a 1", "set a 2");
        closeItsSide(channel);
        end("set a 1");
        assertThat(channel.isOpen()).isTrue();
        end("set a 2");

        assertThat(answers()).isEqualTo("+PONG|$7|set a 1|$7|set a 2|");
        assertThat(channel.isOpen()).isFalse();
    }

    @Test
    void whoeverClosesItsSideAfterWaitingInVainHasGivenUp() {
        EmbeddedChannel client = new EmbeddedChannel();
        client.pipeline().addLast(server(10, null, pausesFrom(Duration.ZERO)).connection(client));
        client.pipeline().fireChannelActive();
        say(client, "set a 1\nset a 2\n");
        closeItsSide(client);
        end("set a 1");

        assertThat(begun).isEmpty();
        assertThat(client.isOpen()).isFalse();
    }

    // ---- room for long requests

    private static String set(String key, int length) {
        return "*3\r\n$3\r\nSET\r\n$1\r\n" + key + "\r\n$" + length + "\r\n" + "x".repeat(length) + "\r\n";
    }

    private EmbeddedChannel another() {
        EmbeddedChannel other = new EmbeddedChannel();
        other.pipeline().addLast(server.connection(other));
        other.pipeline().fireChannelActive();
        return other;
    }

    private static void say(EmbeddedChannel to, String text) {
        to.writeInbound(Unpooled.copiedBuffer(text, ISO_8859_1));
        to.runPendingTasks();
    }

    @Test
    void aLongRequestWaitsUntilThereIsRoomAndShortOnesDoNot() {
        say(channel, set("a", 700_000));
        String second = set("b", 700_000);
        EmbeddedChannel other = another();
        say(other, second.substring(0, 100_000));
        assertThat(other.config().isAutoRead()).isFalse();
        assertThat(room.takenBytes()).isEqualTo(700_000);

        EmbeddedChannel small = another();
        say(small, "get s\n");
        assertThat(begun).containsKey("get s");

        end(begun.keySet().iterator().next());
        other.runPendingTasks();
        assertThat(other.config().isAutoRead()).isTrue();
        assertThat(room.takenBytes()).isEqualTo(700_000);
        say(other, second.substring(100_000));
        assertThat(begun).hasSize(2);
        // Whoever leaves while its call is under way has its room until that has ended.
        other.close();
        assertThat(room.takenBytes()).isEqualTo(700_000);
        end(begun.keySet().stream()
                .filter(each -> each.startsWith("SET"))
                .findFirst()
                .orElseThrow());
        assertThat(room.takenBytes()).isZero();
    }

    @Test
    void aLongRequestForWhichThereIsNoRoomInTimeIsRefusedAndCostsNothingElse() {
        say(channel, set("a", 700_000));
        EmbeddedChannel other = another();
        other.freezeTime();
        String second = set("b", 700_000);
        say(other, second.substring(0, 100_000));
        advance(other, 2);
        assertThat(other.config().isAutoRead()).isTrue();
        say(other, second.substring(100_000) + "ping\n");

        assertThat(answersOf(other)).startsWith("-TRYAGAIN overloaded").endsWith("|+PONG|");
        assertThat(begun).hasSize(1);
        other.close();
        assertThat(room.takenBytes()).isEqualTo(700_000);
    }

    @Test
    void whoLeavesInTheMiddleOfALongRequestLeavesItsRoom() {
        say(channel, set("a", 700_000).substring(0, 300_000));
        assertThat(room.takenBytes()).isEqualTo(700_000);
        EmbeddedChannel other = another();
        say(other, set("b", 700_000).substring(0, 300_000));

        other.close();
        channel.close();
        assertThat(room.takenBytes()).isZero();
    }

    @Test
    void oneConnectionTooManyIsRefused() {
        RespServer small = server(1, null);
        EmbeddedChannel first = new EmbeddedChannel();
        first.pipeline().addLast(small.connection(first));
        first.pipeline().fireChannelActive();
        EmbeddedChannel second = new EmbeddedChannel();
        second.pipeline().addLast(small.connection(second));
        second.pipeline().fireChannelActive();

        ByteBuf refusal = second.readOutbound();
        assertThat(refusal.toString(ISO_8859_1)).isEqualTo("-ERR max number of clients reached\r\n");
        refusal.release();
        assertThat(second.isOpen()).isFalse();
        assertThat(small.count()).isEqualTo(1);
        first.close();
        assertThat(small.count()).isZero();
    }

    @Test
    void aStrangerHasSoLongToSayWhoItIsAndSoHasWhoBecomesOne(@TempDir Path folder) throws Exception {
        try (Security security = openSecurity(folder)) {
            EmbeddedChannel stranger = new EmbeddedChannel();
            stranger.freezeTime();
            RespConnection connection = server(10, security).connection(stranger);
            stranger.pipeline().addLast(connection);
            stranger.pipeline().fireChannelActive();

            advance(stranger, 9);
            connection.known(security.users().named("alice"));
            connection.known(null);
            // Nor does it gain by repeating it.
            advance(stranger, 9);
            connection.known(null);
            assertThat(stranger.isOpen()).isTrue();
            advance(stranger, 1);
            assertThat(stranger.isOpen()).isFalse();
        }
    }

    private static void advance(EmbeddedChannel channel, int seconds) {
        channel.advanceTimeBy(seconds, TimeUnit.SECONDS);
        channel.runScheduledPendingTasks();
    }

    @Test
    void whatEndsBehindTheConnectionsEndIsLost() {
        send("get a");
        channel.close();
        end("get a");
        assertThat(answers()).isEmpty();
        assertThat(server.count()).isZero();
    }
}
