package io.murmur.quorum.call;

import io.murmur.cluster.message.PeerCalls;
import io.murmur.cluster.message.PeerReply;
import io.murmur.model.NodeId;
import io.murmur.protocol.Message;
import io.murmur.protocol.Trace;
import io.murmur.quorum.plan.ReplicaPlan;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/** An operation in flight that is waiting for replies from replicas. */
public interface PendingOperation extends PeerCalls.ReplyHandler {

    @Override
    default void onReply(NodeId from, Message.Reply message) {
        if (message instanceof PeerReply reply) {
            trace().recordReply(from, reply);
            int index = plan().indexOf(from);
            if (index >= 0) {
                receive(reply.id(), index, reply);
            } else {
                receiveFromNonReplica(reply.id(), from, reply);
            }
        }
    }

    /**
     * Handles a replica's reply.
     *
     * @param id the request id
     * @param index the replica's index in the plan
     */
    void receive(long id, int index, PeerReply reply);

    /** Handles the reply of a node outside the plan: a fallback node or a former replica. */
    default void receiveFromNonReplica(long id, NodeId from, PeerReply reply) {}

    /** Called when a newer ring is adopted, even if this operation's replicas are unchanged. */
    void ringChanged();

    /** Returns the trace of the operation, which may already have completed. */
    TraceRecorder trace();

    /** Returns the plan that maps the sender of a reply to a replica index. */
    ReplicaPlan plan();

    /** Returns the traces of the operations in flight, oldest first. */
    static List<Trace> inFlightTraces(PeerCalls calls, long nowNanos, int limit) {
        List<TraceRecorder> traces = new ArrayList<>();
        calls.forEach(PendingOperation.class, call -> traces.add(call.trace()));
        return traces.stream()
                .filter(TraceRecorder::isInFlight)
                .sorted(Comparator.comparingLong((TraceRecorder call) -> nowNanos - call.startedNanos())
                        .reversed())
                .limit(limit)
                .map(TraceRecorder::snapshot)
                .toList();
    }
}
