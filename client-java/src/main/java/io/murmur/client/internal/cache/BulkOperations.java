package io.murmur.client.internal.cache;

import static io.murmur.client.internal.connection.CallOptions.BATCH;
import static io.murmur.client.internal.connection.CallOptions.RETRY_UNTIL_DEADLINE;
import static io.murmur.client.internal.connection.CallOptions.WRITE;

import io.murmur.client.MurmurException;
import io.murmur.client.RequestOptions;
import io.murmur.client.internal.connection.CallOptions;
import io.murmur.client.internal.connection.PendingCall;
import io.murmur.client.internal.options.DefaultRequestOptions;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.TagGeneration;
import io.murmur.model.ring.Ring;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.ClientRequest.BulkEntry;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;

/**
 * Sends the writes of an import or a restore, which are not part of the API. Expiry times are exact. Each request is
 * {@linkplain CallOptions#RETRY_UNTIL_DEADLINE retried until its deadline}, so the caller must limit the number in
 * flight. Thread-safe.
 */
public final class BulkOperations {

    private final CacheRequests requests;

    public BulkOperations(CacheRequests requests) {
        this.requests = requests;
    }

    /** Returns the newest ring that the client knows. */
    public Ring ring() {
        return Objects.requireNonNull(requests.router().ring());
    }

    /** Returns how many milliseconds the cluster time, which expiry times use, is ahead of Unix time; usually 0. */
    public long leadMillis() {
        return requests.router().leadMillis();
    }

    /**
     * Writes distinct keys in one request. Completes with the failure of each key that
     * was not written.
     */
    public CompletableFuture<Map<Key, MurmurException>> putAll(List<BulkEntry> entries, RequestOptions given) {
        DefaultRequestOptions options = DefaultRequestOptions.of(given);
        PendingCall call = call(
                entries.get(0).key(),
                (id, epoch, deadline, origin) ->
                        new ClientRequest.BulkPut(id, epoch, deadline, entries, options.wireLevel(), origin),
                options);
        requests.router().submit(call);
        return call.reply().handle((reply, failure) -> {
            Map<Key, MurmurException> failures = new LinkedHashMap<>();
            for (int i = 0; i < entries.size(); i++) {
                try {
                    CacheCodec.resultAt(i, reply, failure, call);
                } catch (MurmurException e) {
                    failures.put(entries.get(i).key(), e);
                }
            }
            return failures;
        });
    }

    /** Writes one entry that is not a root, with the tags of the options. */
    public CompletableFuture<?> put(BulkEntry entry, RequestOptions given) {
        DefaultRequestOptions options = DefaultRequestOptions.of(given);
        // The records of the tags must outlive the entry.
        CompletableFuture<List<TagGeneration>> tags =
                requests.acquireTags(options, wireTtl(entry, requests.router().clusterMillis()));
        PendingCall.RequestFactory request = (id, epoch, deadline, origin) -> new ClientRequest.Put(
                id,
                epoch,
                deadline,
                entry.key(),
                entry.value(),
                // The coordinator counts the TTL from the write's first version.
                wireTtl(entry, Objects.requireNonNull(origin).startMillis()),
                options.wireLevel(),
                false,
                false,
                origin,
                tags.join());
        return requests.send(call(entry.key(), request, options).after(tags));
    }

    private static long wireTtl(BulkEntry entry, long nowMillis) {
        return entry.expiresAtMillis() == Cell.NEVER
                ? ClientRequest.TTL_NONE
                : Math.max(1, entry.expiresAtMillis() - nowMillis);
    }

    public CompletableFuture<?> delete(Key key, RequestOptions given) {
        DefaultRequestOptions options = DefaultRequestOptions.of(given);
        return requests.send(call(
                key,
                (id, epoch, deadline, origin) ->
                        new ClientRequest.Delete(id, epoch, deadline, key, options.wireLevel(), false, false, origin),
                options));
    }

    private PendingCall call(Key key, PendingCall.RequestFactory request, DefaultRequestOptions options) {
        return requests.call(key, request, WRITE.with(BATCH).with(RETRY_UNTIL_DEADLINE), options);
    }
}
