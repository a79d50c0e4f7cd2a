package io.murmur.scenarios;

import io.murmur.cluster.message.PeerRequest;
import io.murmur.model.KeyKind;
import io.murmur.model.Version;

/** The kinds of requests that a transaction sends for a key. */
enum TransactionStage {
    LOCK,
    /** Stores a value again that the transaction has only read, or replaces an abandoned intent. */
    REWRITE,
    INTENT,
    VALIDATE,
    DECIDE,
    /** Replaces the transaction's own intent. */
    RELEASE;

    /** Classifies a request of a transaction, or a request for a decision record. */
    static TransactionStage of(PeerRequest request) {
        if (request.key().kind() == KeyKind.DECISION) {
            return DECIDE;
        }
        return switch (request) {
            case PeerRequest.Prepare ignored -> LOCK;
            case PeerRequest.ReadDigest ignored -> VALIDATE;
            case PeerRequest.Accept accept when accept.next() != null -> INTENT;
            case PeerRequest.Accept accept when !followsIntent(accept) -> REWRITE;
            default -> RELEASE;
        };
    }

    private static boolean followsIntent(PeerRequest.Accept accept) {
        Version version = accept.cell().version();
        Version intent = new Version(version.timestamp() - 1, version.node());
        return accept.links().stream().anyMatch(link -> intent.equals(link.parent()));
    }
}
