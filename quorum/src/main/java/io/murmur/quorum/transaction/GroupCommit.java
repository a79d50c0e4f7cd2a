package io.murmur.quorum.transaction;

import io.murmur.quorum.common.QuorumCounter;
import io.murmur.spi.Timers;
import io.murmur.spi.Timers.Timer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Lets small requests for unrelated keys share a {@link Transaction}, and thus its messages and log records. While the
 * shard has transactions in flight, new requests collect in groups. The groups start when the last of those
 * transactions ends, or after about one round trip.
 *
 * <p>Before the decision, a transaction splits its group if one request delays the others.
 */
final class GroupCommit {

    private static final long MIN_DELAY_NANOS = Duration.ofMillis(2).toNanos();
    private static final long MAX_DELAY_NANOS = Duration.ofMillis(10).toNanos();

    /** Requests with more keys gain little from a group. */
    private static final int MAX_KEYS = 64;

    /** A larger group gains little, and is likely to wait for one of its many locks. */
    private static final int MAX_REQUESTS = 24;

    private final TransactionCoordinator coordinator;

    /** The transactions that have not started, oldest first. */
    private final List<Transaction> groups = new ArrayList<>();

    /** The number of transactions that have not ended, including the groups. */
    private int transactions;

    private @Nullable Timer timer;

    GroupCommit(TransactionCoordinator coordinator) {
        this.coordinator = coordinator;
    }

    /** Adds a request to a group, or returns false if it should start now. */
    boolean tryAdd(TransactionCall<?> call) {
        if (transactions == 0
                || call.isInteractive()
                || call.keys().isEmpty()
                || call.keys().size() > MAX_KEYS) {
            return false;
        }
        for (Transaction group : List.copyOf(groups)) {
            if (group.calls().size() >= MAX_REQUESTS) {
                groups.remove(group);
                group.start();
            } else if (group.batch().tryAdd(call)) {
                call.setGrouped(true);
                coordinator.context().counters().increment(QuorumCounter.TRANSACTIONS_GROUPED);
                return true;
            }
        }
        if (groups.isEmpty()) {
            long roundTripNanos = coordinator.context().times().smoothedRoundTripNanos();
            Duration delay = Duration.ofNanos(Math.clamp(roundTripNanos, MIN_DELAY_NANOS, MAX_DELAY_NANOS));
            timer = coordinator.context().timers().after(delay, this::startGroups);
        }
        groups.add(new Transaction(coordinator, List.of(call), true));
        return true;
    }

    private void startGroups() {
        Timers.cancel(timer);
        List<Transaction> ready = List.copyOf(groups);
        groups.clear();
        ready.forEach(Transaction::start);
    }

    void onTransactionCreated() {
        transactions++;
    }

    void onTransactionEnded() {
        if (--transactions == groups.size() && !groups.isEmpty()) {
            coordinator.context().timers().after(Duration.ZERO, this::startGroups);
        }
    }
}
