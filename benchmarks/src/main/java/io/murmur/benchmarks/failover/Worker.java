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
 * One thread of an application, which makes one call after another on keys that are its own: half reads, the rest plain writes, counters and
 * conditional writes. Since nobody else writes these keys and it does not write before it has its answer, it knows what each of them holds.
 *
 * <p>Values are the numbers of their writes. A write that failed may have happened, or happen yet; so its number may be found at any time.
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
    private final Caller caller;
    private final long intervalNanos;
    private final Supplier<Tally> tally;
    private final Random random;
    private final int[] begun;
    private final int[] acknowledged;
    private final Map<Integer, Set<Integer>> unknown = new TreeMap<>();
    private final long[] counted = new long[COUNTERS];
    private final long[] perhapsCounted = new long[COUNTERS];
    private final Set<Integer> unknownLocks = new HashSet<>();
    private int locks;
    private final Multiset<Finding> findings;
    private volatile boolean stopped;

    /** What the checks count. All but {@link #READ_BACK} are anomalies. */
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
        MET_ITSELF,
        /** A conditional write that succeeded although the key had a value. */
        TOOK_TAKEN
    }

    /**
     * @param name a part of its keys, and of no other worker's
     * @param keys of plain values, at least 1
     * @param perSecond calls that it makes at most
     * @param tally where what became of a call is counted that begins now
     */
    Worker(String name, Caller caller, int keys, double perSecond, Supplier<Tally> tally, Multiset<Finding> findings) {
        this.name = name;
        this.caller = caller;
        this.begun = new int[keys];
        this.acknowledged = new int[keys];
        this.intervalNanos = Math.round(1e9 / perSecond);
        this.tally = tally;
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
                // What a slow answer has kept it from is not made up for: the load stays even.
                due = Math.max(due + intervalNanos, System.nanoTime() - intervalNanos);
            }
        }
    }

    void stop() {
        stopped = true;
    }

    /** Makes one call, and returns when it is answered. */
    void call() {
        int choice = random.nextInt(PERCENT);
        int key = random.nextInt(begun.length);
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
        T make();
    }

    /** Returns the answer, or null when the call failed. */
    private <T> @Nullable T timed(String operation, Call<T> call) {
        Tally now = tally.get();
        long start = System.nanoTime();
        try {
            T answer = call.make();
            now.answered(System.nanoTime() - start);
            return answer;
        } catch (RuntimeException e) {
            now.failed(System.nanoTime() - start, operation, e);
            return null;
        }
    }

    private void read(int key) {
        Integer found = timed("read", () -> number(caller.get(plainKey(key))));
        if (found != null) {
            check(key, found);
        }
    }

    private void check(int key, int found) {
        if (!mayHold(key, found)) {
            lost(plainKey(key) + " holds write " + found + " where write " + acknowledged[key] + " was acknowledged");
        }
    }

    private void lost(String what) {
        findings.add(Finding.LOST);
        LOG.error("lost: {}", what);
    }

    private static int number(@Nullable String value) {
        return value == null ? 0 : Integer.parseInt(value.strip());
    }

    private boolean mayHold(int key, int found) {
        return found == acknowledged[key] || unknown.getOrDefault(key, Set.of()).contains(found);
    }

    private void write(int key) {
        int number = ++begun[key];
        Boolean done = timed("write", () -> {
            caller.put(plainKey(key), number + PADDING);
            return true;
        });
        if (done == null) {
            unknown.computeIfAbsent(key, ignored -> new HashSet<>()).add(number);
        } else {
            acknowledged[key] = number;
        }
    }

    private void increment(int counter) {
        Long sum = timed("increment", () -> caller.increment(counterKey(counter)));
        if (sum == null) {
            perhapsCounted[counter]++;
        } else if (sum < ++counted[counter]) {
            findings.add(Finding.UNDERCOUNTED);
        }
    }

    /** Takes a lock that nobody has had. */
    private void lock(int lock) {
        Boolean taken = timed("conditional write", () -> caller.putIfAbsent(lockKey(lock), name));
        if (taken == null) {
            unknownLocks.add(lock);
        } else if (!taken) {
            findings.add(Finding.MET_ITSELF);
        }
    }

    /** Takes a lock that is taken. */
    private void lockAgain(int lock) {
        Boolean taken = timed("conditional write", () -> caller.putIfAbsent(lockKey(lock), name));
        if (taken == null || unknownLocks.contains(lock)) {
            unknownLocks.add(lock);
        } else if (taken) {
            findings.add(Finding.TOOK_TAKEN);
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

    /** Reads all that it has written, when it has stopped. */
    void readBack(Caller reader) {
        for (int key = 0; key < begun.length; key++) {
            check(key, number(reader.get(plainKey(key))));
        }
        for (int counter = 0; counter < COUNTERS; counter++) {
            long sum = number(reader.get(counterKey(counter)));
            if (sum < counted[counter]) {
                findings.add(Finding.UNDERCOUNTED);
            }
            findings.add(Finding.COUNTED_TWICE, (int) Math.max(0, sum - counted[counter] - perhapsCounted[counter]));
        }
        for (int lock = 0; lock < locks; lock++) {
            if (!unknownLocks.contains(lock) && !name.equals(reader.get(lockKey(lock)))) {
                lost(lockKey(lock) + " is not held");
            }
        }
        findings.add(Finding.READ_BACK, begun.length + COUNTERS + locks);
    }
}
