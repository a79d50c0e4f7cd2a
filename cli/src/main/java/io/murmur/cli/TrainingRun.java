package io.murmur.cli;

import static io.murmur.model.Checks.checkState;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import io.murmur.client.Cache;
import io.murmur.client.Codec;
import io.murmur.client.ConsistencyLevel;
import io.murmur.client.FencedLock;
import io.murmur.client.MurmurClient;
import io.murmur.client.QueueView;
import io.murmur.client.RequestOptions;
import io.murmur.node.HttpToken;
import io.murmur.node.Node;
import io.murmur.node.config.ConfigurationReader;
import io.murmur.node.net.FreePorts;
import io.murmur.redis.rdb.RdbDialect;
import io.murmur.redis.rdb.RdbFileWriter;
import io.murmur.redis.rdb.RedisValue;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Training workload for the JVM's ahead-of-time cache. Runs four nodes in one process through requests at several
 * consistency levels, locks, queues, transactions, Redis commands, an import, a restart, a join and a leave.
 *
 * <p>The JVM archives the loaded classes and, from Java 25, the method profiles (JEP 483 and 515). A node started with
 * the archive warms up faster, including the code for its first join (docs/design/performance.md#warm-up).
 * {@code murmur train} runs this once per build; nothing else depends on it.
 */
public final class TrainingRun implements AutoCloseable {

    /** A rate limiter. */
    private static final String SCRIPT =
            "local n = redis.call('INCR', KEYS[1]) redis.call('PEXPIRE', KEYS[1], ARGV[1]) return n";

    /** Moves a unit between two counters, which needs a multi-key transaction. */
    private static final String TRANSFER_SCRIPT = "redis.call('DECR', KEYS[1]) return redis.call('INCR', KEYS[2])";

    private static final List<String> HANDSHAKE_COMMANDS = List.of(
            "HELLO 3",
            "CLIENT SETINFO lib-name training",
            "PING",
            "INFO",
            "CLUSTER NODES",
            "CLUSTER SLOTS",
            "CLUSTER SHARDS",
            "QUIT");

    private static final int REQUESTS_PER_PHASE = 3_000;
    private static final int STEPS = 7;

    private static final int IN_FLIGHT = 64;
    private static final int KEYS = 5_000;
    private static final int PIPELINED = 16;
    private static final int FOUNDERS = 3;
    private static final int TIMEOUT_SECONDS = 60;
    private static final byte[] VALUE = new byte[100];

    private final Path folder;
    private final int requestsPerPhase;
    private final Map<String, Integer> ports = new LinkedHashMap<>();
    private final Map<String, Node> running = new LinkedHashMap<>();
    private final Semaphore permits = new Semaphore(IN_FLIGHT);
    private final LongAdder succeeded = new LongAdder();
    private int step;

    /**
     * Creates a training run and reserves a port for each node.
     *
     * @param folder parent of the nodes' data directories
     * @param requestsPerPhase requests per phase, at least 1
     */
    TrainingRun(Path folder, int requestsPerPhase) {
        this.folder = folder;
        this.requestsPerPhase = requestsPerPhase;
        for (String name : List.of("a", "b", "c", "d")) {
            ports.put(name, FreePorts.reserve());
        }
    }

    /** Runs the workload. The only argument is an empty directory for the nodes' data. */
    public static void main(String[] arguments) throws IOException, InterruptedException {
        Main.configureLogging();
        Main.disableLeakDetection();
        try (TrainingRun run = new TrainingRun(Path.of(arguments[0]), REQUESTS_PER_PHASE)) {
            run.run();
            run.announce("writing the archive");
        }
        runNodeCommand(Path.of(arguments[0]));
    }

    /** Starts a node as the launcher does, so that those classes are archived too. Then exits the JVM. */
    private static void runNodeCommand(Path folder) throws IOException {
        Path file = Files.writeString(folder.resolve("node.yaml"), """
                port: %d
                partitions: 1
                storage: {free-disk-floor: 0}
                http: {port: 0}
                resp: {port: 0}
                """.formatted(FreePorts.reserve()));
        System.setIn(InputStream.nullInputStream());
        Main.main(
                new String[] {"node", "--config=" + file, "--data=" + folder.resolve("single"), "--stop-with-parent"});
    }

    /** Prints a line of progress, which the launcher recognizes by its counter. */
    private void announce(String activity) {
        System.out.println("[" + ++step + "/" + STEPS + "] " + activity);
    }

    /**
     * Runs every phase once.
     *
     * @throws IllegalStateException if a node does not become ready or a ring change fails
     */
    void run() throws IOException, InterruptedException {
        announce("starting three nodes");
        for (String founder : founders()) {
            start(founder);
        }
        node(founders().getFirst()).engine().requestFounding();
        awaitReady();
        announce("requests of the Java client");
        MurmurClient.Builder builder = MurmurClient.builder().requestTimeout(Duration.ofSeconds(TIMEOUT_SECONDS));
        founders().forEach(name -> builder.seed(address(name)));
        try (MurmurClient client = builder.build()) {
            Cache<byte[], byte[]> cache = client.cache("default", Codec.bytes(), Codec.bytes());
            for (ConsistencyLevel level :
                    List.of(ConsistencyLevel.QUORUM, ConsistencyLevel.ONE, ConsistencyLevel.ALL)) {
                call(cache, level);
            }
            runJavaLoad(client);
            announce("Redis commands");
            runRedisLoad(node("a").respPort());
            runAtomicRedisLoad(node("a").respPort());
            runTransactions();
            runKeyScans(node("a").respPort());
            sendHandshakeCommands(node("a").clusterModePort());
            announce("administration");
            fetch("/health/cluster");
            fetch("/metrics");
            runImport();
            cache.clear();
            announce("a node restarts");
            stop("c");
            call(cache, ConsistencyLevel.QUORUM);
            start("c");
            runUnderLoad(cache, this::awaitReady);
            announce("a node joins and leaves");
            start("d");
            runUnderLoad(cache, this::awaitReady);
            runUnderLoad(cache, () -> leave("d"));
        }
    }

    /** Returns the number of successful Java client requests. */
    long succeeded() {
        return succeeded.sum();
    }

    /** Returns the running nodes, keyed by node name. */
    Map<String, Node> running() {
        return running;
    }

    private List<String> founders() {
        return ports.keySet().stream().limit(FOUNDERS).toList();
    }

    private Node node(String name) {
        return Objects.requireNonNull(running.get(name));
    }

    private String address(String name) {
        return "127.0.0.1:" + ports.get(name);
    }

    private void start(String name) throws IOException {
        Map<String, String> settings = Map.ofEntries(
                Map.entry("name", name),
                Map.entry("data", folder.resolve(name).toString()),
                Map.entry("port", String.valueOf(ports.get(name))),
                Map.entry("http.port", "0"),
                Map.entry("resp.port", "0"),
                Map.entry("zone", name.equals("d") ? "zone-a" : "zone-" + name),
                Map.entry("seeds", founders().stream().map(this::address).collect(Collectors.joining(","))),
                Map.entry("initial-nodes", String.valueOf(FOUNDERS)),
                Map.entry("shards", "1"),
                // A join, a leave and a repair take time for each partition.
                Map.entry("partitions", "64"),
                // Small enough to trigger flushes, compactions and row eviction. Otherwise their first occurrence
                // deoptimizes the write path.
                Map.entry("storage.memtable-bytes", "256KiB"),
                Map.entry("storage.row-cache-bytes", "768KiB"),
                Map.entry("storage.free-disk-floor", "0"));
        running.put(name, Node.start(ConfigurationReader.read(null, Map.of(), settings), (reason, cause) -> {
            throw new IllegalStateException(reason, cause);
        }));
    }

    private void stop(String name) throws IOException {
        Objects.requireNonNull(running.remove(name)).close();
    }

    private void awaitReady() throws InterruptedException {
        for (Map.Entry<String, Node> node : running.entrySet()) {
            checkState(
                    node.getValue().awaitReady(TIMEOUT_SECONDS, TimeUnit.SECONDS),
                    "%s is not ready: %s",
                    node.getKey(),
                    node.getValue().readiness().notReadyReason());
        }
    }

    /** Runs {@code murmur ring leave}, so that the command-line classes are archived too. */
    private void leave(String name) throws IOException {
        runCommand("ring", "leave", name);
        stop(name);
    }

    /** Imports strings, hashes and lists, of which a few are paged. */
    private void runImport() throws IOException {
        Path dump = folder.resolve("dump.rdb");
        try (FileChannel file = FileChannel.open(dump, CREATE, READ, WRITE)) {
            RdbFileWriter rdb = new RdbFileWriter(file, RdbDialect.REDIS_7_2);
            for (int key = 0; key < requestsPerPhase / 4; key++) {
                List<byte[]> elements = IntStream.range(0, key % 32 < 3 ? 400 : 10)
                        .mapToObj(index -> ("element-" + index).getBytes(StandardCharsets.US_ASCII))
                        .toList();
                RedisValue value = switch (key % 4) {
                    case 0 -> new RedisValue.Elements(elements);
                    case 1 ->
                        new RedisValue.Fields(elements.stream()
                                .map(name -> new RedisValue.Field(name, name, RedisValue.Field.NEVER))
                                .toList());
                    default -> new RedisValue.Text(VALUE);
                };
                rdb.startKey(0, ("imported-" + key).getBytes(StandardCharsets.US_ASCII), RedisValue.Field.NEVER)
                        .write(value);
            }
            rdb.finish();
        }
        runCommand("import", dump.toString());
    }

    private void fetch(String path) throws IOException {
        try (Socket socket =
                new Socket(InetAddress.getLoopbackAddress(), node("a").httpPort())) {
            String request = "GET " + path + " HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n";
            socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
            socket.getInputStream().readAllBytes();
        }
    }

    private void runCommand(String... words) {
        List<String> command = new ArrayList<>(List.of(words));
        command.add("--http=127.0.0.1:" + node("a").httpPort());
        command.add("--token-file=" + folder.resolve("a").resolve(HttpToken.FILE));
        int exitCode = Main.commandLine(words).execute(command.toArray(String[]::new));
        checkState(exitCode == 0, "%s: exit code %s", command, exitCode);
    }

    /** A cluster event to run under load. */
    private interface Event {
        void run() throws IOException, InterruptedException;
    }

    private void runUnderLoad(Cache<byte[], byte[]> cache, Event event) throws IOException, InterruptedException {
        CompletableFuture<Void> load = CompletableFuture.runAsync(() -> call(cache, ConsistencyLevel.QUORUM));
        event.run();
        try {
            load.get();
        } catch (ExecutionException e) {
            throw new IllegalStateException(e.getCause());
        }
    }

    /** Sends about half writes and half reads, with a few deletes and atomic operations. */
    private void call(Cache<byte[], byte[]> cache, ConsistencyLevel level) {
        RequestOptions options = RequestOptions.defaults().consistency(level);
        for (int call = 0; call < requestsPerPhase; call++) {
            permits.acquireUninterruptibly();
            byte[] key = key(call);
            CompletableFuture<?> response = switch (call % 32) {
                case 0 -> cache.async().delete(key, options);
                case 16 -> cache.async().putIfAbsent(key, VALUE);
                default ->
                    call % 2 == 0
                            ? cache.async().put(key, VALUE, options)
                            : cache.async().get(key, options);
            };
            response.whenComplete((result, failure) -> {
                if (failure == null) {
                    succeeded.increment();
                }
                permits.release();
            });
        }
        permits.acquireUninterruptibly(IN_FLIGHT);
        permits.release(IN_FLIGHT);
    }

    /** Uses the locks, queues and transactions of the Java client from many threads. */
    private void runJavaLoad(MurmurClient client) {
        Cache<String, Long> counters = client.cache("default", Codec.string(), Codec.decimal());
        QueueView<byte[]> queue = counters.queueView("jobs", Codec.bytes());
        try (ExecutorService threads = Executors.newFixedThreadPool(IN_FLIGHT)) {
            List<CompletableFuture<Void>> rounds = new ArrayList<>();
            for (int round = 0; round < requestsPerPhase / 10; round++) {
                String name = "account-" + round;
                rounds.add(CompletableFuture.runAsync(() -> runJob(client, queue, counters, name), threads));
            }
            rounds.forEach(CompletableFuture::join);
        }
    }

    private static void runJob(
            MurmurClient client, QueueView<byte[]> queue, Cache<String, Long> counters, String name) {
        FencedLock lock = client.lock(name);
        lock.lock();
        try {
            queue.send(VALUE);
            client.transaction(
                    tx -> tx.put(counters, name, tx.get(counters, name).orElse(0L) + 1));
            queue.receive(Duration.ZERO).ifPresent(queue::acknowledge);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            lock.unlock();
        }
    }

    private static byte[] key(int number) {
        return "training-%d".formatted(number * 7919L % KEYS).getBytes(StandardCharsets.US_ASCII);
    }

    /** Sends pipelined SET and GET pairs, whose replies have a known length. */
    private void runRedisLoad(int port) throws IOException {
        String text = new String(VALUE, StandardCharsets.US_ASCII);
        int replyBytes = "+OK\r\n".length() + "$100\r\n\r\n".length() + VALUE.length;
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            InputStream replies = socket.getInputStream();
            for (int call = 0; call < requestsPerPhase; call += 2 * PIPELINED) {
                // The reads come last, because each waits for the write of its key and would stall the pipeline.
                StringBuilder pipeline = new StringBuilder();
                StringBuilder reads = new StringBuilder();
                for (int pair = 0; pair < PIPELINED; pair++) {
                    String key = new String(key(call + pair), StandardCharsets.US_ASCII);
                    pipeline.append(command("SET", key, text));
                    reads.append(command("GET", key));
                }
                pipeline.append(reads);
                socket.getOutputStream().write(pipeline.toString().getBytes(StandardCharsets.US_ASCII));
                readAll(replies, PIPELINED * replyBytes);
            }
        }
    }

    /** Sends the atomic commands of counters, locks, sessions and rate limiters, on absent and existing keys. */
    private void runAtomicRedisLoad(int port) throws IOException {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            BufferedReader replies =
                    new BufferedReader(new InputStreamReader(socket.getInputStream(), StandardCharsets.US_ASCII));
            String sha1 =
                    exchange(socket, replies, command("SCRIPT", "LOAD", SCRIPT)).getLast();
            int rounds = requestsPerPhase / 5;
            for (int first = 0; first < rounds; first += PIPELINED) {
                StringBuilder pipeline = new StringBuilder();
                for (int round = first; round < first + PIPELINED; round++) {
                    int id = round % (rounds / 2 + 1);
                    pipeline.append(command("INCR", "counter-" + id))
                            .append(command("SET", "lock-" + id, "owner", "NX", "PX", "60000"))
                            .append(command("DEL", "lock-" + id / 2))
                            .append(command("HSET", "session-" + id, "field", "value"))
                            .append(command("EVAL", SCRIPT, "1", "limit-" + id, "60000"))
                            .append(command("EVALSHA", sha1, "1", "quota-" + id, "60000"));
                }
                exchange(socket, replies, pipeline.toString());
            }
        }
    }

    /**
     * Changes the same keys through all founders concurrently, so that they share transactions, within a slot and
     * across slots. Without the archive, loading this code can use up the time limit of a node's first transaction.
     */
    private void runTransactions() {
        int clients = 2 * FOUNDERS;
        try (ExecutorService threads = Executors.newFixedThreadPool(clients)) {
            List<CompletableFuture<Void>> loads = new ArrayList<>();
            for (int client = 0; client < clients; client++) {
                int port = node(founders().get(client % FOUNDERS)).respPort();
                loads.add(CompletableFuture.runAsync(() -> sendTransfers(port), threads));
            }
            loads.forEach(CompletableFuture::join);
        }
    }

    private void sendTransfers(int port) {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            BufferedReader replies =
                    new BufferedReader(new InputStreamReader(socket.getInputStream(), StandardCharsets.US_ASCII));
            for (int call = 0; call < requestsPerPhase / 40; call++) {
                String target = call % 4 == 0 ? "{returns}:received" : "{stock}:sold";
                exchange(socket, replies, command("EVAL", TRANSFER_SCRIPT, "2", "{stock}:free", target));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Counts and searches the keys. Each command sends requests for all partitions, so a few commands suffice. */
    private void runKeyScans(int port) throws IOException {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            BufferedReader replies =
                    new BufferedReader(new InputStreamReader(socket.getInputStream(), StandardCharsets.US_ASCII));
            for (int call = 0; call < requestsPerPhase; call += REQUESTS_PER_PHASE / 8) {
                exchange(socket, replies, command("DBSIZE"));
            }
            exchange(socket, replies, command("KEYS", "counter-1*"));
        }
    }

    /** Sends a pipeline of commands and returns the lines of their replies, none of which may be {@code ERR}. */
    private static List<String> exchange(Socket socket, BufferedReader replies, String pipeline) throws IOException {
        socket.getOutputStream().write((pipeline + command("PING")).getBytes(StandardCharsets.US_ASCII));
        List<String> lines = new ArrayList<>();
        for (String line = replies.readLine(); !"+PONG".equals(line); line = replies.readLine()) {
            if (line == null || line.startsWith("-ERR")) {
                throw new IOException("a Redis command has failed: " + (line == null ? "connection closed" : line));
            }
            lines.add(line);
        }
        return lines;
    }

    /** Sends the commands that Redis clients use when they connect or fail over. */
    private static void sendHandshakeCommands(int port) throws IOException {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            for (String line : HANDSHAKE_COMMANDS) {
                socket.getOutputStream().write(command(line.split(" ")).getBytes(StandardCharsets.US_ASCII));
            }
            socket.getInputStream().readAllBytes();
        }
    }

    private static void readAll(InputStream replies, int bytes) throws IOException {
        if (replies.readNBytes(bytes).length < bytes) {
            throw new IOException("the node has closed the connection of a Redis client");
        }
    }

    private static String command(String... words) {
        return Stream.of(words)
                .map(word -> "$" + word.length() + "\r\n" + word + "\r\n")
                .collect(Collectors.joining("", "*" + words.length + "\r\n", ""));
    }

    @Override
    public void close() throws IOException {
        for (Node node : running.values()) {
            node.close();
        }
        running.clear();
    }
}
