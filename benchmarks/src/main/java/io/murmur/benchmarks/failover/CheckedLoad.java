package io.murmur.benchmarks.failover;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends requests at a fixed rate without waiting for replies, and later reads back every acknowledged write. Requests
 * with an even number write a new key, so that no write can hide the loss of another. The others read an earlier key.
 * Not thread-safe.
 */
final class CheckedLoad {

    static final int VALUE_BYTES = 100;

    private static final int WARM_UP_MAX_IN_FLIGHT = 16;
    private static final Logger LOG = LoggerFactory.getLogger(CheckedLoad.class);

    /** The asynchronous operations of a client. They must complete, at the latest with a timeout. */
    record Client(
            Function<String, CompletableFuture<Optional<String>>> get,
            BiFunction<String, String, CompletableFuture<?>> put) {}

    private final Client client;
    private final String keyPrefix;
    private final int rate;
    private final Random random = new Random(1);
    private final Set<Class<?>> loggedFailures = ConcurrentHashMap.newKeySet();

    /** Whether each request has succeeded, by its number. */
    private final List<CompletableFuture<Boolean>> outcomes = new ArrayList<>();

    /** Creates a load of {@code rate} requests per second. */
    CheckedLoad(Client client, String keyPrefix, int rate) {
        this.client = client;
        this.keyPrefix = keyPrefix;
        this.rate = rate;
    }

    /** Sends the requests of some seconds, and falls behind rather than overload servers that have just started. */
    void warmUp(int seconds) {
        run(seconds, WARM_UP_MAX_IN_FLIGHT);
    }

    /** Sends the requests of some seconds, each at its time. */
    void run(int seconds) {
        run(seconds, Integer.MAX_VALUE);
    }

    private void run(int seconds, int maxInFlight) {
        long startNanos = System.nanoTime();
        while (outcomes.size() < seconds * rate) {
            long dueNanos = startNanos + TimeUnit.SECONDS.toNanos(outcomes.size()) / rate;
            LockSupport.parkNanos(dueNanos - System.nanoTime());
            if (outcomes.size() >= maxInFlight) {
                outcomes.get(outcomes.size() - maxInFlight).join();
            }
            sendNext();
        }
    }

    void sendNext() {
        int request = outcomes.size();
        CompletableFuture<?> reply = isWrite(request)
                ? client.put().apply(key(request), value(request))
                : client.get().apply(key(random.nextInt(request) / 2 * 2));
        outcomes.add(reply.handle((result, failure) -> {
            if (failure != null && loggedFailures.add(failure.getClass())) {
                LOG.warn("Request {} has failed: {}", request, failure.toString());
            }
            return failure == null;
        }));
    }

    /** Reads back the acknowledged writes, and returns the counts of each second. Throws if such a read fails. */
    List<Counts> verify() {
        return IntStream.range(0, outcomes.size() / rate).mapToObj(this::verify).toList();
    }

    private Counts verify(int second) {
        List<Integer> served = IntStream.range(second * rate, (second + 1) * rate)
                .filter(request -> outcomes.get(request).join())
                .boxed()
                .toList();
        List<CompletableFuture<Boolean>> found = served.stream()
                .filter(CheckedLoad::isWrite)
                .map(write -> client.get().apply(key(write)).thenApply(Optional.of(value(write))::equals))
                .toList();
        int lost = (int) found.stream().filter(isFound -> !isFound.join()).count();
        return new Counts(served.size(), rate - served.size(), found.size(), lost);
    }

    private static boolean isWrite(int request) {
        return request % 2 == 0;
    }

    private String key(int write) {
        return keyPrefix + ":" + write;
    }

    private String value(int write) {
        return key(write) + ".".repeat(VALUE_BYTES - key(write).length());
    }
}
