package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Stopwatch;
import io.murmur.client.Cache;
import io.murmur.client.MurmurClient;
import io.murmur.fixtures.RespClient;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/** Gives a cluster a hot key, a large key, a slow command, a lagging queue and a held lock, for tools to find. */
public final class PlantedIncident implements AutoCloseable {

    public static final String HOT_KEY = "product:4711";
    public static final String LARGE_KEY = "cart:wholesale";
    public static final int LARGE_KEY_FIELDS = 4000;
    public static final String SLOW_KEY = "report:daily";
    public static final String QUEUE = "orders:new";
    public static final String LOCK = "invoice:42";

    /** A script cannot wait for a time, because TIME returns the same value throughout. */
    private static final String SLOW_SCRIPT = "for i = 1, tonumber(ARGV[1]) do end return redis.call('INCR', KEYS[1])";

    private static final Duration SLOW = Duration.ofMillis(150);

    private final MurmurClient client;
    private final RespClient redis;

    /** Plants the large key, the queue with a lag of 37 and 3 pending messages, and the lock. */
    public PlantedIncident(TestCluster cluster) throws IOException {
        client = cluster.client();
        redis = new RespClient(cluster.nodes().getLast().respPort());
        run("CLIENT", "SETNAME", "reporting");
        List<String> hset = new ArrayList<>(List.of("HSET", LARGE_KEY));
        IntStream.range(0, LARGE_KEY_FIELDS).forEach(field -> hset.addAll(List.of("item-" + field, "x".repeat(300))));
        run(hset.toArray(String[]::new));
        run("EXPIRE", LARGE_KEY, "36000");
        for (int order = 0; order < 40; order++) {
            run("XADD", QUEUE, "*", "order", Integer.toString(order));
        }
        run("XGROUP", "CREATE", QUEUE, "billing", "0");
        run("XREADGROUP", "GROUP", "billing", "worker-1", "COUNT", "3", "STREAMS", QUEUE, ">");
        run("SET", HOT_KEY, "a popular product");
        client.lock(LOCK).lock();
    }

    /** Runs a Redis command, which must succeed. */
    public void run(String... command) {
        try {
            assertThat(redis.call(command)).isNotInstanceOf(RespClient.Failure.class);
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    /** Runs ever longer scripts on {@link #SLOW_KEY}, until one takes {@link #SLOW}, however fast the machine is. */
    public void runSlowCommand() {
        Stopwatch watch = Stopwatch.createUnstarted();
        for (long steps = 100_000; watch.elapsed().compareTo(SLOW) < 0; steps *= 2) {
            watch.reset().start();
            run("EVAL", SLOW_SCRIPT, "1", SLOW_KEY, Long.toString(steps));
        }
    }

    /** Reads a key many times with the Java client. Repeat it, because a key cools down. */
    public void heat(String key, int reads) {
        Cache<String, String> cache = TestCluster.strings(client);
        IntStream.range(0, reads).mapToObj(i -> cache.async().get(key)).toList().forEach(CompletableFuture::join);
    }

    @Override
    public void close() throws IOException {
        redis.close();
        client.close();
    }
}
