package io.murmur.cli;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import io.murmur.client.Cache;
import io.murmur.client.Codec;
import io.murmur.client.MurmurClient;
import io.murmur.client.MurmurException;
import io.murmur.fixtures.Await;
import io.murmur.fixtures.RespClient;
import io.murmur.node.memory.MemoryPlan;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Asks a node with the least supported memory to hold more than its heap, in each way that a client can. */
@Tag("slow")
@Tag("faults")
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class GreedyClientsTest {

    private static final String COMMAND_LIMIT = "ERR bad request: a command, script or transaction may use";
    private static final String CONNECTION_LIMIT = "other state of one connection may use";
    private static final String NODE_LIMIT = "other state of all connections exceed this node's memory limit";
    private static final String REPLY_LIMIT = "ERR the reply exceeds";
    private static final String PADDING = "x".repeat(60_000);
    private static final String LARGE = "local s = ('x'):rep(1000):rep(1000) ";

    /** This number of long names exceeds the heap. */
    private static final int NAMES = 5000;

    private static NodeProcesses node;

    private final List<AutoCloseable> clients = new ArrayList<>();

    /** Makes the node hold memory until the test ends, and returns the last reply. */
    interface Demand {
        String run(GreedyClientsTest test) throws Exception;
    }

    @BeforeAll
    static void start(@TempDir(cleanup = CleanupMode.ON_SUCCESS) Path folder) throws Exception {
        node = startSmallNode(folder, 2);
        try (RespClient client = new RespClient(node.respPort(0))) {
            for (int key = 0; key < 300; key++) {
                client.call("SET", "large" + key, "x".repeat(1_000_000));
            }
            for (int key = 0; key < 8; key++) {
                client.call("SET", "medium" + key, PADDING);
            }
            client.call("EVAL", "for i = 1, 40 do redis.call('SET', 'link' .. i, 'link' .. i + 1) end", "0");
            pushNumbers(client, 100_000);
            client.call("SADD", "set", PADDING);
            client.call("SADD", "short", "member");
            client.call("HSET", "hash", "field", PADDING);
            client.call("ZADD", "sorted", "1", PADDING);
        }
    }

    private static NodeProcesses startSmallNode(Path folder, int cores) throws Exception {
        return NodeProcesses.builder(folder, 1)
                .defaultShards()
                .settings("memory=512MiB")
                .jvmOptions(
                        "-Xmx" + MemoryPlan.heapBytesFor(MemoryPlan.MIN_MEMORY_BYTES),
                        "-XX:-UseSerialGC",
                        "-XX:+UseG1GC",
                        "-XX:TieredStopAtLevel=4",
                        "-XX:ActiveProcessorCount=" + cores,
                        "-XX:ParallelGCThreads=2",
                        "-XX:CICompilerCount=2",
                        "-XX:+ExitOnOutOfMemoryError")
                .start();
    }

    private static void pushNumbers(RespClient client, int count) throws IOException {
        for (int part = 0; part < count / 5000; part++) {
            int first = part * 5000;
            client.call(("RPUSH elements" + join(5000, i -> " " + (first + i))).split(" "));
        }
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    @AfterEach
    void disconnect() throws Exception {
        for (AutoCloseable client : clients) {
            client.close();
        }
        clients.clear();
    }

    static Stream<Arguments> demands() {
        return Stream.of(
                script("messages", LARGE + "for i = 1, 3000 do redis.call('PUBLISH', 'user:' .. i, s) end"),
                script("nested reply", "local t = {1} for i = 1, 40 do t = {t, t} end return t"),
                script("repeated string in a reply", LARGE + "local t = {} for i = 1, 1000 do t[i] = s end return t"),
                script(
                        "repeated argument",
                        LARGE + "local t = {} for i = 1, 1000 do t[i] = s end return redis.call('ECHO', unpack(t))"),
                script("Lua memory", LARGE + "local t = {} for i = 1, 1000 do t[i] = s .. i end"),
                script("Lua memory under pcall", LARGE + "pcall(function() while true do s = s .. s end end)"),
                script(
                        "reply passed to Lua",
                        "local t = {} for i = 1, 1000 do t[i] = redis.call('SRANDMEMBER', 'short', -200000) end"),
                script("written strings", LARGE + "for i = 1, 1000 do redis.call('SET', 'written' .. i, s) end"),
                script("written elements", LARGE + "for i = 1, 1000 do redis.call('RPUSH', 'list', s) end"),
                script("long keys", "local s = ('x'):rep(60000) for i = 1, 5000 do redis.call('GET', s .. i) end"),
                row(
                        "values that a script reads",
                        "transaction too large: its keys hold more than",
                        test -> test.connect()
                                .execute("EVAL", "for i = 0, 299 do redis.call('STRLEN', 'large' .. i) end", "0")),
                row(
                        "descriptions of functions",
                        COMMAND_LIMIT,
                        test -> test.connect()
                                .execute(
                                        "FUNCTION",
                                        "LOAD",
                                        "#!lua name=library\n" + LARGE
                                                + "for i = 1, 1000 do redis.register_function{function_name = 'f' .. i,"
                                                + " callback = function() end, description = s} end")),
                row(
                        "cached scripts",
                        "\"",
                        test -> repeat(
                                test.connect(), 600, i -> List.of("SCRIPT", "LOAD", "return " + i + " --" + PADDING))),
                command("MGET", COMMAND_LIMIT, "MGET" + join(300, key -> " large" + key)),
                row(
                        "concurrent MGETs",
                        "all got [\"x",
                        test -> test.concurrently(20, ("MGET" + join(15, key -> " large" + key)).split(" "))),
                row(
                        "concurrent requests with many arguments",
                        "all got 0",
                        test -> test.concurrently(40, ("EXISTS" + join(130, key -> " " + key + PADDING)).split(" "))),
                row("replies of a transaction", "ERR the replies of the transaction exceed", test -> {
                    RespClient client = test.connect();
                    repeat(client, 300, i -> i == 0 ? List.of("MULTI") : List.of("GET", "large0"));
                    return client.run("EXEC");
                }),
                command("SRANDMEMBER", REPLY_LIMIT, "SRANDMEMBER set -1000000"),
                command("HRANDFIELD", REPLY_LIMIT, "HRANDFIELD hash -1000000 WITHVALUES"),
                command("ZRANDMEMBER", REPLY_LIMIT, "ZRANDMEMBER sorted -1000000 WITHSCORES"),
                command("blocked keys", CONNECTION_LIMIT, "BLPOP" + join(20_000, key -> " key" + key) + " 0"),
                command(
                        "awaited streams",
                        CONNECTION_LIMIT,
                        "XREAD BLOCK 0 STREAMS" + join(10_000, key -> " key" + key) + " 0".repeat(10_000)),
                state("SUBSCRIBE", i -> List.of("SUBSCRIBE", i + PADDING)),
                state("SSUBSCRIBE", i -> List.of("SSUBSCRIBE", i + PADDING)),
                state("PSUBSCRIBE", i -> List.of("PSUBSCRIBE", i + PADDING.substring(0, 1000))),
                state("WATCH", i -> List.of("WATCH", i + PADDING)),
                state("MULTI", i -> i == 0 ? List.of("MULTI") : List.of("SET", "key", PADDING)),
                state("tracking prefixes", i -> List.of("CLIENT", "TRACKING", "ON", "BCAST", "PREFIX", i + PADDING)),
                row(
                        "subscriptions of many connections",
                        NODE_LIMIT,
                        test -> test.onManyConnections(100, i -> List.of("SUBSCRIBE", i + PADDING))),
                row(
                        "fieldsets of many connections",
                        NODE_LIMIT,
                        test -> test.onManyConnections(15, i -> List.of("HIMPORT", "PREPARE", "set" + i, PADDING))),
                row(
                        "concurrent scripts",
                        "all got 12",
                        test -> test.concurrently(
                                24,
                                "EVAL",
                                LARGE
                                        + "local t = {} for i = 1, 12 do t[i] = s .. i end redis.call('DBSIZE') return #t",
                                "0")),
                row(
                        "many scripts with medium replies",
                        "all got \"x",
                        test -> test.atOnce(
                                1000,
                                i -> List.of(
                                        "EVAL",
                                        // Lua's rep copies each byte alone, which would take most of the time.
                                        "redis.call('INCR', KEYS[1]) redis.call('INCR', KEYS[2])"
                                                + " local s = ('x'):rep(3125) for i = 1, 7 do s = s .. s end return s",
                                        "2",
                                        "a" + i,
                                        "b" + i))),
                row(
                        "many MGETs of medium values",
                        "all got [\"x",
                        test -> test.atOnce(1000, i -> List.of(("MGET" + join(8, key -> " medium" + key)).split(" ")))),
                row(
                        "many transactions that lock large values",
                        "all got 10",
                        test -> test.atOnce(
                                30,
                                i -> List.of(
                                        ("EVAL;local n = redis.call('EXISTS', unpack(KEYS)) for i = 1, 3e6 do end return n;10"
                                                        + join(10, key -> ";large" + (10 * i + key)))
                                                .split(";")))),
                row(
                        "many scripts that wait for a lock",
                        "all got \"link41",
                        test -> test.atOnce(
                                400,
                                i -> List.of(
                                        "EVAL",
                                        "local key = 'link1' for i = 1, 40 do key = redis.call('GET', key) end return key",
                                        "0"))),
                row(
                        "many reads of a large collection",
                        "all got [\"0\", \"1\"",
                        test -> test.atOnce(60, i -> List.of("LRANGE", "elements", "0", "-1"))),
                row(
                        "keys that were awaited",
                        "nil",
                        test -> repeat(
                                test.connect(),
                                200,
                                i -> List.of(("BLPOP" + join(50, key -> " " + i + ":" + key + PADDING) + " 0.005")
                                        .split(" ")))),
                row(
                        "Java subscriptions",
                        "the node has no memory for the subscription",
                        GreedyClientsTest::subscribeInJava),
                row(
                        "Java transaction",
                        "transaction too large: its keys hold more than",
                        GreedyClientsTest::readInJavaTransaction),
                row("Java requests in flight", "done", GreedyClientsTest::pipelineInJava),
                row("HTTP requests", "HTTP/1.1 503", GreedyClientsTest::sendHttpBodies));
    }

    private static Arguments row(String name, String reply, Demand demand) {
        return arguments(name, reply, demand);
    }

    private static Arguments command(String name, String reply, String line) {
        return row(name, reply, test -> test.connect().run(line));
    }

    private static Arguments script(String name, String code) {
        return row("script: " + name, COMMAND_LIMIT, test -> test.connect().execute("EVAL", code, "0"));
    }

    private static Arguments state(String name, IntFunction<List<String>> commands) {
        return row(name, CONNECTION_LIMIT, test -> repeat(test.connect(), 2 * NAMES, commands));
    }

    private static String join(int count, IntFunction<String> part) {
        return String.join("", IntStream.range(0, count).mapToObj(part).toList());
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("demands")
    void limitsMemoryAndServesOthers(String name, String expected, Demand demand) throws Exception {
        String reply = demand.run(this);
        assertThat(shorten(reply)).contains(expected);

        RespClient other = connect();
        assertThat(other.run("WATCH other")).isEqualTo("OK");
        other.run("MULTI");
        other.execute("SET", "other", name);
        other.execute("EVAL", "return redis.call('GET', 'other')", "0");
        assertThat(other.run("EXEC")).isEqualTo("[OK, \"" + name + "\"]");
        assertThat(other.run("EXISTS written1 list")).isEqualTo("0");
        assertThat(other.run("SUBSCRIBE news")).isEqualTo("[\"subscribe\", \"news\", 1]");
        assertThat(node.isReady(0)).isTrue();

        disconnect();
        Await.until("the memory is free again", GreedyClientsTest::isMemoryFree);
    }

    @Test
    void limitsDecodedElementsOfManyWorkerThreads(@TempDir(cleanup = CleanupMode.ON_SUCCESS) Path folder)
            throws Exception {
        try (NodeProcesses large = startSmallNode(folder, 32)) {
            pushNumbers(closeLater(new RespClient(large.respPort(0))), 400_000);

            assertThat(atOnce(large, 16, i -> List.of("SORT", "elements", "LIMIT", "0", "1")))
                    .isEqualTo("all got [\"0\"]");
        }
    }

    /** Returns whether two connections get most of the memory for state, and a script more than its share. */
    private static boolean isMemoryFree() {
        String[] track = Stream.concat(
                        Stream.of("CLIENT", "TRACKING", "ON", "BCAST"),
                        IntStream.range(0, 7).boxed().flatMap(i -> Stream.of("PREFIX", i + "x".repeat(1 << 20))))
                .toArray(String[]::new);
        try (RespClient first = new RespClient(node.respPort(0));
                RespClient second = first.newConnection()) {
            return first.execute(track).equals("OK")
                    && second.execute(track).equals("OK")
                    && first.execute("EVAL", LARGE + "local t = {} for i = 1, 12 do t[i] = s end return t", "0")
                            .startsWith("[")
                    && first.run("CLIENT TRACKING OFF").equals("OK")
                    && second.run("CLIENT TRACKING OFF").equals("OK");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private RespClient connect() throws IOException {
        return closeLater(new RespClient(node.respPort(0)));
    }

    private <T extends AutoCloseable> T closeLater(T client) {
        clients.add(client);
        return client;
    }

    /** Sends commands until one fails, and returns the last reply. */
    private static String repeat(RespClient client, int count, IntFunction<List<String>> commands) throws IOException {
        String reply = "";
        for (int i = 0; i < count && !reply.startsWith("(error)"); i++) {
            reply = client.execute(commands.apply(i).toArray(String[]::new));
        }
        return reply;
    }

    private String onManyConnections(int countOfEach, IntFunction<List<String>> commands) throws IOException {
        String reply = "";
        for (int sent = 0; sent < NAMES && !reply.startsWith("(error)"); sent += countOfEach) {
            reply = repeat(connect(), countOfEach, commands);
        }
        return reply;
    }

    private String concurrently(int connections, String... command) throws Exception {
        return atOnce(connections, i -> List.of(command));
    }

    private String atOnce(int connections, IntFunction<List<String>> commands) throws Exception {
        return atOnce(node, connections, commands);
    }

    /** Runs a command on many connections concurrently, and returns the start of the reply that all of them get. */
    private String atOnce(NodeProcesses target, int connections, IntFunction<List<String>> commands) throws Exception {
        CyclicBarrier start = new CyclicBarrier(connections);
        List<Callable<String>> tasks = new ArrayList<>();
        for (int i = 0; i < connections; i++) {
            Socket socket = new Socket(InetAddress.getLoopbackAddress(), target.respPort(0));
            RespClient client = closeLater(new RespClient(socket));
            // The last reply waits for the work of all connections, so only the test's timeout applies.
            socket.setSoTimeout(0);
            String[] command = commands.apply(i).toArray(String[]::new);
            tasks.add(() -> {
                start.await();
                return shorten(client.execute(command));
            });
        }
        Set<String> replies = new HashSet<>();
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            for (Future<String> reply : threads.invokeAll(tasks)) {
                replies.add(reply.get());
            }
        }
        assertThat(replies).hasSize(1);
        return "all got " + replies.iterator().next();
    }

    private static String shorten(String reply) {
        return reply.substring(0, Math.min(300, reply.length()));
    }

    private String subscribeInJava() throws Exception {
        MurmurClient client = closeLater(node.client());
        CompletableFuture<String> received = new CompletableFuture<>();
        client.topic("first", Codec.string()).subscribe((channel, message) -> received.complete(message));
        try {
            for (int i = 0; i < NAMES; i++) {
                client.topic(i + PADDING, Codec.string()).subscribe((channel, message) -> {});
            }
            return "subscribed";
        } catch (MurmurException e) {
            connect().run("PUBLISH first hello");
            assertThat(received.get()).isEqualTo("hello");
            return String.valueOf(e.getMessage());
        }
    }

    private String readInJavaTransaction() {
        MurmurClient client = closeLater(node.client());
        Cache<String, String> cache = client.cache("default", Codec.string(), Codec.string());
        try {
            client.transaction(
                    transaction -> IntStream.range(0, 300).forEach(key -> transaction.delete(cache, "large" + key)));
            return "committed";
        } catch (MurmurException e) {
            return String.valueOf(e.getMessage());
        }
    }

    /** The node stops reading these requests while too many are in flight. */
    private String pipelineInJava() {
        Cache<String, String> cache = closeLater(node.client()).cache("default", Codec.string(), Codec.string());
        List<CompletableFuture<?>> writes = new ArrayList<>();
        for (int i = 0; i < 1000; i++) {
            writes.add(cache.async().put("pipelined" + i, PADDING));
        }
        writes.forEach(CompletableFuture::join);
        return "done";
    }

    /** Starts requests with large bodies, and returns the status line of the last one. */
    private String sendHttpBodies() throws IOException {
        String start = "POST /repair HTTP/1.1\r\nHost: localhost\r\nContent-Length: 100000\r\n\r\n" + PADDING;
        List<Socket> sockets = new ArrayList<>();
        for (int i = 0; i < 200; i++) {
            Socket socket = closeLater(new Socket(InetAddress.getLoopbackAddress(), node.httpPort(0)));
            socket.getOutputStream().write(start.getBytes(US_ASCII));
            sockets.add(socket);
        }
        return new BufferedReader(new InputStreamReader(sockets.getLast().getInputStream(), US_ASCII)).readLine();
    }
}
