package io.murmur.node;

import io.murmur.engine.Engine;
import io.murmur.engine.Receiver;
import io.murmur.engine.transfer.TransferHandler;
import io.murmur.node.control.CacheAdmin;
import io.murmur.node.control.GuardedClear;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.redis.pubsub.NodeKeyEvents;
import io.murmur.spi.Requester;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Dispatches cache management requests to {@link CacheAdmin}, page transfers to a {@link TransferHandler}, and all other
 * messages to the engine.
 */
final class RequestDispatcher implements Receiver.Forwarding {

    private final Engine delegate;
    private final CacheAdmin caches;

    /** Publishes the keyspace notifications of a request, before the reply is sent to the client. */
    private final NodeKeyEvents events;

    RequestDispatcher(Engine delegate, CacheAdmin caches, NodeKeyEvents events) {
        this.delegate = delegate;
        this.caches = caches;
        this.events = events;
    }

    @Override
    public Engine delegate() {
        return delegate;
    }

    @Override
    public void call(
            ClientRequest request,
            long sinceNanos,
            Requester requester,
            Executor callerLoop,
            Consumer<ClientReply> reply) {
        if (request instanceof ClientRequest.Transfer transfer) {
            new TransferHandler(delegate, transfer, requester.waits(), callerLoop, reply).start(sinceNanos);
            return;
        }
        if (request instanceof ClientRequest.Clear clear) {
            GuardedClear.call(delegate, clear, sinceNanos, requester, callerLoop, reply);
            return;
        }
        if (!(request instanceof ClientRequest.ManageCache manage)) {
            NodeKeyEvents.RequestNotifier notifier = events.notifierOf(request);
            Requester client = notifier == null ? requester : requester.withPublishers(notifier::publisher);
            delegate.callWithWholeStrings(request, sinceNanos, client, callerLoop, response -> {
                if (notifier != null) {
                    notifier.onReply(response);
                }
                reply.accept(response);
            });
            return;
        }
        CompletableFuture<ClientReply> done = switch (manage.action()) {
            case CREATE -> replyTo(manage, caches.create(manage.cache(), manage.settings()));
            case SET -> replyTo(manage, caches.set(manage.cache(), manage.settings()));
            case DROP -> replyTo(manage, caches.drop(manage.cache()));
            case LIST ->
                caches.list()
                        .handle((all, failure) -> failure == null
                                ? new ClientReply.CachesReply(manage.id(), 0, all)
                                : new ClientReply.One(manage.id(), 0, result(manage, failure)));
        };
        done.thenAcceptAsync(reply, callerLoop);
    }

    private static CompletableFuture<ClientReply> replyTo(
            ClientRequest.ManageCache manage, CompletableFuture<?> change) {
        return change.handle((ignored, failure) -> new ClientReply.One(manage.id(), 0, result(manage, failure)));
    }

    private static ClientReply.Result result(ClientRequest.ManageCache manage, @Nullable Throwable failure) {
        if (failure == null) {
            return new ClientReply.Changed(true, null, null);
        }
        CacheAdmin.Refused refused = CacheAdmin.Refused.of(failure);
        return refused.isUnknownCache() && manage.action() == ClientRequest.ManageCache.Action.DROP
                ? new ClientReply.Changed(false, null, null)
                : new ClientReply.Failed(new Failure.BadRequest(String.valueOf(refused.getMessage())));
    }
}
