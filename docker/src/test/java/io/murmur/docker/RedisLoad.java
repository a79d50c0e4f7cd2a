package io.murmur.docker;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Throwables;
import io.murmur.fixtures.Await;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.LongAccumulator;
import java.util.function.BiConsumer;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;

/** Writes new keys and reads them back through one Redis client, from several threads. Never retries a command. */
final class RedisLoad implements PodLoad.Load {

    private static final int THREADS = 4;
    private static final Duration PAUSE = Duration.ofMillis(200);

    private final String name;
    private final BiConsumer<String, String> set;
    private final UnaryOperator<String> get;
    private final Queue<String> acknowledged = new ConcurrentLinkedQueue<>();
    private final Queue<String> failures = new ConcurrentLinkedQueue<>();
    private final LongAccumulator slowestNanos = new LongAccumulator(Math::max, 0);
    private final List<Thread> threads;
    private volatile boolean isStopped;

    /**
     * Starts the load immediately.
     *
     * @param name a key prefix, so that different loads use different keys
     */
    RedisLoad(String name, BiConsumer<String, String> set, UnaryOperator<String> get) {
        this.name = name;
        this.set = set;
        this.get = get;
        this.threads = IntStream.range(0, THREADS)
                .mapToObj(thread -> Thread.ofPlatform().daemon().start(() -> send(name + "-" + thread + "-")))
                .toList();
    }

    private void send(String prefix) {
        for (int i = 0; !isStopped; i++) {
            String key = prefix + i;
            long start = System.nanoTime();
            try {
                set.accept(key, "value of " + key);
                acknowledged.add(key);
                verify(key);
            } catch (RuntimeException | AssertionError e) {
                failures.add(Instant.now() + " " + name + ": " + Throwables.getCausalChain(e));
            }
            slowestNanos.accumulate(System.nanoTime() - start);
            Await.elapse(PAUSE);
        }
    }

    private void verify(String key) {
        assertThat(get.apply(key)).isEqualTo("value of " + key);
    }

    @Override
    public int acknowledged() {
        return acknowledged.size();
    }

    @Override
    public void stop() {
        isStopped = true;
        Await.until(
                name + " stops", Duration.ofMinutes(2), () -> threads.stream().noneMatch(Thread::isAlive));
        System.out.println(name + ": the slowest write and read took "
                + Duration.ofNanos(slowestNanos.get()).toMillis() + " ms");
    }

    @Override
    public List<String> failures() {
        return List.copyOf(failures);
    }

    @Override
    public void assertNothingLost() {
        acknowledged.parallelStream().forEach(this::verify);
    }
}
