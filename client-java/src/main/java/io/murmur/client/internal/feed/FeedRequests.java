package io.murmur.client.internal.feed;

import static io.murmur.client.internal.connection.CallOptions.BATCH;
import static io.murmur.client.internal.connection.CallOptions.READ;

import io.murmur.client.Codec;
import io.murmur.client.ConditionalResult;
import io.murmur.client.ConsistencyLevel;
import io.murmur.client.InvalidRequestException;
import io.murmur.client.MurmurException;
import io.murmur.client.RequestOptions;
import io.murmur.client.internal.cache.CacheCodec;
import io.murmur.client.internal.cache.InternalCache;
import io.murmur.client.internal.connection.Futures;
import io.murmur.client.internal.connection.Link;
import io.murmur.client.internal.connection.PendingCall;
import io.murmur.client.internal.options.DefaultRequestOptions;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.protocol.ChangePosition;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.feed.ConsumerStateEntry;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Sends the requests of change-feed consumers. Methods block, and throw a {@link MurmurException} on failure.
 * Thread-safe.
 */
public final class FeedRequests {

    public static final RequestOptions QUORUM = RequestOptions.defaults().consistency(ConsistencyLevel.QUORUM);
    public static final RequestOptions SERIAL = RequestOptions.defaults().consistency(ConsistencyLevel.SERIAL);
    private static final RequestOptions NO_EXPIRY = SERIAL.noExpiry();

    private final InternalCache<Key, byte[]> cache;
    /**
     * The node whose change journal was read last. It is preferred, because switching nodes forces a scan of the cache.
     */
    private volatile @Nullable Link journalLink;

    public FeedRequests(InternalCache<?, ?> cache) {
        this.cache = cache.stored(Codec.bytes());
    }

    /** Adds a consumer group to the cache's list of groups, unless it is present. */
    public void registerGroup(String group) {
        update(
                ConsumerStateEntry.groups(cache.name()),
                names -> Stream.concat(names.stream(), Stream.of(group))
                        .distinct()
                        .sorted()
                        .toList());
    }

    /** Fetches the changes after a position, for the given shares of the key space. */
    ChangePosition.PollResult fetchChanges(ChangePosition position, Set<Integer> shares) {
        int bits = shares.stream().mapToInt(share -> 1 << share).sum();
        return position.advance(send(
                !position.isScanning(),
                (id, epoch, deadline, origin) ->
                        position.request(id, epoch, deadline, cache.name(), ClientRequest.MAX_BATCH, bits)));
    }

    /** Fetches the next keys of a position that {@linkplain ChangePosition#isScanning is scanning}. */
    public ChangePosition.PollResult fetchScanPage(ChangePosition position) {
        return fetchChanges(position, Set.of());
    }

    /** Fetches the {@linkplain ClientRequest.GetChanges#isHistory history} after an entry of a journal. */
    public ClientReply.ChangedKeys fetchHistory(long journal, long number) {
        return (ClientReply.ChangedKeys) send(
                true,
                (id, epoch, deadline, origin) -> new ClientRequest.GetChanges(
                        id,
                        epoch,
                        deadline,
                        cache.name(),
                        journal,
                        number,
                        ClientRequest.MAX_BATCH,
                        ClientRequest.GetChanges.ALL_SHARES,
                        false,
                        true));
    }

    /** Reads entries or tag records at QUORUM, as they are stored. Returns as many as fit into a reply, at least one. */
    public Map<Key, ClientReply.Value> peek(List<Key> keys) {
        PendingCall call = cache.requests()
                .call(
                        keys.get(0),
                        (id, epoch, deadline, origin) ->
                                new ClientRequest.GetAll(id, epoch, deadline, keys, Consistency.QUORUM, false),
                        READ.with(BATCH),
                        DefaultRequestOptions.DEFAULTS);
        cache.requests().router().submit(call);
        ClientReply reply = Futures.await(call.reply());
        Map<Key, ClientReply.Value> values = new LinkedHashMap<>();
        MurmurException failure = null;
        for (int i = 0; i < keys.size(); i++) {
            try {
                values.put(keys.get(i), (ClientReply.Value) CacheCodec.resultAt(i, reply, null, call));
            } catch (MurmurException e) {
                failure = e;
            }
        }
        if (failure != null && values.isEmpty()) {
            throw failure;
        }
        return values;
    }

    /** Throws a {@link InvalidRequestException} if the cache may evict values that have no TTL. */
    public void checkNoEviction() {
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
        PendingCall call = cache.requests()
                .call(Key.of(cache.name(), cache.name()), request, READ.with(BATCH), DefaultRequestOptions.DEFAULTS);
        call.prefer(readsJournal ? journalLink : null);
        return Futures.await(cache.requests().submit("changes", () -> call, (result, trace) -> {
            if (readsJournal) {
                journalLink = call.lastLink();
            }
            return result;
        }));
    }

    public <T> T read(ConsumerStateEntry<T> entry) {
        return entry.decode(valueOf(entry));
    }

    private byte @Nullable [] valueOf(ConsumerStateEntry<?> entry) {
        return cache.synchronous().get(entry.key(), QUORUM).orElse(null);
    }

    /** Updates an entry by compare-and-set and returns the new value. The function may be applied several times. */
    public <T> T update(ConsumerStateEntry<T> entry, UnaryOperator<T> change) {
        byte[] found = valueOf(entry);
        while (true) {
            T next = change.apply(entry.decode(found));
            byte[] value = entry.encode(next);
            if (Arrays.equals(found, value)) {
                return next;
            }
            ConditionalResult<byte[]> attempt = Futures.await(
                    found == null
                            ? cache.putIfAbsent(entry.key(), value, NO_EXPIRY)
                            : cache.compareAndSet(entry.key(), found, value, NO_EXPIRY));
            if (attempt.applied()) {
                return next;
            }
            found = attempt.currentValue().orElse(null);
        }
    }
}
