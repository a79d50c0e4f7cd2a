package io.murmur.benchmarks.failover;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import io.murmur.benchmarks.failover.Worker.Finding;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Checks that a worker detects each kind of anomaly, and accepts either outcome of a failed write. */
final class WorkerTest {

    private static final int CALLS = 5_000;

    private final Multiset<Finding> findings = HashMultiset.create();
    private final PhaseStats stats = new PhaseStats();

    /** A correct in-memory client. Tests override its methods to inject bugs. */
    private static class FakeClient implements FailoverClient {

        final Map<String, String> values = new HashMap<>();
        int requests;

        boolean isFaultDue() {
            return ++requests % 100 == 0;
        }

        @Override
        public @Nullable String get(String key) {
            return values.get(key);
        }

        @Override
        public void put(String key, String value) {
            values.put(key, value);
        }

        @Override
        public boolean putIfAbsent(String key, String value) {
            return values.putIfAbsent(key, value) == null;
        }

        @Override
        public long increment(String key) {
            long sum = Long.parseLong(values.getOrDefault(key, "0")) + 1;
            values.put(key, String.valueOf(sum));
            return sum;
        }

        @Override
        public void close() {}
    }

    private void runWorker(FailoverClient caller) {
        Worker worker = new Worker("worker", caller, 10, 1, () -> stats, findings);
        for (int call = 0; call < CALLS; call++) {
            worker.call();
        }
        worker.readBack(caller);
    }

    private void assertNoAnomalies() {
        assertEquals(0, findings.count(Finding.LOST));
        assertEquals(0, findings.count(Finding.UNDERCOUNTED));
        assertEquals(0, findings.count(Finding.COUNTED_TWICE));
        assertEquals(0, findings.count(Finding.FALSE_CONFLICT));
        assertEquals(0, findings.count(Finding.DOUBLE_LOCK));
        assertEquals(CALLS, stats.calls());
    }

    @Test
    void reportsNoAnomaliesForCorrectClient() {
        runWorker(new FakeClient());

        assertNoAnomalies();
        assertEquals(0, stats.failed());
        assertTrue(findings.count(Finding.READ_BACK) > 10);
    }

    @Test
    void acceptsEitherOutcomeOfFailedWrite() {
        runWorker(new FakeClient() {
            @Override
            public void put(String key, String value) {
                if (isFaultDue()) {
                    if (requests % 200 == 0) {
                        super.put(key, value);
                    }
                    throw new IllegalStateException("no answer from 198.18.71.11:7101 in 1000 ms");
                }
                super.put(key, value);
            }

            @Override
            public long increment(String key) {
                long sum = super.increment(key);
                if (isFaultDue()) {
                    throw new IllegalStateException("no answer from 198.18.71.12:7102 in 1001 ms");
                }
                return sum;
            }
        });

        assertNoAnomalies();
        assertEquals(
                "[increment: IllegalStateException no answer from N:N in N ms,"
                        + " write: IllegalStateException no answer from N:N in N ms]",
                stats.failures().keySet().toString());
    }

    @Test
    void detectsLostWrite() {
        runWorker(new FakeClient() {
            @Override
            public void put(String key, String value) {
                if (!isFaultDue()) {
                    super.put(key, value);
                }
            }
        });

        assertTrue(findings.count(Finding.LOST) > 0);
    }

    @Test
    void detectsLostIncrement() {
        runWorker(new FakeClient() {
            @Override
            public long increment(String key) {
                return isFaultDue() ? Long.parseLong(values.getOrDefault(key, "0")) : super.increment(key);
            }
        });

        assertTrue(findings.count(Finding.UNDERCOUNTED) > 0);
    }

    @Test
    void detectsDuplicateIncrement() {
        runWorker(new FakeClient() {
            @Override
            public long increment(String key) {
                if (isFaultDue()) {
                    super.increment(key);
                }
                return super.increment(key);
            }
        });

        assertTrue(findings.count(Finding.COUNTED_TWICE) > 0);
    }

    @Test
    void detectsWrongPutIfAbsentResults() {
        runWorker(new FakeClient() {
            @Override
            public boolean putIfAbsent(String key, String value) {
                boolean taken = super.putIfAbsent(key, value);
                return isFaultDue() != taken;
            }
        });

        assertTrue(findings.count(Finding.FALSE_CONFLICT) > 0);
        assertTrue(findings.count(Finding.DOUBLE_LOCK) > 0);
    }
}
