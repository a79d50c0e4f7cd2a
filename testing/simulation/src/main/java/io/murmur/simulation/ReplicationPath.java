package io.murmur.simulation;

import io.murmur.peer.ForwardedOperation;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerRequest;
import io.murmur.peer.TransactionMessage;
import io.murmur.protocol.Message;
import io.murmur.spi.VotedKey;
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
    OPTIMISTIC_VOTE,
    VOTE,
    CHECK,
    IMPLICIT_COMMIT,
    RECORDED_COMMIT,
    ABORT,
    QUERY;

    /** Returns the name of this path's count in a {@link SimulationResult}. */
    public String label() {
        return "path " + name();
    }

    /** Returns the path that a {@linkplain Envelopes part} of a message reveals, or null. */
    static @Nullable ReplicationPath of(Message part) {
        return switch (part) {
            case PeerRequest.Read ignored -> REMOTE_READ;
            case PeerRequest.ReadDigest ignored -> DIGEST_READ;
            case PeerRequest.Write it -> it.origin() == null ? REPAIR : PLAIN_WRITE;
            case PeerRequest.Hint ignored -> SLOPPY_WRITE;
            case PeerRequest.Lock ignored -> LOCK;
            case PeerRequest.Prepare it when it.priority() != null -> RESERVATION;
            case PeerRequest.Prepare it -> it.since() == null ? PREPARE : PREPARE_IN_DOUBT;
            case PeerRequest.Accept it
            when it.condition() != null -> it.isBlind() ? CONDITIONAL_PUT : CONDITIONAL_ACCEPT;
            case PeerRequest.Accept it -> it.next() == null ? ACCEPT : ACCEPT_WITH_NEXT_BALLOT;
            case PeerReply.WriteReply it when it.superseding() != null -> SUPERSEDED_WRITE;
            case PeerReply.ParentMissing ignored -> MISSED_DELTA;
            case ForwardedOperation it -> it.cell() == null ? FORWARDED_READ : FORWARDED_WRITE;
            case TransactionMessage.Vote it when it.keys().stream().noneMatch(VotedKey::isHeld) -> CHECK;
            case TransactionMessage.Vote it -> it.isOptimistic() ? OPTIMISTIC_VOTE : VOTE;
            case TransactionMessage.Resolve it ->
                switch (it.outcome()) {
                    case COMMITTED_IMPLICITLY -> IMPLICIT_COMMIT;
                    case COMMITTED -> RECORDED_COMMIT;
                    case ABORTED -> ABORT;
                };
            case TransactionMessage.Query ignored -> QUERY;
            default -> null;
        };
    }
}
