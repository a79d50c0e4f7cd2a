package io.murmur.benchmarks.cost;

import com.google.common.base.Verify;
import io.murmur.benchmarks.common.Build;
import io.murmur.benchmarks.common.ClusterOptions;
import io.murmur.cli.demo.LocalCluster;
import io.murmur.client.Cache;
import io.murmur.client.ChangeEvent;
import io.murmur.client.ChangeFeed;
import io.murmur.client.Codec;
import io.murmur.client.MurmurClient;
import io.murmur.client.MurmurException;
import java.io.Closeable;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.IntStream;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.exceptions.JedisDataException;
import redis.clients.jedis.params.ScanParams;
import redis.clients.jedis.resps.ScanResult;

/** Defines the rows of {@code bench scans}, and runs them on the nodes of one build. */
final class ScanLoads implements RowBenchmark.Loads, Closeable {

    static final Row<ScanLoads> SCAN = Row.of("scan", "full SCAN of 14 keys", ScanLoads::scanFewKeys);

    // The consumer runs in this process, whose client may be too new for the baseline.
    static final Row<ScanLoads> FEED = new Row<>(
            "feed", "new change-feed consumer, 300 keys", loads -> loads.followChanges(false), Server::isCurrentBuild);
    static final Row<ScanLoads> FEED_KILL = new Row<>(
            "feed-kill",
            "change-feed consumer after a node is killed, 300 keys",
            loads -> loads.followChanges(true),
            Server::isCurrentBuild);

    static final Row<ScanLoads> BATCH = Row.of(
            "batch",
            "putAll and getAll of 1,000 keys, with the client's CPU time",
            loads -> loads.batches.measureWithClient(loads.server(), JavaClient.Request.PUT_AND_GET_ALL, loads.time));
    static final Row<ScanLoads> DBSIZE = Row.of("dbsize", "first DBSIZE", ScanLoads::countNewKeys);

    /** The rows, in the order in which they are measured. Each adds keys to the same cache. */
    static final List<Row<ScanLoads>> ROWS = List.of(SCAN, FEED, FEED_KILL, BATCH, DBSIZE);

    private static final int SCANNED_KEYS = 14;
    private static final int FEED_KEYS = 300;

    private final String name;
    private final LocalCluster nodes;
    private final int keys;
    private final Duration time;
    private final JavaClient batches;
    private int kills;

    /** Starts the build's Java client. {@link #DBSIZE} writes and counts {@code keys} keys. */
    ScanLoads(Build build, LocalCluster nodes, int keys, Duration time) throws IOException {
        this.name = build.name();
        this.nodes = nodes;
        this.keys = keys;
        this.time = time;
        this.batches = new JavaClient(build, nodes.address(0), 1, keys, 100);
    }

    @Override
    public Server server() {
        return Server.of(name, nodes);
    }

    private Sample scanFewKeys() throws IOException, InterruptedException {
        LoadGenerator generator = new LoadGenerator(server(), 1, 1, time);
        generator.pipe(SCANNED_KEYS, number -> List.of("SET", "key:" + number, "value"));
        return generator.repeat(1, server().ports(), ScanLoads::scan);
    }

    private Sample countNewKeys() throws IOException, InterruptedException {
        new LoadGenerator(server(), 1, 1, time).pipe(keys, number -> List.of("SET", "bulk:" + number, "x".repeat(200)));
        return new JedisClients(server(), 1, server().ports()).repeat(Duration.ZERO, this::countKeys);
    }

    /** Repeats DBSIZE after each timeout. Replicas keep what they have counted. */
    private int countKeys(Jedis redis) {
        for (int attempts = 1; ; attempts++) {
            try {
                Verify.verify(redis.dbSize() >= keys, "DBSIZE is too low");
                return 1;
            } catch (JedisDataException e) {
                Verify.verify(attempts < 100, "DBSIZE keeps failing: %s", e.getMessage());
            }
        }
    }

    /** Measures the time until a consumer has all keys: from its start, or from the death of a node. */
    private Sample followChanges(boolean killsNode) throws IOException, InterruptedException {
        try (MurmurClient client = ClusterOptions.connect(ClusterOptions.addresses(nodes))) {
            Cache<String, String> cache = client.cache("default", Codec.string(), Codec.string());
            String value = UUID.randomUUID().toString();
            fill(cache, value);
            try (ChangeFeed<String, String> feed = cache.changes(value)) {
                Sample first = time(server(), () -> awaitAll(feed, value));
                if (!killsNode) {
                    return first;
                }
                int victim = kills++ % nodes.size();
                List<ProcessHandle> survivors = new ArrayList<>(server().processes());
                survivors.remove(victim);
                Sample again = time(new Server(name, List.of(), survivors), () -> {
                    nodes.kill(victim);
                    fill(cache, "new");
                    awaitAll(feed, "new");
                });
                nodes.start(victim);
                nodes.awaitReady(victim);
                return again;
            }
        }
    }

    @Override
    public void close() {
        batches.close();
    }

    private static Sample time(Server server, Runnable task) throws IOException, InterruptedException {
        Meter meter = new Meter(server);
        task.run();
        return meter.stop(1, List.of());
    }

    private static void scan(Jedis redis) {
        int found = 0;
        String cursor = ScanParams.SCAN_POINTER_START;
        do {
            ScanResult<String> page = redis.scan(cursor);
            found += page.getResult().size();
            cursor = page.getCursor();
        } while (!cursor.equals(ScanParams.SCAN_POINTER_START));
        Verify.verify(found == SCANNED_KEYS, "SCAN found %s keys", found);
    }

    private static void fill(Cache<String, String> cache, String value) {
        Map<String, String> entries = new HashMap<>();
        IntStream.range(0, FEED_KEYS).forEach(number -> entries.put("key:" + number, value));
        Map<String, MurmurException> failed = cache.putAll(entries).failed();
        Verify.verify(failed.isEmpty(), "putAll failed: %s", failed);
    }

    private static void awaitAll(ChangeFeed<String, String> feed, String value) {
        Set<String> received = new HashSet<>();
        while (received.size() < FEED_KEYS) {
            for (ChangeEvent<String, String> change : feed.poll(Duration.ofSeconds(1))) {
                if (change instanceof ChangeEvent.Put<String, String> put
                        && put.value().equals(value)) {
                    received.add(put.key());
                }
            }
        }
    }
}
