package io.murmur.redis.server;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.reflect.Reflection;
import com.sun.management.ThreadMXBean;
import io.murmur.datatypes.waiting.KeyWaiters;
import io.murmur.model.CacheSettings;
import io.murmur.model.Clock;
import io.murmur.model.Key;
import io.murmur.model.Limits;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.model.ring.Caches;
import io.murmur.redis.backend.ChangeBackend;
import io.murmur.redis.backend.ClusterBackend;
import io.murmur.redis.backend.NodeInfo;
import io.murmur.redis.backend.RedisTopology;
import io.murmur.redis.command.CommandHandlers;
import io.murmur.redis.command.Commands;
import io.murmur.redis.command.admin.MemoryCommands;
import io.murmur.redis.command.admin.ServerCommands;
import io.murmur.redis.command.connection.ClientCommands;
import io.murmur.redis.command.connection.PubSubCommands;
import io.murmur.redis.command.data.DataCommands;
import io.murmur.redis.keyspace.Databases;
import io.murmur.redis.keyspace.InMemoryKeyspace;
import io.murmur.redis.monitor.SlowLog;
import io.murmur.redis.monitor.Statistics;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.Command;
import io.murmur.redis.session.CommandTable;
import io.murmur.transport.ByteBudget;
import io.murmur.transport.ClientBuffers;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Verifies that commands do no work for other connections, each of which has its own event loop here. */
class ManyConnectionsTest {
    private static final int CONNECTIONS = 1000;
    private static final Caches CACHES = Caches.of(Map.of("default", CacheSettings.named("default")));

    private final InMemoryKeyspace keyspace = new InMemoryKeyspace();
    private final StubHost host = new StubHost(keyspace);
    private final Commands commands = commands();
    private final RespServer server = new RespServer(
            host,
            commands,
            new Statistics(commands, new SlowLog(Duration.ofDays(1))),
            null,
            () -> 2 * CONNECTIONS,
            new ByteBudget(1 << 20, () -> false),
            new ClientBuffers(20 << 20, System::nanoTime, line -> {}),
            new ProcessPauseDetector(Duration.ofDays(1), System.nanoTime(), (client, since) -> false));
    private final List<EmbeddedChannel> channels = new ArrayList<>();
    private final EmbeddedChannel client = connect();

    private Commands commands() {
        NodeInfo node = Reflection.newProxy(NodeInfo.class, (proxy, method, arguments) -> switch (method.getName()) {
            case "profile" ->
                new NodeInfo.Profile(
                        new NodeId(0, 1),
                        "a",
                        "test",
                        "1",
                        "localhost",
                        Path.of("data"),
                        1,
                        new Limits(100, 100),
                        Duration.ZERO,
                        Duration.ZERO);
            case "clock" -> Reflection.newProxy(Clock.class, (clock, reading, none) -> 0L);
            case "caches" -> CACHES;
            case "serverId" -> "0".repeat(40);
            case "isReady", "isDiskWritable" -> true;
            case "residentBytes", "peakResidentBytes" -> OptionalLong.empty();
            case "cpuTime" -> Optional.empty();
            case "keys", "cacheUsage" -> completedFuture(Map.of());
            case "pendingRequests" -> completedFuture(0L);
            default -> 0L;
        });
        ClusterBackend cluster = Reflection.newProxy(
                ClusterBackend.class,
                (proxy, method, arguments) -> completedFuture(new RedisTopology(new NodeId(0, 1), null, Map.of())));
        CommandHandlers handlers = new CommandHandlers();
        handlers.addAll(List.of(
                new ClientCommands(() -> this.server),
                new ServerCommands(
                        keyspace,
                        node,
                        () -> this.server,
                        () -> this.server.statistics(),
                        cluster,
                        session -> completedFuture(Map.of())),
                new MemoryCommands(keyspace, node, () -> this.server),
                new PubSubCommands(host::channels, () -> completedFuture(null))));
        handlers.addAll(DataCommands.of(
                keyspace,
                new Databases(CACHES, name -> completedFuture(Optional.empty())),
                100,
                new KeyWaiters(() -> 0, (watched, action) -> {}),
                key -> -1,
                new Random(1)));
        List<Command> all = new ArrayList<>(handlers.commands());
        all.add(CommandTable.get("quit").withHandler(call -> {
            call.session().connection().closeAfterReplies();
            call.reply(Reply.OK);
        }));
        return new Commands(all);
    }

    @AfterEach
    void close() {
        channels.forEach(EmbeddedChannel::finishAndReleaseAll);
    }

    private EmbeddedChannel connect() {
        EmbeddedChannel channel = new EmbeddedChannel();
        channel.freezeTime();
        channel.pipeline().addLast(server.connection(channel)).fireChannelActive();
        channels.add(channel);
        return channel;
    }

    /** Opens a connection that sends commands, in which {@code #} stands for its index. */
    private EmbeddedChannel connect(String lines) {
        EmbeddedChannel channel = connect();
        assertThat(run(channel, lines.replace("#", String.valueOf(channels.size()))))
                .doesNotContain("-ERR");
        return channel;
    }

    private static String run(EmbeddedChannel channel, String lines) {
        channel.writeInbound(Unpooled.copiedBuffer(lines.replace("; ", "\n") + "\n", ISO_8859_1));
        channel.runPendingTasks();
        StringBuilder replies = new StringBuilder();
        for (ByteBuf buffer = channel.readOutbound(); buffer != null; buffer = channel.readOutbound()) {
            replies.append(buffer.toString(ISO_8859_1));
            buffer.release();
        }
        return replies.toString();
    }

    private void change(String key) {
        server.tracking().changed(List.of(new ChangeBackend.Change(Key.of("default", key), Version.before(1000))));
    }

    /** Returns the least allocation of several runs, because the first loads classes and some resize a table. */
    private static long allocatedBytes(Runnable action) {
        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        long least = Long.MAX_VALUE;
        for (int run = 0; run < 5; run++) {
            long before = threads.getCurrentThreadAllocatedBytes();
            action.run();
            least = Math.min(least, threads.getCurrentThreadAllocatedBytes() - before);
        }
        return least;
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            client id                          | info
            blpop queue 0                      | info
            subscribe channel#                 | info
            psubscribe pattern#                | info
            ssubscribe channel#                | info
            client tracking on bcast prefix #: | info
            client id                          | memory stats
            psubscribe pattern#                | pubsub numpat
            client id                          | client unblock 1
            client tracking on; get key        | client tracking on; get key; client tracking off
            """)
    void costDoesNotGrowWithConnections(String others, String measured) {
        Runnable command = () -> assertThat(run(client, measured)).isNotEmpty().doesNotContain("-ERR");
        connect(others);
        long withFew = allocatedBytes(command);
        while (channels.size() < CONNECTIONS) {
            connect(others);
        }

        // Less than one reference for each connection.
        assertThat(allocatedBytes(command)).isLessThan(withFew + 3 * CONNECTIONS);
        assertThat(channels).noneMatch(EmbeddedChannel::hasPendingTasks);
    }

    @Test
    void changeReachesOnlyConnectionsWithMatchingPrefix() {
        List<String> prefixes = List.of("", "a", "aa", "ab", "aba", "abb", "abc", "abcd", "b");
        prefixes.forEach(prefix -> connect("client tracking on bcast prefix \"" + prefix + "\""));

        change("abc");

        assertThat(prefixes)
                .filteredOn(prefix -> channels.get(1 + prefixes.indexOf(prefix)).hasPendingTasks())
                .containsExactly("", "a", "ab", "abc");
    }

    @Test
    void infoCountsOpenAndBlockedConnections() {
        EmbeddedChannel unblocked = connect("blpop queue 0");
        EmbeddedChannel closed = connect("blpop queue 0");
        connect("blpop queue 0");
        connect("quit");
        assertThat(run(client, "info clients").lines()).contains("connected_clients:4", "blocked_clients:3");

        closed.close();
        assertThat(run(client, "info clients").lines()).contains("connected_clients:3", "blocked_clients:2");

        run(client, "client unblock 2");
        unblocked.runPendingTasks();
        assertThat(run(client, "info clients").lines()).contains(":1", "connected_clients:3", "blocked_clients:1");
    }

    @Test
    void infoCountsTrackedItemsAndPrefixes() {
        EmbeddedChannel reader = connect("client tracking on; get a; get a; get b");
        connect("client tracking on; get a");
        EmbeddedChannel broadcast = connect("client tracking on bcast prefix x prefix y");
        connect("client tracking on bcast prefix x; client tracking on bcast prefix z");
        assertThat(run(client, "info stats").lines()).contains("tracking_total_items:3", "tracking_total_prefixes:3");

        change("b");
        reader.runPendingTasks();
        broadcast.close();
        assertThat(run(client, "info stats").lines()).contains("tracking_total_items:2", "tracking_total_prefixes:2");

        server.tracking().lost();
        assertThat(run(client, "info stats").lines()).contains("tracking_total_items:0");
    }
}
