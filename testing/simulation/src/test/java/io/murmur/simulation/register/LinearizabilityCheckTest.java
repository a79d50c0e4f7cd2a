package io.murmur.simulation.register;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.CacheSizeLimit;
import io.murmur.simulation.register.RegisterAction.Append;
import io.murmur.simulation.register.RegisterAction.CompareAndSet;
import io.murmur.simulation.register.RegisterAction.Delete;
import io.murmur.simulation.register.RegisterAction.GetAndSet;
import io.murmur.simulation.register.RegisterAction.Increment;
import io.murmur.simulation.register.RegisterAction.PutIfAbsent;
import io.murmur.simulation.register.RegisterAction.Read;
import io.murmur.simulation.register.RegisterAction.Remove;
import io.murmur.simulation.register.RegisterAction.Write;
import io.murmur.simulation.register.RegisterOperation.Done;
import io.murmur.simulation.register.RegisterOperation.NotDone;
import io.murmur.simulation.register.RegisterOperation.Result;
import io.murmur.simulation.register.RegisterOperation.Unknown;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class LinearizabilityCheckTest {

    private static final Result UNKNOWN = new Unknown("timeout");
    private static final Result NOT_DONE = new NotDone("unavailable");
    private static final Result NOTHING = new Done(null);
    private static final long FOREVER = RegisterAction.FOREVER;

    private final List<RegisterOperation> history = new ArrayList<>();

    // ---- linearizable histories

    @Test
    void acceptsSequentialHistory() {
        during(0, 1, write("a"), NOTHING);
        during(2, 3, new Read(), returned("a"));
        during(4, 5, new CompareAndSet("a", "b"), returned("a"));
        during(6, 7, new Append("c"), returned("bc"));
        during(8, 9, new GetAndSet("1", FOREVER), returned("bc"));
        during(10, 11, new Increment(2), returned("3"));
        during(12, 13, new PutIfAbsent("x", FOREVER), returned("3"));
        during(14, 15, new Remove(), returned("3"));
        during(16, 17, new PutIfAbsent("x", FOREVER), NOTHING);
        during(18, 19, new Delete(true), NOTHING);
        during(20, 21, new Read(), NOTHING);

        assertLinearizable();
    }

    @Test
    void concurrentReadsMaySeeAWriteOrNot() {
        during(0, 10, write("a"), NOTHING);
        during(1, 2, new Read(), NOTHING);
        during(3, 4, new Read(), returned("a"));

        assertLinearizable();
    }

    @Test
    void concurrentIncrementsTakeEffectInSomeOrder() {
        during(0, 10, new Increment(1), returned("3"));
        during(0, 10, new Increment(1), returned("1"));
        during(0, 10, new Increment(1), returned("2"));
        during(11, 12, new Read(), returned("3"));

        assertLinearizable();
    }

    @Test
    void timedOutOperationMayApplyLate() {
        during(0, 1, write("a"), UNKNOWN);
        during(2, 3, new Read(), NOTHING);
        during(4, 5, new Read(), returned("a"));

        assertLinearizable();
    }

    @Test
    void timedOutOperationMayNeverApply() {
        during(0, 1, new Increment(1), UNKNOWN);
        during(2, 3, new Increment(1), returned("1"));
        during(4, 5, new Read(), returned("1"));

        assertLinearizable();
    }

    @Test
    void inFlightWriteMayApplyTwiceOnlyWithLastWriteWins() {
        during(0, 10, new Write("a", FOREVER, false), NOTHING);
        during(1, 2, new Read(), returned("a"));
        during(3, 4, write("b"), NOTHING);
        during(5, 6, new Read(), returned("b"));
        during(7, 8, new Read(), returned("a"));
        assertNotLinearizable();

        history.replaceAll(RegisterOperation::withLastWriteWins);
        assertLinearizable();
    }

    @Test
    void valueMayExpireWithinClockDrift() {
        during(0, 1, new Write("a", 100, true), NOTHING);
        during(95, 96, new Read(), returned("a"));
        during(97, 98, new Read(), NOTHING);

        assertLinearizable();
    }

    @Test
    void incrementPreservesTtl() {
        during(0, 1, new PutIfAbsent("1", 100), NOTHING);
        during(50, 51, new Increment(1), returned("2"));
        during(120, 121, new Increment(1), returned("1"));
        during(300, 301, new Read(), returned("1"));

        assertLinearizable();
    }

    // ---- non-linearizable histories

    @Test
    void detectsStaleRead() {
        during(0, 1, write("a"), NOTHING);
        during(2, 3, write("b"), NOTHING);
        during(4, 5, new Read(), returned("a"));

        assertNotLinearizable();
    }

    @Test
    void detectsLostUpdate() {
        during(0, 5, new Increment(1), returned("1"));
        during(1, 6, new Increment(1), returned("1"));

        assertNotLinearizable();
    }

    @Test
    void detectsLostUpdateThroughLaterRead() {
        during(0, 5, new Append("a"), returned("a"));
        during(1, 6, new Append("b"), returned("ab"));
        during(7, 8, new Read(), returned("b"));

        assertNotLinearizable();
    }

    @Test
    void detectsDoubleIncrement() {
        during(0, 1, new Increment(1), returned("1"));
        during(2, 3, new Read(), returned("2"));

        assertNotLinearizable();
    }

    @Test
    void detectsTimedOutIncrementAppliedTwice() {
        during(0, 1, new Increment(1), UNKNOWN);
        during(2, 3, new Read(), returned("1"));
        during(4, 5, new Read(), returned("2"));

        assertNotLinearizable();
    }

    @Test
    void detectsCompareAndSetSucceedingTwice() {
        during(0, 1, write("a"), NOTHING);
        during(2, 6, new CompareAndSet("a", "b"), returned("a"));
        during(3, 7, new CompareAndSet("a", "c"), returned("a"));

        assertNotLinearizable();
    }

    @Test
    void detectsPutIfAbsentSucceedingTwice() {
        during(0, 6, new PutIfAbsent("a", FOREVER), NOTHING);
        during(1, 7, new PutIfAbsent("b", FOREVER), NOTHING);

        assertNotLinearizable();
    }

    @Test
    void detectsNonMonotonicRead() {
        during(0, 10, write("a"), NOTHING);
        during(1, 2, new Read(), returned("a"));
        during(3, 4, new Read(), NOTHING);

        assertNotLinearizable();
    }

    @Test
    void detectsResurrectionAfterDelete() {
        during(0, 1, new Write("a", FOREVER, false), NOTHING);
        during(2, 3, new Delete(false), NOTHING);
        during(4, 5, new Read(), returned("a"));

        assertNotLinearizable();
    }

    @Test
    void detectsValueRemovedTwice() {
        during(0, 1, write("a"), NOTHING);
        during(2, 6, new Remove(), returned("a"));
        during(3, 7, new Remove(), returned("a"));

        assertNotLinearizable();
    }

    @Test
    void detectsWriteVisibleBeforeInvocation() {
        during(0, 1, new Read(), returned("a"));
        during(2, 3, write("a"), NOTHING);

        assertNotLinearizable();
    }

    @Test
    void detectsRollbackOfObservedWrite() {
        during(0, 1, write("a"), NOTHING);
        during(2, 3, write("b"), UNKNOWN);
        during(4, 5, new Read(), returned("b"));
        during(6, 7, new Read(), returned("a"));

        assertNotLinearizable();
    }

    @Test
    void detectsEffectOfRejectedWrite() {
        during(0, 1, write("a"), NOT_DONE);
        during(2, 3, new Read(), returned("a"));

        assertNotLinearizable();
    }

    @Test
    void detectsAtomicWriteAppliedTwice() {
        during(0, 10, write("a"), NOTHING);
        during(1, 2, new Read(), returned("a"));
        during(3, 4, write("b"), NOTHING);
        during(5, 6, new Read(), returned("b"));
        during(7, 8, new Read(), returned("a"));

        assertNotLinearizable();
    }

    @Test
    void detectsPlainWriteReappliedAfterAcknowledgement() {
        during(0, 2, new Write("a", FOREVER, false), NOTHING);
        history.replaceAll(RegisterOperation::withLastWriteWins);
        during(3, 4, write("b"), NOTHING);
        during(5, 6, new Read(), returned("a"));

        assertNotLinearizable();
    }

    @Test
    void detectsEarlyExpiry() {
        during(0, 1, new Write("a", 100, true), NOTHING);
        during(88, 89, new Read(), NOTHING);

        assertNotLinearizable();
    }

    @Test
    void detectsLateExpiry() {
        during(0, 1, new Write("a", 100, true), NOTHING);
        during(112, 113, new Read(), returned("a"));

        assertNotLinearizable();
    }

    @Test
    void detectsResurrectionAfterExpiry() {
        during(0, 1, new Write("a", 100, true), NOTHING);
        during(95, 96, new Read(), NOTHING);
        during(97, 98, new Read(), returned("a"));

        assertNotLinearizable();
    }

    // ---- counterexamples and limits

    @Test
    void counterexampleEndsWithOffendingOperation() {
        for (int i = 0; i < 100; i++) {
            during(10L * i, 10L * i + 5, new Increment(1), returned("" + (i < 50 ? i + 1 : i)));
        }

        List<RegisterOperation> evidence = ((Verdict.NotLinearizable) verdict()).evidence();

        assertThat(evidence.get(evidence.size() - 1)).isEqualTo(history.get(50));
        assertThat(evidence).hasSizeLessThan(20);
    }

    /** Uses five continuously active clients, with 4 % unknown outcomes. */
    @Test
    void decidesLongConcurrentHistory() {
        SplittableRandom random = new SplittableRandom(1);
        RandomHistory generator = new RandomHistory(random, 5, 500, 0.04);

        history.addAll(generator.linearizable());
        assertLinearizable();

        history.add(new RegisterOperation("last", new Read(), 1_000_000, 1_000_001, returned("never written")));
        assertNotLinearizable();
    }

    /** The first order of the two writes is a dead end, in which any subset of the increments could follow. */
    @Test
    void findsOrderDespiteManyIncrementsWithUnknownOutcome() {
        for (int i = 0; i < 20; i++) {
            during(0, 1, new Increment(1L << i), UNKNOWN);
        }
        during(10, 20, new Write("5", FOREVER, true), NOTHING);
        during(11, 20, new Write("1000", FOREVER, true), NOTHING);
        during(30, 31, new Increment(1), returned("6"));

        assertThat(new LinearizabilityCheck(Duration.ZERO, CacheSizeLimit.Eviction.NONE, 1_000).check(history))
                .isInstanceOf(Verdict.Linearizable.class);
    }

    @Test
    void returnsUndecidedAtSearchLimit() {
        for (int i = 0; i < 12; i++) {
            during(0, 100, new Append("" + (char) ('a' + i)), UNKNOWN);
        }
        during(101, 102, new Read(), returned("abcdefghijklm"));

        assertThat(new LinearizabilityCheck(Duration.ZERO, CacheSizeLimit.Eviction.NONE, 1_000).check(history))
                .isInstanceOf(Verdict.Undecided.class);
    }

    private void during(long from, long to, RegisterAction action, Result result) {
        history.add(new RegisterOperation("client", action, from * 1_000_000, to * 1_000_000, result));
    }

    private static RegisterAction write(String value) {
        return new Write(value, FOREVER, true);
    }

    private static Result returned(@Nullable String returned) {
        return new Done(returned);
    }

    private Verdict verdict() {
        return new LinearizabilityCheck(Duration.ofMillis(10)).check(history);
    }

    private void assertLinearizable() {
        assertThat(verdict()).isEqualTo(new Verdict.Linearizable());
    }

    private void assertNotLinearizable() {
        assertThat(verdict()).isInstanceOf(Verdict.NotLinearizable.class);
    }

    private boolean isLinearizableWith(CacheSizeLimit.Eviction eviction) {
        return new LinearizabilityCheck(Duration.ZERO, eviction).check(history) instanceof Verdict.Linearizable;
    }

    @Test
    void allowsEvictionByPolicyButNoResurrection() {
        during(0, 1, new Write("a", 60_000, true), NOTHING);
        during(2, 3, new Read(), NOTHING);
        assertThat(isLinearizableWith(CacheSizeLimit.Eviction.NONE)).isFalse();
        assertThat(isLinearizableWith(CacheSizeLimit.Eviction.TTL)).isTrue();

        during(4, 5, write("b"), NOTHING);
        during(6, 7, new Read(), NOTHING);
        assertThat(isLinearizableWith(CacheSizeLimit.Eviction.TTL)).isFalse();
        assertThat(isLinearizableWith(CacheSizeLimit.Eviction.LFU)).isTrue();

        during(8, 9, new Read(), returned("b"));
        assertThat(isLinearizableWith(CacheSizeLimit.Eviction.LFU)).isFalse();
    }
}
