package io.murmur.protocol.lock;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.protocol.AtomicOperation.PermitOperation;
import io.murmur.protocol.AtomicOperation.ReleaseLease;
import io.murmur.protocol.lock.LeaseClaim.Reply;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class LeaseClaimTest implements LeaseClaim.Host, LeaseClaim.Listener {
    private static final long SECOND = 1_000_000_000;
    private static final Reply GRANTED = new Reply.Decided(new PermitResult(true, 7), false);
    private static final Reply TIMED_OUT = new Reply.Failed(new IllegalStateException("timeout"), false, true);
    private static final Reply OVERLOADED = new Reply.Failed(new IllegalStateException("overloaded"), false, false);

    private final LeaseClaim claim = new LeaseClaim(this, this, 1, new LeaseClaim.Terms(1, 1, 30_000, true, false));
    private final TreeMap<Long, Runnable> timers = new TreeMap<>();
    private final List<PermitOperation> sent = new ArrayList<>();
    private final Queue<Consumer<Reply>> callbacks = new ArrayDeque<>();
    private final List<String> events = new ArrayList<>();
    private long now;

    @Test
    void leaseStartsWhenItsRequestIsSentAndEndsWithAMargin() {
        claim.acquire(0);
        now = 20 * SECOND;
        reply(GRANTED);
        assertThat(claim.isValid()).isTrue();

        now = 30 * SECOND - SECOND / 5;

        assertThat(claim.isValid()).isFalse();
    }

    @Test
    void renewalIsRetriedAndCountsFromItsRequest() {
        claim.acquire(0);
        reply(GRANTED);
        runNextTimer();
        reply(TIMED_OUT);
        runNextTimer();
        now = 25 * SECOND;
        reply(GRANTED);

        now = 39 * SECOND;
        assertThat(claim.isValid()).isTrue();
        now = 40 * SECOND;
        assertThat(claim.isValid()).isFalse();
    }

    @Test
    void lateRenewalDoesNotReviveALease() {
        claim.acquire(0);
        reply(GRANTED);
        runNextTimer();
        now = 31 * SECOND;

        reply(GRANTED);

        assertThat(claim.isValid()).isFalse();
        assertThat(events).containsExactly("acquired 7", "lost");
        assertThat(timers).isEmpty();
    }

    @Test
    void leaseIsLostWhileItsRenewalGetsNoReply() {
        claim.acquire(0);
        reply(GRANTED);
        runNextTimer();
        runNextTimer();

        assertThat(now).isLessThan(30 * SECOND);
        assertThat(events).containsExactly("acquired 7", "lost");
    }

    @Test
    void grantThatArrivesAfterItsLeaseIsReleased() {
        claim.acquire(0);
        now = 31 * SECOND;

        reply(GRANTED);

        assertThat(events).containsExactly("not acquired");
        assertThat(sent).endsWith(new ReleaseLease(1, false));
    }

    @Test
    void acquireWithUnknownOutcomeIsCancelledUntilThatSucceeds() {
        claim.acquire(0);
        reply(TIMED_OUT);
        reply(TIMED_OUT);
        runNextTimer();
        reply(GRANTED);

        assertThat(events).containsExactly("timeout");
        assertThat(sent).endsWith(new ReleaseLease(1, true), new ReleaseLease(1, true));
        assertThat(timers).isEmpty();
    }

    @Test
    void acquireWithoutEffectIsNotCancelled() {
        claim.acquire(0);
        reply(OVERLOADED);

        assertThat(events).containsExactly("overloaded");
        assertThat(sent).hasSize(1);
    }

    @Test
    void waiterLeavesTheQueueIfItsLastRequestFails() {
        claim.acquire(SECOND);
        now = SECOND;
        reply(new Reply.Decided(PermitResult.REJECTED, false));
        reply(OVERLOADED);

        assertThat(sent).endsWith(new ReleaseLease(1, false));
    }

    @Test
    void grantAfterCancellationIsIgnored() {
        claim.acquire(SECOND);
        claim.release(() -> {});

        reply(GRANTED);

        assertThat(events).isEmpty();
        assertThat(sent).endsWith(new ReleaseLease(1, true));
    }

    private void reply(Reply reply) {
        callbacks.remove().accept(reply);
    }

    private void runNextTimer() {
        now = timers.firstKey();
        timers.pollFirstEntry().getValue().run();
    }

    @Override
    public long nowNanos() {
        return now;
    }

    @Override
    public Runnable schedule(long delayNanos, Runnable task) {
        long dueNanos = now + delayNanos;
        timers.put(dueNanos, task);
        return () -> timers.remove(dueNanos);
    }

    @Override
    public void send(PermitOperation operation, Consumer<Reply> callback) {
        sent.add(operation);
        callbacks.add(callback);
    }

    @Override
    public void onAcquired(long fencingToken) {
        events.add("acquired " + fencingToken);
    }

    @Override
    public void onNotAcquired(@Nullable RuntimeException failure) {
        events.add(failure == null ? "not acquired" : String.valueOf(failure.getMessage()));
    }

    @Override
    public void onLost() {
        events.add("lost");
    }
}
