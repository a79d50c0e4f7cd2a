package io.murmur.client.internal.cache;

import io.murmur.client.internal.connection.Futures;
import io.murmur.client.internal.connection.PendingCall;
import io.murmur.client.internal.options.DefaultRequestOptions;
import io.murmur.model.Key;
import io.murmur.model.Limits;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * One {@code deleteByPrefix} operation. It lists a page of matching keys, which the coordinator filters, deletes them,
 * and continues with the next page. Only one request is in flight at a time.
 */
public final class PrefixDeletion {

    private final CacheRequests requests;
    private final byte[] prefix;
    private final DefaultRequestOptions options;
    private final CompletableFuture<Long> future = new CompletableFuture<>();
    private long deleted;

    /** Throws {@link IllegalArgumentException} if the prefix is empty or longer than any key. */
    public PrefixDeletion(CacheRequests requests, byte[] prefix, DefaultRequestOptions options) {
        if (prefix.length == 0) {
            throw new IllegalArgumentException("the prefix is empty; use clear() to delete all entries");
        }
        if (prefix.length > Limits.KEY_CEILING_BYTES) {
            throw new IllegalArgumentException(
                    "a prefix must not exceed " + Limits.KEY_CEILING_BYTES + " bytes, but has " + prefix.length);
        }
        this.requests = requests;
        this.prefix = prefix;
        this.options = options;
    }

    /** Starts the deletion. The future's result is the number of deleted keys. */
    public CompletableFuture<Long> start() {
        requests.router().observed("deleteByPrefix", requests.cacheName(), future);
        list(0, null);
        return future;
    }

    private void list(int slot, @Nullable Key after) {
        String cache = requests.cacheName();
        PendingCall call = call(
                Key.of(cache, ""),
                false,
                (id, epoch, deadline, origin) -> new ClientRequest.GetKeys(
                        id,
                        epoch,
                        deadline,
                        cache,
                        slot,
                        after,
                        ClientRequest.MAX_BATCH,
                        options.wireLevel(),
                        0,
                        prefix));
        Futures.forwardFailure(requests.send(call).thenAccept(page -> resume(CacheCodec.keys(page), 0)), future);
    }

    private void resume(ClientReply.Keys page, int index) {
        if (index < page.live().size()) {
            delete(page, index, Math.min(page.live().size(), index + ClientRequest.MAX_BATCH));
        } else if (page.nextSlot() != ClientReply.Keys.NO_SLOT) {
            list(page.nextSlot(), page.after());
        } else {
            future.complete(deleted);
        }
    }

    private void delete(ClientReply.Keys page, int from, int to) {
        List<Key> keys = page.live().subList(from, to);
        PendingCall call = call(keys.get(0), true, BatchOperations.deleteRequest(keys, options));
        Futures.forwardFailure(
                call.reply().thenAccept(reply -> {
                    for (int i = 0; i < keys.size(); i++) {
                        // Throws the key's failure, if any.
                        CacheCodec.resultAt(i, reply, null, call);
                    }
                    deleted += keys.size();
                    resume(page, to);
                }),
                future);
        requests.router().submit(call);
    }

    private PendingCall call(Key routingKey, boolean isWrite, PendingCall.RequestFactory request) {
        PendingCall call = requests.call(routingKey, request, isWrite, true, options);
        if (deleted > 0) {
            call.markPartlyApplied();
        }
        return call;
    }
}
