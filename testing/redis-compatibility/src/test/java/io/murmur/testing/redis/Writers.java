package io.murmur.testing.redis;

import io.murmur.fixtures.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.function.Function;
import java.util.stream.IntStream;

/** Concurrent clients that continuously write new keys, and record acknowledged writes and errors. */
final class Writers implements AutoCloseable {

    private static final int WRITERS = 4;
    private static final int WRITES_PER_PHASE = 100;
    private static final Duration WAIT_TIMEOUT = Duration.ofSeconds(60);

    private final List<RedisClientAdapter> clients;
    private final ExecutorService threads = Executors.newFixedThreadPool(WRITERS);
    private final Map<String, String> acknowledged = new ConcurrentHashMap<>();
    private final ConcurrentLinkedQueue<Throwable> errors = new ConcurrentLinkedQueue<>();
    private final AtomicIntegerArray written = new AtomicIntegerArray(WRITERS);
    private volatile boolean stopped;

    private Writers(List<RedisClientAdapter> clients) {
        this.clients = clients;
    }

    /** Starts writers of keys with the given prefix. Seeds are assigned round-robin from {@code servers}. */
    static Writers start(String prefix, List<Endpoint> servers, Function<Endpoint, RedisClientAdapter> connect) {
        List<RedisClientAdapter> clients = new ArrayList<>();
        for (int writer = 0; writer < WRITERS; writer++) {
            clients.add(connect.apply(servers.get(writer % servers.size())));
        }
        Writers writers = new Writers(clients);
        for (int writer = 0; writer < WRITERS; writer++) {
            int number = writer;
            writers.threads.execute(() -> writers.write(number, prefix + number + ":"));
        }
        return writers;
    }

    private void write(int writer, String prefix) {
        for (int i = 0; !stopped; i++) {
            String value = "value " + i;
            try {
                clients.get(writer).set(prefix + i, value);
                acknowledged.put(prefix + i, value);
                written.incrementAndGet(writer);
            } catch (RuntimeException error) {
                errors.add(error);
            }
        }
    }

    List<RedisClientAdapter> clients() {
        return clients;
    }

    /** Waits until each writer has completed another {@link #WRITES_PER_PHASE} writes. */
    void awaitMore() {
        int[] before = IntStream.range(0, WRITERS).map(written::get).toArray();
        IntStream.range(0, WRITERS)
                .forEach(writer -> Await.until(
                        "writer " + writer + " makes progress",
                        WAIT_TIMEOUT,
                        () -> written.get(writer) >= before[writer] + WRITES_PER_PHASE));
    }

    /** Stops the writers, waits for in-flight writes and returns all acknowledged entries. */
    Map<String, String> stop() {
        stopped = true;
        threads.close();
        return acknowledged;
    }

    List<Throwable> errors() {
        return List.copyOf(errors);
    }

    @Override
    public void close() {
        stop();
        clients.forEach(RedisClientAdapter::close);
    }
}
