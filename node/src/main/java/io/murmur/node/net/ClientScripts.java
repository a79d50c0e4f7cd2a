package io.murmur.node.net;

import io.murmur.datatypes.operation.ScriptRecord;
import io.murmur.engine.Engine;
import io.murmur.model.CacheSettings;
import io.murmur.model.ring.Caches;
import io.murmur.model.ring.Ring;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.IdempotencyKey;
import io.murmur.quorum.common.QuorumFailures;
import io.murmur.redis.server.EvalRequest;
import io.murmur.redis.server.RespServer;
import io.murmur.security.User;
import io.murmur.spi.timing.WaitRecorder;
import io.netty.channel.Channel;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Passes the scripts of Java clients to the Redis commands. Thread-safe. */
public final class ClientScripts {

    private static final Logger LOG = LoggerFactory.getLogger(ClientScripts.class);

    private final Engine engine;
    private final Caches caches;
    private final Supplier<CompletableFuture<RespServer>> commands;

    /**
     * Creates the handler.
     *
     * @param commands supplies the server, which a node without a Redis port creates for the first script
     */
    public ClientScripts(Engine engine, Caches caches, Supplier<CompletableFuture<RespServer>> commands) {
        this.engine = engine;
        this.caches = caches;
        this.commands = commands;
    }

    /** Runs an authorized request, and calls {@code reply} once, on the channel's event loop. */
    void call(
            ClientRequest.Script request,
            @Nullable User user,
            Channel channel,
            WaitRecorder waits,
            Consumer<ClientReply> reply) {
        Ring ring = engine.ring();
        Consumer<ClientReply.Result> onResult =
                result -> reply.accept(new ClientReply.One(request.id(), ring == null ? 0 : ring.epoch(), result));
        CacheSettings cache = caches.getForClient(request.cache());
        Failure rejection = ring == null ? Failure.Unavailable.NODE : rejection(request);
        if (rejection != null || cache == null) {
            onResult.accept(new ClientReply.Failed(
                    rejection != null ? rejection : QuorumFailures.unknownCache(request.cache())));
            return;
        }
        ScriptRecord record = request.isWrite() ? engine.commits().recordOf(request) : null;
        EvalRequest script = new EvalRequest(request, cache, record, user, channel, waits);
        commands.get()
                .whenComplete((server, failure) -> channel.eventLoop().execute(() -> {
                    if (failure == null) {
                        server.runScript(script, onResult);
                    } else {
                        LOG.error("cannot start the Redis commands for a Java client's script", failure);
                        onResult.accept(new ClientReply.Failed(Failure.Unavailable.NODE));
                    }
                }));
    }

    private @Nullable Failure rejection(ClientRequest.Script request) {
        if (!request.level().isSerial()) {
            return new Failure.BadRequest("a script needs SERIAL or LOCAL_SERIAL, not " + request.level());
        }
        IdempotencyKey origin = request.origin();
        return origin == null ? null : engine.commits().rejection(origin);
    }
}
