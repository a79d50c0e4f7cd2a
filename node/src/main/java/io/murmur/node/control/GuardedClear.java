package io.murmur.node.control;

import io.murmur.engine.Engine;
import io.murmur.model.CacheSettings;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.ring.Ring;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientReply.Result;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.feed.WriteBehindGuard;
import io.murmur.spi.Requester;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Clears caches, unless the {@link WriteBehindGuard} of one rejects that. */
public final class GuardedClear {

    private GuardedClear() {}

    /** Runs a clear like {@link Engine#call}. */
    public static void call(
            Engine engine,
            ClientRequest.Clear clear,
            long sinceNanos,
            Requester requester,
            Executor callerLoop,
            Consumer<ClientReply> reply) {
        // The superseded attempt has passed the guard, and its barriers would delay the read until they expire.
        if (clear.origin() != null && clear.origin().isRestamped()) {
            engine.call(clear, sinceNanos, requester, callerLoop, reply);
            return;
        }
        List<Key> records = clear.caches().stream().map(WriteBehindGuard::keyOf).toList();
        ClientRequest read =
                new ClientRequest.GetAll(0, 0, clear.deadlineNanos(), records, majorityOf(clear, engine.ring()), false);
        engine.call(read, sinceNanos, requester, callerLoop, found -> {
            List<Result> results = found instanceof ClientReply.Many many
                    ? many.results()
                    : List.of(((ClientReply.One) found).result());
            for (int i = 0; i < results.size(); i++) {
                Failure rejection = rejection(records.get(i).cache(), results.get(i));
                if (rejection != null) {
                    reply.accept(new ClientReply.One(clear.id(), found.epoch(), new ClientReply.Failed(rejection)));
                    return;
                }
            }
            engine.call(clear, sinceNanos, requester, callerLoop, reply);
        });
    }

    /** Returns a level that needs no more replicas than the clear does. */
    private static Consistency majorityOf(ClientRequest.Clear clear, @Nullable Ring ring) {
        CacheSettings cache = ring == null ? null : ring.cacheOrParent(clear.cache());
        Consistency level = clear.level() != null || cache == null ? clear.level() : cache.writeLevel();
        return level == null || Consistency.isGlobal(level) ? Consistency.QUORUM : Consistency.LOCAL_QUORUM;
    }

    private static @Nullable Failure rejection(String cache, Result result) {
        if (result instanceof ClientReply.Failed(Failure failure)) {
            // The cache does not exist, which the clear reports itself unless the cache is an unused database.
            return failure instanceof Failure.BadRequest ? null : failure;
        }
        return WriteBehindGuard.rejection(cache, ((ClientReply.Value) result).cell());
    }
}
