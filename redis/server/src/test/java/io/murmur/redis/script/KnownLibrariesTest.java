package io.murmur.redis.script;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.redis.script.KnownLibraries.Times;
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

/** Nodes that change, look for and go by libraries, at times by chance. */
final class KnownLibrariesTest {

    private static final int NODES = 3;
    private static final long END = Duration.ofSeconds(5).toNanos();
    private static final long STEP = Duration.ofMillis(1).toNanos();

    private record Event(long atNanos, Runnable what) {}

    /** Something that a client has asked for, and which edition it has met or made. */
    private record Call(long fromNanos, long toNanos, long edition) {}

    private final KnownLibraries[] nodes = new KnownLibraries[NODES];
    private final PriorityQueue<Event> events = new PriorityQueue<>(Comparator.comparingLong(Event::atNanos));
    private final List<Call> calls = new ArrayList<>();
    private long now;
    private long edition;

    private void after(long nanos, Runnable what) {
        events.add(new Event(now + nanos, what));
    }

    private List<Call> run(Random random, Times times) {
        Arrays.fill(nodes, new KnownLibraries(Libraries.NONE, -END, -END));
        for (long at = 0; at < END; at += STEP) {
            int node = random.nextInt(NODES);
            boolean isChange = random.nextInt(30) == 0;
            long there = random.nextLong(10 * STEP);
            long back = random.nextLong(10 * STEP);
            events.add(new Event(at, () -> {
                if (!isChange && nodes[node].isGood(now, times)) {
                    calls.add(new Call(now, now, nodes[node].libraries().edition()));
                    return;
                }
                long began = now;
                after(there, () -> {
                    edition += isChange ? 1 : 0;
                    Libraries found = edition == 0 ? Libraries.NONE : Libraries.NONE.following(Libraries.NONE, edition);
                    after(back, () -> {
                        nodes[node] = nodes[node].found(found, began, now, times);
                        long done = Math.max(now, nodes[node].settledNanos());
                        calls.add(new Call(began, done, nodes[node].libraries().edition()));
                    });
                });
            }));
        }
        while (!events.isEmpty()) {
            Event next = events.remove();
            now = next.atNanos();
            next.what().run();
        }
        return calls;
    }

    /** Returns how many calls have met an older edition than one that had ended before they began. */
    private static long countSteppingBack(List<Call> calls) {
        NavigableMap<Long, Long> newestByEnd = new TreeMap<>();
        long newest = Long.MIN_VALUE;
        for (Call call :
                calls.stream().sorted(Comparator.comparingLong(Call::toNanos)).toList()) {
            newest = Math.max(newest, call.edition());
            newestByEnd.put(call.toNanos(), newest);
        }
        return calls.stream()
                .filter(call -> {
                    Map.Entry<Long, Long> before = newestByEnd.lowerEntry(call.fromNanos());
                    return before != null && before.getValue() > call.edition();
                })
                .count();
    }

    static IntStream seeds() {
        return IntStream.range(0, 40);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void whoeverHasMetAnEditionMeetsNoOlderOneAnywhere(int seed) {
        List<Call> all = run(new Random(seed), new Times(Duration.ofMillis(20), Duration.ofMillis(21)));
        assertThat(countSteppingBack(all)).isZero();
        assertThat(all.stream().filter(call -> call.fromNanos() == call.toNanos()))
                .as("calls that had nothing to wait for")
                .hasSizeGreaterThan(1000);
        assertThat(edition).isGreaterThan(50);
    }

    @Test
    void aShorterTimeToSettleWouldNotBeEnough() {
        assertThat(countSteppingBack(run(new Random(1), new Times(Duration.ofMillis(20), Duration.ofMillis(10)))))
                .isPositive();
    }
}
