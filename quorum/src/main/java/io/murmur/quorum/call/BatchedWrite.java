package io.murmur.quorum.call;

import io.murmur.cluster.message.PeerRequest;
import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.quorum.plan.ReplicaPlan;
import org.jspecify.annotations.Nullable;

/**
 * A plain write or a Paxos proposal in a {@link WriteBatch}. The batch calls exactly one of {@link #complete},
 * {@link #resume} and {@link #startAlone}. Sets of replicas are bit masks of indexes in the plan.
 */
public interface BatchedWrite {
    ReplicaPlan plan();

    Consistency level();

    /** Returns the request for the replicas. The local replica gets a conditional one after a peer has accepted it. */
    PeerRequest.Store request(long id);

    /** Returns the parent cell of a proposal, or null if there is none. */
    default @Nullable Cell parent() {
        return null;
    }

    /** Returns whether the write may still be sent; see {@link CallTimes#mayStart}. */
    boolean mayStart(long nowNanos);

    /** Returns the trace to which the batch adds its steps when the write leaves it. */
    TraceRecorder trace();

    /** Completes the write, because {@code holders} meet its level. */
    void complete(int holders);

    /** Continues outside the batch, after the request has been sent and {@code holders} have acknowledged it. */
    void resume(PeerRequest.Store request, int holders, long sentNanos);

    /** Continues outside the batch, which has sent nothing. */
    void startAlone();
}
