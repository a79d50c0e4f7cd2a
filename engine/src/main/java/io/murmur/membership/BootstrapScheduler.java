package io.murmur.membership;

import io.murmur.model.Backoff;
import io.murmur.model.Clock;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingChange;
import io.murmur.model.ring.RingSteps;
import io.murmur.model.ring.Transition;
import io.murmur.spi.Timers;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Fetches the partitions that a ring change assigns to this node, a few at a time and with unlimited retries, and then
 * records the completion in the ring. Stops when the change completes or is aborted. After a restart it starts over,
 * which is safe because catch-ups are idempotent.
 *
 * <p>A small partition spends its time waiting for round trips and fsyncs, and a large one for the rate limit. The
 * concurrency therefore grows while partitions finish quickly, and drops to its minimum after a slow one, for which
 * more concurrency would only take memory and load the sources.
 *
 * <p>Use only on the control loop.
 */
public final class BootstrapScheduler {

    private static final Logger LOG = LoggerFactory.getLogger(BootstrapScheduler.class);

    private static final long MIN_PAUSE_MILLIS = 200;
    private static final long MAX_PAUSE_MILLIS = 10_000;
    private static final int MIN_CONCURRENCY = 2;
    private static final long SLOW_PARTITION_NANOS = 5_000_000_000L;

    private final NodeId self;
    private final RingConsensus consensus;
    private final PartitionSyncs syncs;
    private final Clock clock;
    private final Timers timers;
    private final RandomGenerator random;
    private final int maxConcurrency;
    private @Nullable Round round;

    /**
     * Creates a scheduler, which is idle until {@link #start} is called.
     *
     * @param maxConcurrency maximum number of partitions fetched concurrently, at least 2
     */
    public BootstrapScheduler(
            NodeId self,
            RingConsensus consensus,
            PartitionSyncs syncs,
            Clock clock,
            Timers timers,
            RandomGenerator random,
            int maxConcurrency) {
        this.self = self;
        this.consensus = consensus;
        this.syncs = syncs;
        this.clock = clock;
        this.timers = timers;
        this.random = random;
        this.maxConcurrency = maxConcurrency;
    }

    /** Starts fetching the partitions that the current ring, or any later one, newly assigns to this node. */
    public void start() {
        consensus.onAdopted(this::onRingAdopted);
        Ring ring = consensus.ring();
        if (ring != null) {
            onRingAdopted(ring);
        }
    }

    /** Returns the progress, or null if there are no partitions to fetch. */
    public @Nullable BootstrapProgress progress() {
        return round == null ? null : round.progress();
    }

    private void onRingAdopted(Ring ring) {
        Transition transition = ring.transition();
        boolean isBehind = transition != null && RingSteps.pendingNodes(ring).contains(self);
        long startEpoch = RingUpdate.changeStartEpoch(ring);
        if (round != null && (!isBehind || round.startEpoch != startEpoch)) {
            round.cancel();
            round = null;
        }
        if (transition != null && isBehind && round == null) {
            round = new Round(startEpoch, transition.change(), ring);
            LOG.info("catching up on {} partitions: {}", round.total, RingSteps.describe(ring, transition.change()));
            round.startPending();
        }
    }

    /** The catch-ups for one ring change. */
    private final class Round {
        final long startEpoch;
        final RingChange change;
        final int total;
        private final long startedMillis = clock.wallMillis();
        private final Deque<Integer> pending = new ArrayDeque<>();
        private final Map<Integer, Running> running = new LinkedHashMap<>();
        private final Backoff backoff = Backoff.doubling(
                        Duration.ofMillis(MIN_PAUSE_MILLIS), Duration.ofMillis(MAX_PAUSE_MILLIS))
                .withJitter(random);
        private int failedAttempts;
        private int concurrency = MIN_CONCURRENCY;
        private int done;
        private @Nullable String lastFailure;
        private boolean isCancelled;

        Round(long startEpoch, RingChange change, Ring ring) {
            this.startEpoch = startEpoch;
            this.change = change;
            pending.addAll(RingSteps.partitionsToCatchUp(ring, self));
            total = pending.size();
        }

        BootstrapProgress progress() {
            return new BootstrapProgress(change, done, total, startedMillis, lastFailure);
        }

        void startPending() {
            while (!isCancelled && running.size() < concurrency) {
                Integer partition = pending.poll();
                if (partition == null) {
                    return;
                }
                Running task = new Running(partition);
                running.put(partition, task);
                PartitionSyncs.Handle handle = syncs.catchUp(partition, task::onFinished);
                task.handle = handle;
            }
        }

        void cancel() {
            isCancelled = true;
            running.values().forEach(task -> task.handle.cancel());
        }

        private final class Running {
            private final int partition;
            private final long startedNanos = clock.monotonicNanos();
            private PartitionSyncs.Handle handle = () -> {};
            private boolean isWaiting;

            Running(int partition) {
                this.partition = partition;
            }

            void onFinished(@Nullable String failure) {
                if (isCancelled || running.get(partition) != this || isWaiting) {
                    return;
                }
                if (failure == null) {
                    running.remove(partition);
                    boolean wasSlow = clock.monotonicNanos() - startedNanos >= SLOW_PARTITION_NANOS;
                    concurrency = wasSlow ? MIN_CONCURRENCY : Math.min(maxConcurrency, concurrency + 1);
                    done++;
                    if (10 * done / total > 10 * (done - 1) / total && done < total) {
                        LOG.info("caught up on {} of {} partitions", done, total);
                    }
                    failedAttempts = 0;
                    next();
                } else {
                    // Keep the concurrency slot during the backoff: other partitions would probably fail too.
                    lastFailure = failure;
                    isWaiting = true;
                    timers.after(backoff.after(failedAttempts++), this::retry);
                }
            }

            private void retry() {
                if (!isCancelled) {
                    running.remove(partition);
                    pending.add(partition);
                    startPending();
                }
            }
        }

        private void next() {
            Ring ring = consensus.ring();
            if (done == total && ring != null && RingUpdate.changeStartEpoch(ring) == startEpoch) {
                LOG.info("caught up on all {} partitions", total);
                consensus.reportCaughtUp(ring);
            }
            startPending();
        }
    }
}
