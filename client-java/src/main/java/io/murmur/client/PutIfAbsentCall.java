package io.murmur.client;

import io.murmur.model.Marker;
import io.murmur.protocol.AtomicOperation;
import io.murmur.protocol.ClientReply.Result;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Call that puts where there is no value. A {@link Marker} is none: the value takes its place, if it is still there. */
final class PutIfAbsentCall<K, V> {

    private final Cache<K, V> cache;
    private final CacheCodec<K, V> codec;
    private final K key;
    private final V value;
    private final CallOptions options;
    private final CompletableFuture<Change<V>> answer = new CompletableFuture<>();

    private record Told(Result result, @Nullable CallTrace trace) {}

    PutIfAbsentCall(Cache<K, V> cache, CacheCodec<K, V> codec, K key, V value, CallOptions options) {
        this.cache = cache;
        this.codec = codec;
        this.key = key;
        this.value = value;
        this.options = options;
    }

    CompletableFuture<Change<V>> begin() {
        cache.change(
                        "putIfAbsent",
                        key,
                        () -> new AtomicOperation.PutIfAbsent(codec.value(value), options.timeToLiveMillis()),
                        options,
                        Told::new)
                .whenComplete(this::told);
        return answer;
    }

    private void told(@Nullable Told told, @Nullable Throwable failure) {
        if (told == null) {
            answer.completeExceptionally(failure);
            return;
        }
        try {
            byte[] marker = codec.hidden(told.result());
            if (marker == null) {
                answer.complete(codec.change(told.result(), told.trace()));
            } else {
                putOver(marker);
            }
        } catch (RuntimeException e) {
            answer.completeExceptionally(e);
        }
    }

    private void putOver(byte[] marker) {
        cache.change(
                        "putIfAbsent",
                        key,
                        () -> new AtomicOperation.CompareAndSet(marker, codec.value(value), options.timeToLiveMillis()),
                        options,
                        codec::change)
                .whenComplete((change, failure) -> {
                    if (change == null) {
                        answer.completeExceptionally(failure);
                    } else if (change.applied()) {
                        answer.complete(change);
                    } else {
                        // Something else is there by now, or nothing.
                        begin();
                    }
                });
    }
}
