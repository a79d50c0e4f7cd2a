package io.murmur.client;

import io.murmur.model.Key;
import io.murmur.protocol.ChangePosition;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.feed.ConsumerStateEntry;
import java.util.Arrays;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Sends the requests of change-feed consumers. Methods block, and throw a {@link MurmurException} on failure.
 * Thread-safe.
 */
final class FeedCalls {

    static final CallOptions QUORUM = CallOptions.at(ConsistencyLevel.QUORUM);
    private static final CallOptions NO_EXPIRY = CallOptions.DEFAULT.withoutExpiry();

    private final Cache<Key, byte[]> cache;
    /**
     * The node whose change journal was read last. It is preferred, because switching nodes forces a scan of the cache.
     */
    private volatile @Nullable Link journalLink;

    FeedCalls(Cache<?, ?> cache) {
        this.cache = cache.stored();
    }

    /** Fetches the changes after a position, for the given shares of the key space. */
    ChangePosition.Step fetchChanges(ChangePosition position, Set<Integer> shares) {
        int bits = shares.stream().mapToInt(share -> 1 << share).sum();
        return position.advance(send(
                !position.isScanning(),
                (id, epoch, deadline, origin) ->
                        position.request(id, epoch, deadline, cache.name(), ClientRequest.MAX_BATCH, bits)));
    }

    /** Throws a {@link MurmurException.BadRequest} if the cache may evict values that have no TTL. */
    void checkNoEviction() {
        send(
                true,
                (id, epoch, deadline, origin) ->
                        new ClientRequest.GetChanges(id, epoch, deadline, cache.name(), 0, 0, 1, 0, true));
    }

    /**
     * Sends a request, routed by the cache's name so that all its consumers start at the same node and share one
     * journal.
     */
    private ClientReply.Result send(boolean readsJournal, PendingCall.RequestFactory request) {
        cache.checkBlockingAllowed();
        PendingCall call = cache.call(Key.of(cache.name(), cache.name()), request, false, true, CallOptions.DEFAULT);
        call.prefer(readsJournal ? journalLink : null);
        return await(cache.submit("changes", () -> call, (result, trace) -> {
            if (readsJournal) {
                journalLink = call.lastLink();
            }
            return result;
        }));
    }

    <T> T read(ConsumerStateEntry<T> entry) {
        return entry.decode(valueOf(entry));
    }

    private byte @Nullable [] valueOf(ConsumerStateEntry<?> entry) {
        return cache.blocking().get(entry.key(), QUORUM).orElse(null);
    }

    /** Updates an entry by compare-and-set and returns the new value. The function may be applied several times. */
    <T> T update(ConsumerStateEntry<T> entry, UnaryOperator<T> change) {
        byte[] found = valueOf(entry);
        while (true) {
            T next = change.apply(entry.decode(found));
            byte[] value = entry.encode(next);
            if (Arrays.equals(found, value)) {
                return next;
            }
            Change<byte[]> attempt = await(
                    found == null
                            ? cache.putIfAbsent(entry.key(), value, NO_EXPIRY)
                            : cache.compareAndSet(entry.key(), found, value, NO_EXPIRY));
            if (attempt.applied()) {
                return next;
            }
            found = attempt.found().orElse(null);
        }
    }

    static <T> T await(CompletableFuture<T> future) {
        try {
            return future.join();
        } catch (CompletionException e) {
            throw e.getCause() instanceof MurmurException failure ? failure : e;
        }
    }
}
