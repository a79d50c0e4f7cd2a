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

/** Each kind of wrong answer is noticed, and what may be after a failed call is not taken for one. */
final class WorkerTest {

    private static final int CALLS = 5_000;

    private final Multiset<Finding> findings = HashMultiset.create();
    private final Tally tally = new Tally();

    /** A cluster that does as it is told, until a test has it do something else. */
    private static class Honest implements Caller {

        final Map<String, String> values = new HashMap<>();
        int made;

        /** Whether this call is the odd one. */
        boolean isOdd() {
            return ++made % 100 == 0;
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

    private void play(Caller caller) {
        Worker worker = new Worker("worker", caller, 10, 1, () -> tally, findings);
        for (int call = 0; call < CALLS; call++) {
            worker.call();
        }
        worker.readBack(caller);
    }

    private void assertAllIsWell() {
        assertEquals(0, findings.count(Finding.LOST));
        assertEquals(0, findings.count(Finding.UNDERCOUNTED));
        assertEquals(0, findings.count(Finding.COUNTED_TWICE));
        assertEquals(0, findings.count(Finding.MET_ITSELF));
        assertEquals(0, findings.count(Finding.TOOK_TAKEN));
        assertEquals(CALLS, tally.calls());
    }

    @Test
    void nothingIsFoundWhereNothingIsWrong() {
        play(new Honest());

        assertAllIsWell();
        assertEquals(0, tally.failed());
        assertTrue(findings.count(Finding.READ_BACK) > 10);
    }

    @Test
    void aWriteThatFailedMayHaveHappenedOrNot() {
        play(new Honest() {
            @Override
            public void put(String key, String value) {
                if (isOdd()) {
                    if (made % 200 == 0) {
                        super.put(key, value);
                    }
                    throw new IllegalStateException("no answer from 198.18.71.11:7101 in 1000 ms");
                }
                super.put(key, value);
            }

            @Override
            public long increment(String key) {
                long sum = super.increment(key);
                if (isOdd()) {
                    throw new IllegalStateException("no answer from 198.18.71.12:7102 in 1001 ms");
                }
                return sum;
            }
        });

        assertAllIsWell();
        assertEquals(
                "[increment: IllegalStateException no answer from N:N in N ms, write: IllegalStateException no answer from N:N in N ms]",
                tally.failures().keySet().toString());
    }

    @Test
    void anAcknowledgedWriteThatIsNotThereIsLost() {
        play(new Honest() {
            @Override
            public void put(String key, String value) {
                if (!isOdd()) {
                    super.put(key, value);
                }
            }
        });

        assertTrue(findings.count(Finding.LOST) > 0);
    }

    @Test
    void anIncrementThatIsNotCountedIsFound() {
        play(new Honest() {
            @Override
            public long increment(String key) {
                return isOdd() ? Long.parseLong(values.getOrDefault(key, "0")) : super.increment(key);
            }
        });

        assertTrue(findings.count(Finding.UNDERCOUNTED) > 0);
    }

    @Test
    void anIncrementThatCountsTwiceIsFound() {
        play(new Honest() {
            @Override
            public long increment(String key) {
                if (isOdd()) {
                    super.increment(key);
                }
                return super.increment(key);
            }
        });

        assertTrue(findings.count(Finding.COUNTED_TWICE) > 0);
    }

    @Test
    void aConditionalWriteThatIsSentTwiceAndOneThatTakesWhatIsTakenAreFound() {
        play(new Honest() {
            @Override
            public boolean putIfAbsent(String key, String value) {
                boolean taken = super.putIfAbsent(key, value);
                return isOdd() != taken;
            }
        });

        assertTrue(findings.count(Finding.MET_ITSELF) > 0);
        assertTrue(findings.count(Finding.TOOK_TAKEN) > 0);
    }
}
