package io.murmur.client.internal.topic;

import io.murmur.client.internal.cache.CacheCodec;
import io.murmur.client.internal.connection.PendingCall;
import io.murmur.client.internal.connection.Router;
import io.murmur.protocol.ClientReply;
import org.jspecify.annotations.Nullable;

/** Submits publish/subscribe requests. */
final class PubSubCalls {

    /** Receives either a result or a failure, on the event loop unless the client is closed. */
    interface Callback<R> {
        void onDone(@Nullable R result, @Nullable Throwable failure);
    }

    private PubSubCalls() {}

    static <R extends ClientReply.PubSubResult> void submit(
            Router router, PendingCall call, Class<R> type, Callback<R> callback) {
        call.reply()
                .thenApply(reply -> type.cast(CacheCodec.succeeded(((ClientReply.One) reply).result(), null, call)))
                .whenComplete(
                        (result, failure) -> callback.onDone(result, failure == null ? null : failure.getCause()));
        router.submit(call);
    }
}
