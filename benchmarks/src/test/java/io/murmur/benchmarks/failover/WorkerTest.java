package io.murmur.benchmarks.callers;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.murmur.benchmarks.callers.Worker.Findings;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Each kind of wrong answer is noticed, and what may be after a failed call is not taken for one. */
final class WorkerTest {

    private static final int CALLS = 5_000;

    private final Findings findings = new Findings();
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
        assertEquals(0, findings.lost.get());
        assertEquals(0, findings.undercounted.get());
        assertEquals(0, findings.countedTwice.get());
        assertEquals(0, findings.metItself.get());
        assertEquals(0, findings.tookTaken.get());
        assertEquals(CALLS, tally.calls());
    }

    @Test
    void nothingIsFoundWhereNothingIsWrong() {
        play(new Honest());

        assertAllIsWell();
        assertEquals(0, tally.failed());
        assertTrue(findings.readBack.get() > 10);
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

        assertTrue(findings.lost.get() > 0);
    }

    @Test
    void anIncrementThatIsNotCountedIsFound() {
        play(new Honest() {
            @Override
            public long increment(String key) {
                return isOdd() ? Long.parseLong(values.getOrDefault(key, "0")) : super.increment(key);
            }
        });

        assertTrue(findings.undercounted.get() > 0);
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

        assertTrue(findings.countedTwice.get() > 0);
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

        assertTrue(findings.metItself.get() > 0);
        assertTrue(findings.tookTaken.get() > 0);
    }
}
