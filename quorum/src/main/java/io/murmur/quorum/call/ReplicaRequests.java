package io.murmur.quorum.call;

import io.murmur.cluster.message.PeerRequest;
import io.murmur.cluster.timing.WaitCause;
import io.murmur.model.Cell;
import io.murmur.model.Counters;
import io.murmur.model.NodeId;
import io.murmur.protocol.Trace.Reason;
import io.murmur.quorum.common.QuorumCounter;
import io.murmur.quorum.common.QuorumEnvironment;
import io.murmur.quorum.plan.ReplicaPlan;
import io.murmur.quorum.replica.Replica;
import java.util.function.Consumer;

/**
 * Sends requests to replicas and fallback nodes, and stores hints for unreachable replicas. Records each step in the
 * operation's trace.
 */
public final class ReplicaRequests {

    private final QuorumEnvironment environment;
    private final Replica replica;
    private final Counters<QuorumCounter> counters;

    /**
     * Creates the request sender of one shard.
     *
     * @param replica the local replica, which is called without the network
     */
    ReplicaRequests(QuorumEnvironment environment, Replica replica, Counters<QuorumCounter> counters) {
        this.environment = environment;
        this.replica = replica;
        this.counters = counters;
    }

    /** Sends a request to a replica. The local replica is called directly, and may reply before this method returns. */
    public void send(TraceRecorder trace, ReplicaPlan plan, int index, PeerRequest request, Reason reason) {
        NodeId target = plan.node(index);
        trace.recordRequest(target, request, reason);
        if (index == plan.self()) {
            trace.startLocalWait(replica.isBlockedByLock(request) ? WaitCause.CONFLICT : WaitCause.DISK);
            replica.handle(target, request, reply -> environment.calls().receive(environment.self(), reply));
        } else {
            environment.network().send(target, request);
        }
    }

    /** Asks a fallback node to store a hint for a replica. */
    public void sendToFallback(TraceRecorder trace, NodeId fallbackNode, PeerRequest.Hint request) {
        trace.recordRequest(fallbackNode, request, Reason.ABSENCE);
        environment.network().send(fallbackNode, request);
    }

    /** Stores a local hint for each replica in the bit mask {@code absent}. */
    public void storeHint(TraceRecorder trace, ReplicaPlan plan, int absent, Cell cell) {
        for (int index = 0; index < plan.size(); index++) {
            if ((absent & (1 << index)) != 0) {
                storeHint(trace, plan.node(index), cell, ignored -> {});
            }
        }
    }

    /**
     * Stores a local hint for an unreachable replica.
     *
     * @param callback receives whether the hint is durable
     */
    public void storeHint(TraceRecorder trace, NodeId target, Cell cell, Consumer<Boolean> callback) {
        trace.recordHintRequest(environment.self(), target);
        environment.hints().store(target, trace.key(), cell, isStored -> {
            if (isStored) {
                counters.increment(QuorumCounter.HINTS_STORED);
            } else {
                counters.increment(QuorumCounter.HINTS_REJECTED);
            }
            trace.recordHintResult(target, isStored);
            callback.accept(isStored);
        });
    }

    /** Sends {@code cell} as a read repair to the replicas in the bit mask {@code stale}. */
    public void repair(TraceRecorder trace, ReplicaPlan plan, int stale, long id, Cell cell, Reason reason) {
        repair(
                trace,
                plan,
                stale,
                new PeerRequest.Write(id, plan.epoch(), trace.deadlineNanos(), trace.key(), cell),
                reason);
    }

    /** Sends {@code write} as a read repair to the replicas in the bit mask {@code stale}. */
    public void repair(TraceRecorder trace, ReplicaPlan plan, int stale, PeerRequest.Write write, Reason reason) {
        for (int index = 0; index < plan.size(); index++) {
            if ((stale & (1 << index)) != 0) {
                counters.increment(QuorumCounter.REPAIRS);
                send(trace, plan, index, write, reason);
            }
        }
    }
}
