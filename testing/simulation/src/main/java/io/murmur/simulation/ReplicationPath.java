package io.murmur.simulation;

import io.murmur.cluster.message.ForwardedOperation;
import io.murmur.cluster.message.PeerReply;
import io.murmur.cluster.message.PeerRequest;
import io.murmur.cluster.message.TransactionMessage;
import io.murmur.protocol.Message;
import org.jspecify.annotations.Nullable;

/** The ways to read and write a key, by the message that reveals each. A simulation counts how often they are taken. */
public enum ReplicationPath {
    REMOTE_READ,
    DIGEST_READ,
    PLAIN_WRITE,
    SUPERSEDED_WRITE,
    SLOPPY_WRITE,
    REPAIR,
    FORWARDED_READ,
    FORWARDED_WRITE,
    PREPARE,
    PREPARE_IN_DOUBT,
    RESERVATION,
    CONDITIONAL_PUT,
    CONDITIONAL_ACCEPT,
    ACCEPT,
    ACCEPT_WITH_NEXT_BALLOT,
    MISSED_DELTA,
    LOCK,
    CONDITIONAL_INTENT,
    INTENT,
    VALIDATION,
    RELEASE,
    TRANSFER;

    /** Returns the name of this path's count in a {@link SimulationResult}. */
    public String label() {
        return "path " + name();
    }

    /** Returns the path that a {@linkplain Envelopes part} of a message reveals, or null. */
    static @Nullable ReplicationPath of(Message part, boolean isOfTransaction) {
        return switch (part) {
            case PeerRequest.Read ignored -> REMOTE_READ;
            case PeerRequest.ReadDigest ignored -> isOfTransaction ? VALIDATION : DIGEST_READ;
            case PeerRequest.Write it -> it.origin() == null ? REPAIR : PLAIN_WRITE;
            case PeerRequest.Hint ignored -> SLOPPY_WRITE;
            case PeerRequest.Prepare ignored when isOfTransaction -> LOCK;
            case PeerRequest.Prepare it when it.priority() != null -> RESERVATION;
            case PeerRequest.Prepare it -> it.since() == null ? PREPARE : PREPARE_IN_DOUBT;
            case PeerRequest.Accept it
            when isOfTransaction -> it.next() == null ? RELEASE : it.condition() == null ? INTENT : CONDITIONAL_INTENT;
            case PeerRequest.Accept it
            when it.condition() != null -> it.isBlind() ? CONDITIONAL_PUT : CONDITIONAL_ACCEPT;
            case PeerRequest.Accept it -> it.next() == null ? ACCEPT : ACCEPT_WITH_NEXT_BALLOT;
            case PeerReply.WriteReply it when it.superseding() != null -> SUPERSEDED_WRITE;
            case PeerReply.ParentMissing ignored -> MISSED_DELTA;
            case ForwardedOperation it -> it.cell() == null ? FORWARDED_READ : FORWARDED_WRITE;
            case TransactionMessage.Transfer ignored -> TRANSFER;
            default -> null;
        };
    }
}
