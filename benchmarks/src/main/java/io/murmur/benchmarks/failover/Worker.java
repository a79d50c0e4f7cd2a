package io.murmur.benchmarks.failover;

import com.google.common.collect.Multiset;
import java.util.HashSet;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Simulates an application thread that sends reads, writes, increments and conditional writes, and checks the replies.
 * It is the only writer of its keys and sends one request at a time, so it knows the expected values.
 *
 * <p>Each value is the sequence number of its write. A failed write may still be applied at any later time.
 */
final class Worker implements Runnable {

    private static final Logger LOG = LoggerFactory.getLogger(Worker.class);

    private static final int COUNTERS = 8;
    private static final int READS = 50;
    private static final int PLAIN_WRITES = 80;
    private static final int INCREMENTS = 90;
    private static final int PERCENT = 100;
    private static final String PADDING = " ".repeat(90);

    private final String name;
    private final FailoverClient client;
    private final long intervalNanos;
    private final Supplier<PhaseStats> stats;
    private final Random random;
    private final int[] attempted;
    private final int[] acknowledged;
    private final Map<Integer, Set<Integer>> failedWrites = new TreeMap<>();
    private final long[] counted = new long[COUNTERS];
    private final long[] failedIncrements = new long[COUNTERS];
    private final Set<Integer> unknownLocks = new HashSet<>();
    private int locks;
    private final Multiset<Finding> findings;
    private volatile boolean stopped;

    /** The events that the checks count. All but {@link #READ_BACK} are anomalies. */
    enum Finding {
        /** A key that was read at the end of the run. */
        READ_BACK,
        /** A read that returned an older value than the last acknowledged one. */
        LOST,
        /** A counter that was lower than the number of acknowledged increments. */
        UNDERCOUNTED,
        /** An increment that was applied more than once. */
        COUNTED_TWICE,
        /** A conditional write that was retried and then rejected because of its own first attempt. */
        FALSE_CONFLICT,
        /** A conditional write that succeeded although the key had a value. */
        DOUBLE_LOCK
    }

    /**
     * Creates a worker that sends at most {@code perSecond} requests per second. Its keys start with the unique
     * {@code name}, and it uses {@code keys} of them, at least 1, for plain writes. {@code stats} supplies the
     * statistics of the current phase.
     */
    Worker(
            String name,
            FailoverClient client,
            int keys,
            double perSecond,
            Supplier<PhaseStats> stats,
            Multiset<Finding> findings) {
        this.name = name;
        this.client = client;
        this.attempted = new int[keys];
        this.acknowledged = new int[keys];
        this.intervalNanos = Math.round(1e9 / perSecond);
        this.stats = stats;
        this.findings = findings;
        this.random = new Random(name.hashCode());
    }

    @Override
    public void run() {
        long due = System.nanoTime() + (long) (random.nextDouble() * intervalNanos);
        while (!stopped) {
            long now = System.nanoTime();
            if (now - due < 0) {
                LockSupport.parkNanos(due - now);
            } else {
                call();
                // Does not catch up after a slow reply, so that the load has no bursts.
                due = Math.max(due + intervalNanos, System.nanoTime() - intervalNanos);
            }
        }
    }

    void stop() {
        stopped = true;
    }

    /** Sends one random request and waits for its reply. */
    void call() {
        int choice = random.nextInt(PERCENT);
        int key = random.nextInt(attempted.length);
        if (choice < READS) {
            read(key);
        } else if (choice < PLAIN_WRITES) {
            write(key);
        } else if (choice < INCREMENTS) {
            increment(random.nextInt(COUNTERS));
        } else if (locks == 0 || random.nextBoolean()) {
            lock(locks++);
        } else {
            lockAgain(locks - 1);
        }
    }

    private interface Call<T> {
        T execute();
    }

    /** Runs and times a request. Returns its result, or null if it failed. */
    private <T> @Nullable T timed(String operation, Call<T> call) {
        PhaseStats now = stats.get();
        long start = System.nanoTime();
        try {
            T result = call.execute();
            now.recordRequest(System.nanoTime() - start);
            return result;
        } catch (RuntimeException e) {
            now.failed(System.nanoTime() - start, operation, e);
            return null;
        }
    }

    private void read(int key) {
        Integer found = timed("read", () -> number(client.get(plainKey(key))));
        if (found != null) {
            check(key, found);
        }
    }

    private void check(int key, int found) {
        if (!mayHold(key, found)) {
            reportLoss(plainKey(key) + " holds write " + found + " where write " + acknowledged[key]
                    + " was acknowledged");
        }
    }

    private void reportLoss(String description) {
        findings.add(Finding.LOST);
        LOG.error("lost: {}", description);
    }

    private static int number(@Nullable String value) {
        return value == null ? 0 : Integer.parseInt(value.strip());
    }

    private boolean mayHold(int key, int found) {
        return found == acknowledged[key]
                || failedWrites.getOrDefault(key, Set.of()).contains(found);
    }

    private void write(int key) {
        int number = ++attempted[key];
        Boolean done = timed("write", () -> {
            client.put(plainKey(key), number + PADDING);
            return true;
        });
        if (done == null) {
            failedWrites.computeIfAbsent(key, ignored -> new HashSet<>()).add(number);
        } else {
            acknowledged[key] = number;
        }
    }

    private void increment(int counter) {
        Long sum = timed("increment", () -> client.increment(counterKey(counter)));
        if (sum == null) {
            failedIncrements[counter]++;
        } else if (sum < ++counted[counter]) {
            findings.add(Finding.UNDERCOUNTED);
        }
    }

    /** Acquires a new lock, which must succeed. */
    private void lock(int lock) {
        Boolean taken = timed("conditional write", () -> client.putIfAbsent(lockKey(lock), name));
        if (taken == null) {
            unknownLocks.add(lock);
        } else if (!taken) {
            findings.add(Finding.FALSE_CONFLICT);
        }
    }

    /** Tries to acquire a lock that is already held, which must fail. */
    private void lockAgain(int lock) {
        Boolean taken = timed("conditional write", () -> client.putIfAbsent(lockKey(lock), name));
        if (taken == null || unknownLocks.contains(lock)) {
            unknownLocks.add(lock);
        } else if (taken) {
            findings.add(Finding.DOUBLE_LOCK);
        }
    }

    private String plainKey(int key) {
        return name + "-key-" + key;
    }

    private String counterKey(int counter) {
        return name + "-counter-" + counter;
    }

    private String lockKey(int lock) {
        return name + "-lock-" + lock;
    }

    /** Verifies all keys of this worker. Call it after the worker has stopped. */
    void readBack(FailoverClient reader) {
        for (int key = 0; key < attempted.length; key++) {
            check(key, number(reader.get(plainKey(key))));
        }
        for (int counter = 0; counter < COUNTERS; counter++) {
            long sum = number(reader.get(counterKey(counter)));
            if (sum < counted[counter]) {
                findings.add(Finding.UNDERCOUNTED);
            }
            findings.add(Finding.COUNTED_TWICE, (int) Math.max(0, sum - counted[counter] - failedIncrements[counter]));
        }
        for (int lock = 0; lock < locks; lock++) {
            if (!unknownLocks.contains(lock) && !name.equals(reader.get(lockKey(lock)))) {
                reportLoss(lockKey(lock) + " is not held");
            }
        }
        findings.add(Finding.READ_BACK, attempted.length + COUNTERS + locks);
    }
}
