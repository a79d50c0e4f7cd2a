package io.murmur.testing.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.cli.NodeProcesses;
import io.murmur.client.Codec;
import io.murmur.client.ConsistencyLevel;
import io.murmur.client.MurmurClient;
import io.murmur.client.MurmurException;
import io.murmur.client.RequestOptions;
import io.murmur.fixtures.Scale;
import io.murmur.testing.system.LockWorker.Kind;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.StringTokenizer;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.awaitility.core.ConditionTimeoutException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Four JVMs use the Java client's locks, semaphore and rate limiter while nodes are killed, frozen and cut off, and
 * while the JVMs are paused beyond their leases. On Linux all processes share {@link System#nanoTime}, so their
 * intervals are comparable.
 */
class LockFaultsTest {
    private static final int WORKERS = 4;
    private static final long SECOND = 1_000_000_000;

    private final List<Worker> workers = new ArrayList<>();
    private final Queue<Event> events = new ConcurrentLinkedQueue<>();

    private record Event(Kind kind, int name, long token, long fromNanos, long toNanos) {}

    /** A number of events that must occur after the goal is created. */
    private record Goal(String name, LongSupplier count, long initialCount, int required) {
        Goal(String name, LongSupplier count, int required) {
            this(name, count, count.getAsLong(), required);
        }

        boolean isReached() {
            return count.getAsLong() - initialCount >= required;
        }

        @Override
        public String toString() {
            return name + ": " + (count.getAsLong() - initialCount) + " of " + required;
        }
    }

    @AfterEach
    void killWorkers() {
        workers.forEach(worker -> worker.process.destroyForcibly());
    }

    @Test
    @Tag("faults")
    void limitsHoldDuringEachKindOfFault(@TempDir Path folder) throws Exception {
        run(folder, 16, 2, 15, 1);
    }

    @Test
    @Timeout(value = 40, unit = TimeUnit.MINUTES)
    @Tag("scale")
    void limitsHoldForManyAcquisitions(@TempDir Path folder) throws Exception {
        run(folder, 2048, 128, Scale.of(5000), Scale.of(1_000_000));
    }

    /** Repeats all faults until {@code total} acquisitions, with at least {@code step} per worker during each. */
    private void run(Path folder, int locks, int threads, int step, int total) throws Exception {
        int round = 0;
        try (PeerRelays relays = new PeerRelays(folder);
                Nodes nodes = Nodes.start("lock-faults", relays);
                MurmurClient client = nodes.client()) {
            for (int i = 0; i < WORKERS; i++) {
                workers.add(new Worker(nodes, locks, threads));
            }
            for (; count(Kind.LOCK) < total || round == 0; round++) {
                awaitProgress(step);
                pauseLeader();
                relays.whileCutOff(round % Nodes.FOUNDERS, () -> {
                    assertThatThrownBy(() -> writeToAllReplicas(client)).isInstanceOf(MurmurException.class);
                    awaitProgress(step);
                });
                nodes.awaitReady();
                nodes.whilePaused((round + 1) % Nodes.FOUNDERS, () -> awaitProgress(step));
                nodes.whileKilled((round + 2) % Nodes.FOUNDERS, () -> awaitProgress(step));
            }
            await("the limiter rejects a request", () -> count(Kind.LIMITER_REJECTION) > 0);
            stopWorkers();
        }
        System.out.println(round + " rounds of faults: "
                + Stream.of(Kind.values()).map(kind -> kind + "=" + count(kind)).toList());
        for (Kind kind : List.of(
                Kind.LOCK, Kind.ASYNC_LOCK, Kind.READ_LOCK, Kind.WRITE_LOCK, Kind.EXPIRING_LOCK, Kind.LEADERSHIP)) {
            assertThat(count(kind)).as("%s events", kind).isPositive();
        }
        checkLocks(events(Kind.LOCK, Kind.ASYNC_LOCK));
        checkLocks(events(Kind.READ_LOCK, Kind.WRITE_LOCK));
        checkLocks(events(Kind.EXPIRING_LOCK));
        checkLocks(events(Kind.LEADERSHIP));
        checkHolders(events(Kind.SEMAPHORE), LockWorker.SEMAPHORE_PERMITS);
        checkLimiter(events(Kind.LIMITER_GRANT));
    }

    private static void writeToAllReplicas(MurmurClient client) {
        RequestOptions all =
                RequestOptions.defaults().consistency(ConsistencyLevel.ALL).timeout(Duration.ofSeconds(1));
        client.cache("default", Codec.string(), Codec.string()).put("probe", "value", all);
    }

    /** Waits until every worker has acquired locks and the semaphore, and the other kinds of lock were used. */
    private void awaitProgress(int acquisitions) {
        List<Goal> goals = new ArrayList<>();
        for (Worker worker : workers) {
            String name = " of worker " + workers.indexOf(worker);
            goals.add(new Goal(Kind.LOCK + name, () -> worker.count(Kind.LOCK), acquisitions));
            goals.add(new Goal(Kind.SEMAPHORE + name, () -> worker.count(Kind.SEMAPHORE), 1));
        }
        for (Kind kind : List.of(Kind.ASYNC_LOCK, Kind.READ_LOCK, Kind.WRITE_LOCK, Kind.LIMITER_GRANT)) {
            goals.add(new Goal(kind.name(), () -> count(kind), 1));
        }
        try {
            await("all workers make progress", () -> goals.stream().allMatch(Goal::isReached));
        } catch (ConditionTimeoutException e) {
            throw new AssertionError("too few events: " + goals, e);
        }
    }

    /** Pauses the holder of the leader lock until another worker holds it, and expects the loss to be reported. */
    private void pauseLeader() throws Exception {
        await("a leader is elected", () -> count(Kind.ELECTED) > 0);
        Worker leader = leader();
        int elections = leader.count(Kind.ELECTED);
        NodeProcesses.whilePaused(
                leader.process, () -> await("another worker takes over", () -> !leader().equals(leader)));
        await("the paused worker's listener is called", () -> leader.count(Kind.DEPOSED) >= elections);
    }

    private Worker leader() {
        return workers.stream()
                .max(Comparator.comparingLong(worker -> worker.leaderToken))
                .orElseThrow();
    }

    private void await(String description, Callable<Boolean> condition) {
        Nodes.await(description, () -> {
            assertThat(workers).allMatch(worker -> worker.reader.isAlive(), "is running");
            return condition.call();
        });
    }

    private void stopWorkers() throws Exception {
        for (Worker worker : workers) {
            worker.process.getOutputStream().close();
        }
        for (Worker worker : workers) {
            worker.reader.join();
            assertThat(worker.process.waitFor()).isZero();
        }
    }

    private long count(Kind kind) {
        return workers.stream().mapToLong(worker -> worker.count(kind)).sum();
    }

    private List<Event> events(Kind... kinds) {
        List<Kind> wanted = List.of(kinds);
        return events.stream()
                .filter(event -> wanted.contains(event.kind()))
                .sorted(Comparator.comparingLong(Event::fromNanos))
                .toList();
    }

    private static void checkLocks(List<Event> leases) {
        leases.stream().collect(Collectors.groupingBy(Event::name)).values().forEach(LockFaultsTest::checkLock);
    }

    /** Checks that only readers overlap, and that each token exceeds those of the leases that it excludes. */
    private static void checkLock(List<Event> leases) {
        Event lastExclusive = new Event(Kind.LOCK, 0, 0, Long.MIN_VALUE, Long.MIN_VALUE);
        long lastToken = 0;
        long lastEndNanos = Long.MIN_VALUE;
        for (Event lease : leases) {
            if (lease.kind() == Kind.READ_LOCK) {
                assertThat(lease.fromNanos())
                        .as("start of %s after %s", lease, lastExclusive)
                        .isGreaterThan(lastExclusive.toNanos());
                // A writer that downgrades keeps its token.
                assertThat(lease.token()).as("token of %s", lease).isGreaterThanOrEqualTo(lastExclusive.token());
            } else {
                assertThat(lease.fromNanos()).as("start of %s", lease).isGreaterThan(lastEndNanos);
                assertThat(lease.token()).as("token of %s", lease).isGreaterThan(lastToken);
                lastExclusive = lease;
            }
            lastToken = Math.max(lastToken, lease.token());
            lastEndNanos = Math.max(lastEndNanos, lease.toNanos());
        }
    }

    private static void checkHolders(List<Event> leases, int limit) {
        List<Event> valid = new ArrayList<>();
        for (Event lease : leases) {
            valid.removeIf(earlier -> earlier.toNanos() < lease.fromNanos());
            valid.add(lease);
            assertThat(valid).as("overlapping leases").hasSizeLessThanOrEqualTo(limit);
        }
    }

    /** Checks the number of grants that lie entirely within each interval. */
    private static void checkLimiter(List<Event> grants) {
        List<Event> byEnd =
                grants.stream().sorted(Comparator.comparingLong(Event::toNanos)).toList();
        for (Event first : grants) {
            long permits = 0;
            for (Event last : byEnd) {
                if (last.fromNanos() >= first.fromNanos()
                        && ++permits * SECOND
                                > LockWorker.PERMITS_PER_SECOND * (SECOND + last.toNanos() - first.fromNanos())) {
                    throw new AssertionError(permits + " permits from " + first + " to " + last);
                }
            }
        }
    }

    /** A {@link LockWorker} process, and the thread that collects its events. */
    private final class Worker {
        private final Map<Kind, Integer> counts = new ConcurrentHashMap<>();
        private final Process process;
        private final Thread reader;
        private volatile long leaderToken;

        Worker(Nodes nodes, int locks, int threads) throws IOException {
            process = nodes.startWorker(
                    LockWorker.class,
                    "worker-" + workers.size() + ".log",
                    String.valueOf(locks),
                    String.valueOf(threads));
            reader = Thread.ofPlatform()
                    .daemon()
                    .start(() -> process.inputReader().lines().forEach(this::read));
        }

        private void read(String line) {
            StringTokenizer words = new StringTokenizer(line);
            Event event = new Event(
                    Kind.valueOf(words.nextToken()),
                    Integer.parseInt(words.nextToken()),
                    Long.parseLong(words.nextToken()),
                    Long.parseLong(words.nextToken()),
                    Long.parseLong(words.nextToken()));
            events.add(event);
            if (event.kind() == Kind.ELECTED) {
                leaderToken = event.token();
            }
            counts.merge(event.kind(), 1, Integer::sum);
        }

        int count(Kind kind) {
            return counts.getOrDefault(kind, 0);
        }
    }
}
