package io.murmur.quorum;

import io.murmur.protocol.ClientReply;
import io.murmur.protocol.Trace;
import io.murmur.quorum.TraceRecorder.Caller;
import java.util.function.Consumer;

/** Maker of the replies to clients' calls, which notes the slow ones on the way. On the shard's thread. */
record ClientReplies(QuorumEnvironment environment, QuorumSettings settings, SlowCalls slowCalls) {

    /** Returns the caller of a call for one key. */
    Caller one(long id, boolean traced, Consumer<ClientReply> reply) {
        return (result, track) -> {
            slowCalls.addIfSlow(track);
            Trace trace = traced && track != null ? track.trace() : null;
            reply.accept(new ClientReply.One(id, environment.ring().current().epoch(), result, trace));
        };
    }

    /** Returns the reply to a call for so many keys. */
    MultiKeyReply batch(long id, int size, Consumer<ClientReply> reply) {
        return new MultiKeyReply(size, settings.maxReplyBytes(), (results, slowest) -> {
            // Alone, since a batch of many keys would leave no room for any other call.
            slowCalls.addIfSlow(slowest);
            reply.accept(new ClientReply.Many(id, environment.ring().current().epoch(), results));
        });
    }
}
