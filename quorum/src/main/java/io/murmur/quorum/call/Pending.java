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

/** A call on its way, waiting for owners' replies. */
public interface Pending extends PeerCalls.Asker {

    @Override
    default void answered(NodeId from, Message.Reply answer) {
        if (answer instanceof PeerReply reply) {
            track().answered(from, reply);
            int place = placement().placeOf(from);
            if (place >= 0) {
                receive(reply.id(), place, reply);
            } else {
                receiveFromStandIn(reply.id(), from, reply);
            }
        }
    }

    /**
     * An owner answered one of this call's requests.
     *
     * @param id of the request
     * @param place of the owner in the call's placement
     */
    void receive(long id, int place, PeerReply reply);

    /** A stand-in answered one of this call's requests; only writes ask any. */
    default void receiveFromStandIn(long id, NodeId standIn, PeerReply reply) {}

    /** A newer ring has been adopted. It may leave this call's placement as it is. */
    void ringChanged();

    /** The call, which may have been answered by now. */
    TraceRecorder track();

    /** Whose places the replies' senders are looked up in. */
    ReplicaPlan placement();

    /** Returns calls on their way, those that began first first. */
    static List<Trace> underway(PeerCalls calls, long nowNanos, int most) {
        List<TraceRecorder> tracks = new ArrayList<>();
        calls.forEach(Pending.class, call -> tracks.add(call.track()));
        return tracks.stream()
                .filter(TraceRecorder::isUnderway)
                .sorted(Comparator.comparingLong((TraceRecorder call) -> nowNanos - call.startedNanos())
                        .reversed())
                .limit(most)
                .map(TraceRecorder::trace)
                .toList();
    }
}
