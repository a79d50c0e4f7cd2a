package io.murmur.quorum.call;

import io.murmur.model.Consistency;
import io.murmur.model.ring.Member;
import io.murmur.protocol.Failure;
import io.murmur.quorum.common.QuorumEnvironment;
import io.murmur.quorum.common.QuorumSettings;
import io.murmur.quorum.plan.ReplicaPlan;
import io.murmur.spi.ClockStatus;
import java.util.ArrayDeque;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/** Delays or rejects requests according to the node's {@link ClockStatus}. Use it only on the shard's thread. */
public final class ClockGate {

    private final QuorumEnvironment environment;
    private final QuorumSettings settings;
    private final Queue<Runnable> delayed = new ArrayDeque<>();
    private ClockStatus status = ClockStatus.TRUSTED;

    ClockGate(QuorumEnvironment environment, QuorumSettings settings) {
        this.environment = environment;
        this.settings = settings;
    }

    /** Switches to a new status, and starts the delayed requests in their order of arrival. */
    public void update(ClockStatus next) {
        status = next;
        while (!isStarting() && !delayed.isEmpty()) {
            delayed.remove().run();
        }
    }

    /** Returns whether the node is still comparing its clock with its peers' clocks at startup. */
    public boolean isStarting() {
        return status.state() == ClockStatus.State.STARTING;
    }

    /** Returns whether a new request must be passed to {@link #delay}. */
    public boolean mustDelay() {
        return isStarting() && delayed.size() < settings.maxPending();
    }

    /** Queues {@code request} until the startup check of the node's clock has finished. */
    public void delay(Runnable request) {
        delayed.add(request);
    }

    /** Returns the number of delayed requests. */
    public int delayedRequests() {
        return delayed.size();
    }

    /** Returns whether the clock has not been compared with a peer's yet, but is about to be. */
    public boolean isAwaitingComparison() {
        return isStarting()
                || (status.state() == ClockStatus.State.UNCHECKED
                        && environment.ring().current().members().stream()
                                .map(Member::id)
                                .anyMatch(id -> !id.equals(environment.self())
                                        && environment.liveness().isAlive(id)));
    }

    /** Returns why a read must be rejected, or null if it may start. */
    public @Nullable Failure readRejection() {
        return switch (status.state()) {
            case TRUSTED, OUTVOTED -> null;
            case DISPUTED -> drift();
            case STARTING, UNCHECKED -> isAwaitingComparison() ? Failure.Unavailable.NODE : null;
        };
    }

    /** Returns why a write must be rejected, or null if it may start. Call it before issuing or observing a version. */
    public @Nullable Failure writeRejection(Consistency level, ReplicaPlan plan) {
        return switch (status.state()) {
            case TRUSTED -> null;
            case OUTVOTED, DISPUTED -> drift();
            case STARTING, UNCHECKED -> {
                // A write that needs a peer would fail anyway, but its version, from an unchecked clock, would raise
                // this node's highest timestamp.
                int self = plan.self() < 0 ? 0 : 1 << plan.self();
                yield level.equals(Consistency.ANY) || plan.rule(level).isMetBy(self, plan)
                        ? readRejection()
                        : new Failure.Unavailable(
                                Integer.bitCount(self), plan.rule(level).required(self, plan));
            }
        };
    }

    private Failure drift() {
        return new Failure.ClockDrift(
                Math.abs(status.aheadMillis()) - settings.maxClockDrift().toMillis(), Failure.Effect.NONE);
    }
}
