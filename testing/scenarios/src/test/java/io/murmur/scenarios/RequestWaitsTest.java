package io.murmur.scenarios;

import static io.murmur.scenarios.TransactionCluster.A;
import static io.murmur.scenarios.TransactionCluster.B;
import static io.murmur.scenarios.TransactionCluster.FIRST;
import static io.murmur.scenarios.TransactionCluster.SECOND;
import static io.murmur.scenarios.TransactionCluster.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.datatypes.page.AtomicExecutor;
import io.murmur.engine.Engine;
import io.murmur.model.Consistency;
import io.murmur.protocol.AtomicOperation;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.ViewOperation;
import io.murmur.protocol.lock.Permits;
import io.murmur.scenarios.TransactionCluster.Hold;
import io.murmur.spi.Loop;
import io.murmur.spi.Requester;
import io.murmur.spi.atomic.TransactionFunction;
import io.murmur.spi.timing.RequestTimes;
import io.murmur.spi.timing.WaitTotals;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongFunction;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Plants causes of slowness in a simulated cluster, and finds their time in the matching part of a request's times. */
class RequestWaitsTest {

    private static final Duration DELAY = Duration.ofMillis(200);

    /** The part of the delay that remains after the simulator's random latencies. */
    private static final long MOST_OF_DELAY = DELAY.toNanos() * 3 / 4;

    private final TransactionCluster cluster = new TransactionCluster(Mutant.NONE);

    /** A request on the first node, with its timer. */
    private final class Timed {
        private final List<RequestTimes> times = new ArrayList<>();
        private long elapsedNanos;

        /** Starts a request, which must run {@code onEnd} when it completes. */
        Timed(Start start) {
            cluster.world.runInProcess(FIRST, running -> {
                MurmurProcess process = (MurmurProcess) running;
                long startNanos = process.monotonicNanos();
                WaitTotals timer = new WaitTotals(startNanos);
                start.run(process, timer, () -> {
                    elapsedNanos = process.monotonicNanos() - startNanos;
                    RequestTimes all = timer.times(Long.MAX_VALUE);
                    assertThat(all.queueNanos() + all.conflictNanos() + all.diskNanos() + all.replicaNanos())
                            .isLessThanOrEqualTo(elapsedNanos);
                    times.add(timer.times(elapsedNanos));
                });
            });
        }

        RequestTimes times() {
            cluster.await(() -> !times.isEmpty());
            return times.getFirst();
        }

        long blockedNanos() {
            long nanos = times().nanos();
            return elapsedNanos - nanos;
        }
    }

    private interface Start {
        void run(MurmurProcess process, WaitTotals timer, Runnable onEnd);
    }

    private Timed transact(TransactionFunction<List<Integer>> function) {
        return new Timed((process, timer, onEnd) ->
                process.transact(List.of(A, B), TIMEOUT, Requester.unknown(timer), function, outcome -> onEnd.run()));
    }

    private Timed increment() {
        return transact(TransactionCluster.pessimistic(cluster.slowly(Duration.ZERO, List.of(), List.of(A, B))));
    }

    private Timed call(LongFunction<ClientRequest> request) {
        return new Timed((process, timer, onEnd) -> {
            long now = process.monotonicNanos();
            process.engine()
                    .call(
                            request.apply(now + TIMEOUT.toNanos()),
                            now,
                            Requester.unknown(timer),
                            Runnable::run,
                            reply -> {
                                assertThat(((ClientReply.One) reply).result())
                                        .isNotInstanceOf(ClientReply.Failed.class);
                                onEnd.run();
                            });
        });
    }

    /** Starts a transaction on another node, and runs until it has locked the first key. */
    private void lockKey() {
        AtomicBoolean isLocked = new AtomicBoolean();
        cluster.transactAsync(SECOND, List.of(A), view -> {
            isLocked.set(true);
            return cluster.slowly(DELAY, List.of(), List.of(A)).run(view);
        });
        cluster.await(isLocked::get);
    }

    @Test
    void transactionWaitingForLockCountsAsConflict() {
        lockKey();

        assertThat(increment().times().conflictNanos()).isGreaterThan(MOST_OF_DELAY);
    }

    @Test
    void atomicOperationWaitingForLockCountsAsConflict() {
        lockKey();
        Timed update = call(
                deadline -> new ClientRequest.AtomicUpdate(0, 0, deadline, A, new AtomicOperation.Increment(1, 0)));

        assertThat(update.times().conflictNanos()).isGreaterThan(MOST_OF_DELAY);
    }

    @ParameterizedTest
    @EnumSource(names = {"LOCK", "VOTE", "DECIDE"})
    void delayedPeersCountAsReplicas(TransactionStage stage) {
        // Without one vote, the decision record is needed.
        cluster.hold(sent -> sent.is(TransactionStage.VOTE) && sent.to().equals(TransactionCluster.THIRD));
        Hold hold = cluster.hold(sent -> sent.is(stage) && !sent.to().equals(FIRST));
        Timed transaction = increment();
        hold.await();
        cluster.world.after(DELAY, hold::release);

        assertThat(transaction.times().replicaNanos()).isGreaterThan(MOST_OF_DELAY);
        assertThat(transaction.times().conflictNanos()).isZero();
    }

    @Test
    void delayedLocalReplicaCountsAsDisk() {
        Hold hold = cluster.hold(
                sent -> sent.is(TransactionStage.VOTE) && !sent.to().equals(SECOND));
        Timed transaction = increment();
        hold.await();
        cluster.world.after(DELAY, hold::release);

        assertThat(transaction.times().diskNanos()).isGreaterThan(MOST_OF_DELAY);
    }

    @Test
    void slowFunctionIsNoWait() {
        RequestTimes times =
                transact(cluster.slowly(DELAY, List.of(), List.of(A, B))).times();

        assertThat(times.nanos()
                        - times.queueNanos()
                        - times.conflictNanos()
                        - times.diskNanos()
                        - times.replicaNanos())
                .isGreaterThanOrEqualTo(DELAY.toNanos());
    }

    @Test
    void busyWorkersCountAsQueueing() {
        Timed transaction = new Timed((process, timer, onEnd) -> {
            Loop loop = process.engine().shards().getFirst().loop();
            AtomicExecutor operation = process.engine().pages().newOperation(loop, timer);
            operation.runFor(new SimulatedCaller(loop, DELAY, () -> true));
            long now = process.monotonicNanos();
            loop.run(() -> operation.transact(
                    List.of(A, B),
                    Consistency.SERIAL,
                    now,
                    now + TIMEOUT.toNanos(),
                    run -> {
                        operation.pages(A).beforeSlowWork();
                        return true;
                    },
                    outcome -> onEnd.run()));
        });

        assertThat(transaction.times().queueNanos()).isGreaterThanOrEqualTo(DELAY.toNanos());
    }

    @Test
    void pipelinedRequestsThatReachTheirShardLateCountAsQueueing() {
        List<Timed> reads = new ArrayList<>();
        for (int i = 0; i < 2; i++) {
            reads.add(new Timed((process, timer, onEnd) -> {
                Engine engine = process.engine();
                Loop other = engine.shards().stream()
                        .filter(shard -> !shard.equals(engine.shardOf(A)))
                        .findFirst()
                        .orElseThrow()
                        .loop();
                long now = process.monotonicNanos();
                ClientRequest get = new ClientRequest.Get(0, 0, now + TIMEOUT.toNanos(), A, Consistency.QUORUM);
                Runnable call = () -> engine.call(get, now, Requester.unknown(timer), other, reply -> onEnd.run());
                other.run(() -> other.timers().after(DELAY, call));
            }));
        }

        assertThat(reads)
                .isNotEmpty()
                .allSatisfy(read -> assertThat(read.times().queueNanos()).isGreaterThan(MOST_OF_DELAY));
    }

    @Test
    void longPollOfListIsBlocked() {
        ViewOperation await =
                new ViewOperation(ViewOperation.Opcode.LIST_AWAIT, List.of(), List.of(DELAY.toMillis(), 0L));
        Timed poll = call(deadline -> new ClientRequest.View(0, 0, deadline, A, await, 0, Consistency.QUORUM, null));

        assertThat(poll.blockedNanos()).isGreaterThanOrEqualTo(DELAY.toNanos());
        assertThat(poll.times().replicaNanos()).isPositive();
    }

    @Test
    void waitForReleaseOfLockIsBlocked() {
        acquireLock(1).times();

        assertThat(acquireLock(2).blockedNanos()).isGreaterThanOrEqualTo(DELAY.toNanos());
    }

    private Timed acquireLock(long claim) {
        AtomicOperation acquire = new AtomicOperation.AcquireLease(claim, 1, 1, 10_000, (int) DELAY.toMillis());
        return call(deadline -> new ClientRequest.AtomicUpdate(0, 0, deadline, Permits.lockKey("job"), acquire));
    }
}
