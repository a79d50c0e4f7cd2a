package io.murmur.client;

import io.murmur.model.Key;
import io.murmur.protocol.ChangePosition;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.feed.FollowerEntry;
import java.util.Arrays;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** Calls that followers of a cache make. They wait for their answer, and throw a {@link MurmurException}. Safe from any thread. */
final class FeedCalls {

    static final CallOptions QUORUM = CallOptions.at(ConsistencyLevel.QUORUM);
    private static final CallOptions LASTING = CallOptions.DEFAULT.withoutExpiry();

    private final Cache<Key, byte[]> cache;
    /** The node whose journal was read last. It is asked again: at any other one a follower has to look through the cache. */
    private volatile @Nullable Link journal;

    FeedCalls(Cache<?, ?> cache) {
        this.cache = cache.stored();
    }

    /** Returns what a follower is told at a position, for some shares of the keys. */
    ChangePosition.Step follow(ChangePosition position, Set<Integer> shares) {
        int bits = shares.stream().mapToInt(share -> 1 << share).sum();
        return position.take(ask(
                !position.isLookingThrough(),
                (id, epoch, deadline, origin) ->
                        position.request(id, epoch, deadline, cache.name(), ClientRequest.MAX_BATCH, bits)));
    }

    /** Throws a {@link MurmurException.BadRequest} when the cache may evict values that never expire. */
    void refuseEviction() {
        ask(
                true,
                (id, epoch, deadline, origin) ->
                        new ClientRequest.GetChanges(id, epoch, deadline, cache.name(), 0, 0, 1, 0, true));
    }

    /** All followers of a cache begin at the same node, which keeps one journal for them. */
    private ClientReply.Result ask(boolean isOfJournal, PendingCall.Shape request) {
        cache.mayBlock();
        PendingCall call = cache.call(Key.of(cache.name(), cache.name()), request, false, true, CallOptions.DEFAULT);
        call.prefer(isOfJournal ? journal : null);
        return await(cache.submit("changes", () -> call, (result, trace) -> {
            if (isOfJournal) {
                journal = call.triedLast();
            }
            return result;
        }));
    }

    <T> T read(FollowerEntry<T> entry) {
        return entry.decode(valueOf(entry));
    }

    private byte @Nullable [] valueOf(FollowerEntry<?> entry) {
        return cache.blocking().get(entry.key(), QUORUM).orElse(null);
    }

    /** Changes an entry atomically, and returns what it says then. The function may be applied several times. */
    <T> T update(FollowerEntry<T> entry, UnaryOperator<T> change) {
        byte[] found = valueOf(entry);
        while (true) {
            T next = change.apply(entry.decode(found));
            byte[] value = entry.encode(next);
            if (Arrays.equals(found, value)) {
                return next;
            }
            Change<byte[]> tried = await(
                    found == null
                            ? cache.putIfAbsent(entry.key(), value, LASTING)
                            : cache.compareAndSet(entry.key(), found, value, LASTING));
            if (tried.applied()) {
                return next;
            }
            found = tried.found().orElse(null);
        }
    }

    static <T> T await(CompletableFuture<T> answer) {
        try {
            return answer.join();
        } catch (CompletionException e) {
            throw e.getCause() instanceof MurmurException named ? named : e;
        }
    }
}
