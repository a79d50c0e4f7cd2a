package io.murmur.quorum.call;

import io.murmur.cluster.message.PeerRequest;
import io.murmur.model.Cell;
import io.murmur.model.NodeId;
import io.murmur.protocol.Trace.Reason;
import io.murmur.quorum.common.QuorumCounters;
import io.murmur.quorum.common.QuorumEnvironment;
import io.murmur.quorum.plan.ReplicaPlan;
import io.murmur.quorum.replica.Replica;
import java.util.function.Consumer;

/** Requests of calls to owners and to those who stand in for them, and hints for owners that are away; each is noted in the call's track. */
public final class ReplicaRequests {

    private final QuorumEnvironment environment;
    private final Replica replica;
    private final QuorumCounters counters;

    /** @param replica this node's own copy, which is asked without the network */
    ReplicaRequests(QuorumEnvironment environment, Replica replica, QuorumCounters counters) {
        this.environment = environment;
        this.replica = replica;
        this.counters = counters;
    }

    /** Asks an owner; the own copy is asked directly, and may have answered when this returns. */
    public void ask(TraceRecorder call, ReplicaPlan placement, int place, PeerRequest request, Reason why) {
        NodeId owner = placement.node(place);
        call.asked(owner, request, why);
        if (place == placement.self()) {
            replica.handle(owner, request, reply -> environment.calls().receive(environment.self(), reply));
        } else {
            environment.network().send(owner, request);
        }
    }

    /** Asks a node that is no owner to keep a cell for one. */
    public void askStandIn(TraceRecorder call, NodeId standIn, PeerRequest.Hint request) {
        call.asked(standIn, request, Reason.ABSENCE);
        environment.network().send(standIn, request);
    }

    /** Keeps hints of a cell for owners that are away. */
    public void hint(TraceRecorder call, ReplicaPlan placement, int absent, Cell cell) {
        for (int place = 0; place < placement.size(); place++) {
            if ((absent & (1 << place)) != 0) {
                hint(call, placement.node(place), cell, ignored -> {});
            }
        }
    }

    /**
     * Keeps a hint of a cell for an owner that is away.
     *
     * @param then whether it is durable
     */
    public void hint(TraceRecorder call, NodeId owner, Cell cell, Consumer<Boolean> then) {
        call.askedForHint(environment.self(), owner);
        environment.hints().keep(owner, call.key(), cell, kept -> {
            if (kept) {
                counters.countStoredHint();
            } else {
                counters.countRefusedHint();
            }
            call.answeredForHint(owner, kept);
            then.accept(kept);
        });
    }

    /** Merges a cell into the stale owners' copies. */
    public void repair(TraceRecorder call, ReplicaPlan placement, int stale, long id, Cell cell, Reason why) {
        repair(
                call,
                placement,
                stale,
                new PeerRequest.Write(id, placement.epoch(), call.deadlineNanos(), call.key(), cell),
                why);
    }

    /** Has the stale owners do this. */
    public void repair(TraceRecorder call, ReplicaPlan placement, int stale, PeerRequest.Write write, Reason why) {
        for (int place = 0; place < placement.size(); place++) {
            if ((stale & (1 << place)) != 0) {
                counters.countRepair();
                ask(call, placement, place, write, why);
            }
        }
    }
}
