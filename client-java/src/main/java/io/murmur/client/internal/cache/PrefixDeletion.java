package io.murmur.client.internal.cache;

import static io.murmur.client.internal.connection.CallOptions.BATCH;
import static io.murmur.client.internal.connection.CallOptions.READ;
import static io.murmur.client.internal.connection.CallOptions.WRITE;
import static io.murmur.model.Checks.checkArgument;

import io.murmur.client.internal.connection.CallOptions;
import io.murmur.client.internal.connection.Futures;
import io.murmur.client.internal.connection.PendingCall;
import io.murmur.client.internal.options.DefaultRequestOptions;
import io.murmur.model.Key;
import io.murmur.model.Slots;
import io.murmur.model.ring.Ring;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * One {@code deleteByPrefix} operation. Each round lists one page of matching keys from several slot ranges
 * concurrently, and then deletes them one batch at a time. No deletion is therefore in flight when a listing fails.
 */
public final class PrefixDeletion {

    private static final int MAX_BATCH_BYTES = 1 << 20;

    /** The unlisted rest of a slot range. {@code after} and {@code endSlot} are exclusive. */
    private record Range(int slot, @Nullable Key after, int endSlot) {}

    private final CacheRequests requests;
    private final byte[] prefix;
    private final DefaultRequestOptions options;
    private final CompletableFuture<Long> future = new CompletableFuture<>();
    private long deleted;

    /** Throws {@link IllegalArgumentException} if the prefix is empty. */
    public PrefixDeletion(CacheRequests requests, byte[] prefix, DefaultRequestOptions options) {
        checkArgument(prefix.length != 0, "the prefix is empty; use clear() to delete all entries");
        this.requests = requests;
        this.prefix = prefix;
        this.options = options;
    }

    /** Starts the deletion. The future's result is the number of deleted keys. */
    public CompletableFuture<Long> start() {
        requests.router().observed("deleteByPrefix", requests.cacheName(), future);
        Ring ring = requests.router().ring();
        int count = ring == null ? 1 : Math.min(ClientRequest.PREFIX_RANGES, ring.partitions());
        int slots = Slots.COUNT / count;
        startRound(IntStream.range(0, count)
                .mapToObj(index -> new Range(index * slots, null, (index + 1) * slots))
                .toList());
        return future;
    }

    private void startRound(List<Range> ranges) {
        List<CompletableFuture<ClientReply.Keys>> pages =
                ranges.stream().map(this::list).toList();
        CompletableFuture<Void> listed = CompletableFuture.allOf(pages.toArray(CompletableFuture<?>[]::new));
        Futures.forwardFailure(
                listed.thenRun(() -> {
                    List<Key> keys = new ArrayList<>();
                    List<Range> remaining = new ArrayList<>();
                    for (int i = 0; i < ranges.size(); i++) {
                        ClientReply.Keys page = pages.get(i).join();
                        int endSlot = ranges.get(i).endSlot();
                        keys.addAll(page.live());
                        if (page.nextSlot() != ClientReply.Keys.NO_SLOT && page.nextSlot() < endSlot) {
                            remaining.add(new Range(page.nextSlot(), page.after(), endSlot));
                        }
                    }
                    resume(keys, remaining);
                }),
                future);
    }

    private CompletableFuture<ClientReply.Keys> list(Range range) {
        String cache = requests.cacheName();
        PendingCall call = call(
                Key.of(cache, ""),
                READ,
                (id, epoch, deadline, origin) -> new ClientRequest.GetKeys(
                        id,
                        epoch,
                        deadline,
                        cache,
                        range.slot(),
                        range.after(),
                        ClientRequest.MAX_BATCH,
                        requests.readLevel(options),
                        0,
                        prefix,
                        false));
        return requests.send(call).thenApply(CacheCodec::keys);
    }

    private void resume(List<Key> keys, List<Range> remaining) {
        if (!keys.isEmpty()) {
            int count = 0;
            for (long bytes = 0;
                    count < Math.min(keys.size(), ClientRequest.MAX_BATCH) && bytes < MAX_BATCH_BYTES;
                    count++) {
                bytes += keys.get(count).bytes().length;
            }
            List<Key> rest = keys.subList(count, keys.size());
            Futures.forwardFailure(delete(keys.subList(0, count)).thenRun(() -> resume(rest, remaining)), future);
        } else if (!remaining.isEmpty()) {
            startRound(remaining);
        } else {
            future.complete(deleted);
        }
    }

    private CompletableFuture<Void> delete(List<Key> keys) {
        PendingCall call = call(keys.get(0), WRITE, BatchOperations.deleteRequest(requests, keys, options));
        requests.router().submit(call);
        return call.reply().thenAccept(reply -> {
            for (int i = 0; i < keys.size(); i++) {
                // Throws the key's failure, if any.
                CacheCodec.resultAt(i, reply, null, call);
            }
            deleted += keys.size();
        });
    }

    private PendingCall call(Key routingKey, CallOptions callOptions, PendingCall.RequestFactory request) {
        PendingCall call = requests.call(routingKey, request, callOptions.with(BATCH), options);
        if (deleted > 0) {
            call.markPartlyApplied();
        }
        return call;
    }
}
