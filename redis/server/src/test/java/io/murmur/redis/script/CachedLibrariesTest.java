package io.murmur.redis.script;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.redis.script.CachedLibraries.Times;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Simulates nodes that update, read and cache function libraries with random network delays. */
final class CachedLibrariesTest {

    private static final int NODES = 3;
    private static final long END = Duration.ofSeconds(5).toNanos();
    private static final long STEP = Duration.ofMillis(1).toNanos();

    private record Event(long atNanos, Runnable action) {}

    /** A client operation and the library version that it read or wrote. */
    private record Call(long fromNanos, long toNanos, long version) {}

    private final CachedLibraries[] nodes = new CachedLibraries[NODES];
    private final PriorityQueue<Event> events = new PriorityQueue<>(Comparator.comparingLong(Event::atNanos));
    private final List<Call> calls = new ArrayList<>();
    private long now;
    private long version;

    private void after(long nanos, Runnable action) {
        events.add(new Event(now + nanos, action));
    }

    private List<Call> run(Random random, Times times) {
        Arrays.fill(nodes, new CachedLibraries(Libraries.NONE, -END, -END));
        for (long at = 0; at < END; at += STEP) {
            int node = random.nextInt(NODES);
            boolean isChange = random.nextInt(30) == 0;
            long requestDelay = random.nextLong(10 * STEP);
            long responseDelay = random.nextLong(10 * STEP);
            events.add(new Event(at, () -> {
                if (!isChange && nodes[node].isValid(now, now, times)) {
                    calls.add(new Call(now, now, nodes[node].libraries().version()));
                    return;
                }
                long start = now;
                after(requestDelay, () -> {
                    version += isChange ? 1 : 0;
                    Libraries found =
                            version == 0 ? Libraries.NONE : Libraries.NONE.withVersionAfter(Libraries.NONE, version);
                    after(responseDelay, () -> {
                        nodes[node] = nodes[node].refresh(found, start, now, times);
                        long done = Math.max(now, nodes[node].activationNanos());
                        calls.add(new Call(start, done, nodes[node].libraries().version()));
                    });
                });
            }));
        }
        while (!events.isEmpty()) {
            Event next = events.remove();
            now = next.atNanos();
            next.action().run();
        }
        return calls;
    }

    /** Counts the operations that saw an older version than an operation that completed before they started. */
    private static long countStaleReads(List<Call> calls) {
        NavigableMap<Long, Long> newestByEnd = new TreeMap<>();
        long newest = Long.MIN_VALUE;
        for (Call call :
                calls.stream().sorted(Comparator.comparingLong(Call::toNanos)).toList()) {
            newest = Math.max(newest, call.version());
            newestByEnd.put(call.toNanos(), newest);
        }
        return calls.stream()
                .filter(call -> {
                    Map.Entry<Long, Long> before = newestByEnd.lowerEntry(call.fromNanos());
                    return before != null && before.getValue() > call.version();
                })
                .count();
    }

    static IntStream seeds() {
        return IntStream.range(0, 40);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void versionsAreMonotonicAcrossNodes(int seed) {
        List<Call> all = run(new Random(seed), new Times(Duration.ofMillis(20), Duration.ofMillis(21)));
        assertThat(countStaleReads(all)).isZero();
        assertThat(all.stream().filter(call -> call.fromNanos() == call.toNanos()))
                .as("operations served from the local cache")
                .hasSizeGreaterThan(1000);
        assertThat(version).isGreaterThan(50);
    }

    @Test
    void activationDelayShorterThanLeaseCausesStaleReads() {
        assertThat(countStaleReads(run(new Random(1), new Times(Duration.ofMillis(20), Duration.ofMillis(10)))))
                .isPositive();
    }
}
