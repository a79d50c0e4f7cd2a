package io.murmur.benchmarks.loads;

import java.io.Closeable;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.locks.Lock;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The features of a cache's Java client, paired as in {@code docs/guides/coming-from-redisson-or-hazelcast.md}. A
 * method throws a {@link NotOfferedException} if the client lacks the feature. All results are thread-safe.
 */
public interface JavaClient extends Closeable {

    /** The entries of a cache. */
    interface Entries {
        CompletionStage<?> put(String key, String value);

        /** Completes with an empty string if the key is absent. */
        CompletionStage<String> get(String key);

        void putAll(Map<String, String> entries);

        /** Omits absent keys. */
        Map<String, String> getAll(Set<String> keys);

        boolean compareAndSet(String key, String expected, String value);

        /** Adds 1 to a counter, which is stored as text. */
        void increment(String key);

        Iterable<String> keys();
    }

    /** Entries with local copies. */
    interface Near {
        @Nullable
        String get(String key);

        void put(String key, String value);
    }

    /** A map of objects that can back a Spring cache, with writes that do not return the previous value. */
    record ObjectMap(ConcurrentMap<Object, Object> map, BiConsumer<Object, Object> put, Consumer<Object> delete) {}

    /** A sorted set. */
    interface Scores {
        void addAll(Map<String, Double> scores);

        void increment(String member, double delta);

        double score(String member);
    }

    /** A queue whose messages are acknowledged. */
    interface WorkQueue {
        void send(String body);

        /** Receives and acknowledges a message, and returns its body, or null if none is waiting. */
        @Nullable
        String process() throws InterruptedException;
    }

    /** A lock or a semaphore. */
    interface Guard {
        /** Acquires it, runs the critical section, and releases it. */
        void run(Runnable section) throws InterruptedException;

        static Guard of(Lock lock) {
            return section -> {
                lock.lock();
                try {
                    section.run();
                } finally {
                    lock.unlock();
                }
            };
        }
    }

    /** Returns a cache, and creates it if necessary. */
    Entries entries(String cache);

    /** Returns a new cache that evicts entries. */
    Entries boundedEntries(String cache, int maxEntries);

    /** Returns a near cache. The name starts with {@code near}. */
    Near near(String cache);

    /** Returns a map for Spring, which has a near cache if the name starts with {@code near}. */
    default ObjectMap objects(String cache) {
        throw new NotOfferedException();
    }

    /** Returns the {@code get} of a read-through cache. */
    default UnaryOperator<String> loading(String cache, UnaryOperator<String> loader) {
        throw new NotOfferedException();
    }

    Map<String, String> map(String name);

    Set<String> set(String name);

    Queue<String> list(String name);

    default Scores scores(String name) {
        throw new NotOfferedException();
    }

    default WorkQueue queue(String name) {
        throw new NotOfferedException();
    }

    /** Reads the counters of a cache in one transaction, and writes each with 1 added. */
    void incrementAll(String cache, List<String> keys);

    /** Returns the publisher of a topic, which waits until the server has a message. */
    Consumer<String> publisher(String topic);

    Closeable subscribe(String topic, Consumer<String> listener);

    /** Reports the value of each later write to a cache. */
    default Closeable follow(String cache, Consumer<String> listener) {
        throw new NotOfferedException();
    }

    Guard lock(String name);

    default Guard readLock(String name) {
        throw new NotOfferedException();
    }

    default Guard semaphore(String name, int permits) {
        throw new NotOfferedException();
    }

    /** Returns the {@code tryAcquire} of a rate limiter. */
    default BooleanSupplier rateLimiter(String name, int permits, Duration period) {
        throw new NotOfferedException();
    }

    /** Returns the next value of a counter that is stored as text. */
    static String incremented(@Nullable String counter) {
        return String.valueOf(counter == null ? 1 : Long.parseLong(counter) + 1);
    }
}
