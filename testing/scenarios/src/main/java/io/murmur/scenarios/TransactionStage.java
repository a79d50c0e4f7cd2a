package io.murmur.scenarios;

import io.murmur.model.KeyKind;
import io.murmur.peer.PeerRequest;
import io.murmur.peer.TransactionMessage;
import io.murmur.protocol.Message;
import io.murmur.simulation.Envelopes;
import io.murmur.spi.VotedKey;
import org.jspecify.annotations.Nullable;

/** The kinds of requests that a transaction or its recovery sends. */
enum TransactionStage {
    LOCK,
    /** A request for a vote that holds at least one key. */
    VOTE,
    /** A request for a vote that holds no key. */
    CHECK,
    /** Any request for a decision record. */
    DECIDE,
    RESOLVE,
    FORGET,
    QUERY;

    /** Returns the stage of a {@linkplain Envelopes part} of a message, or null if it has none. */
    static @Nullable TransactionStage of(Message part) {
        return switch (part) {
            case PeerRequest.Lock ignored -> LOCK;
            case PeerRequest it when it.key().kind() == KeyKind.DECISION -> DECIDE;
            case TransactionMessage.Vote it -> it.keys().stream().anyMatch(VotedKey::isHeld) ? VOTE : CHECK;
            case TransactionMessage.Resolve ignored -> RESOLVE;
            case TransactionMessage.Forget ignored -> FORGET;
            case TransactionMessage.Query ignored -> QUERY;
            default -> null;
        };
    }
}
