package io.murmur.client.internal.topic;

import static io.murmur.protocol.ClientReply.Deliveries.NO_SESSION;

import io.murmur.protocol.ClientReply.Deliveries;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.pubsub.ChannelFilter;
import io.murmur.protocol.pubsub.Delivery;
import io.murmur.protocol.pubsub.PublisherSequences;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The client's side of the subscription protocol, without I/O. All subscriptions form one session on one node. At most
 * one change and one poll are in flight. If either fails, the subscriptions are sent again in a new session, whose node
 * reports a gap to those that were active before. Not thread-safe.
 */
final class SubscriberState {

    private static final int MAX_CHANGE_BYTES = 1 << 20;

    /** The content of a {@link ClientRequest.Subscribe}. */
    record Change(long session, List<Long> removed, List<ChannelFilter> added) {}

    /** The content of a {@link ClientRequest.GetMessages}. */
    record Poll(long session, long position) {}

    private final LongConsumer onActive;
    private final Consumer<Delivery> onDelivery;
    private final Map<Long, ChannelFilter> filters = new LinkedHashMap<>();
    private final Map<Long, ChannelFilter> unsent = new LinkedHashMap<>();
    private final Queue<Long> removed = new ArrayDeque<>();

    /** Each node drops duplicates too, but a retried message can reach the next session's node for the first time. */
    private final PublisherSequences sequences = new PublisherSequences();

    private long filterBytes;
    private long session = NO_SESSION;
    private long position;
    private boolean isChanging;
    private boolean isPolling;

    /**
     * Creates a state without subscriptions.
     *
     * @param onActive receives the id of each subscription once, before its first delivery
     */
    SubscriberState(LongConsumer onActive, Consumer<Delivery> onDelivery) {
        this.onActive = onActive;
        this.onDelivery = onDelivery;
    }

    /** Adds a subscription with a new id, unless a node would reject it as one too many. Returns whether it did. */
    boolean add(ChannelFilter filter) {
        if (filterBytes + filter.size() > ChannelFilter.MAX_TOTAL_BYTES) {
            return false;
        }
        filterBytes += filter.size();
        filters.put(filter.id(), filter);
        unsent.put(filter.id(), filter);
        return true;
    }

    void remove(long id) {
        ChannelFilter filter = filters.remove(id);
        if (filter != null) {
            filterBytes -= filter.size();
            if (unsent.remove(id) == null) {
                removed.add(id);
            }
        }
    }

    /** Returns the change to send now, or null. */
    @Nullable
    Change nextChange() {
        if (isChanging || (unsent.isEmpty() && removed.isEmpty())) {
            return null;
        }
        List<Long> ids = new ArrayList<>();
        while (!removed.isEmpty() && ids.size() < ClientRequest.MAX_BATCH) {
            ids.add(removed.remove());
        }
        // Additions wait for all removals, so that the node never has more subscriptions than the client.
        List<ChannelFilter> added = new ArrayList<>();
        Iterator<ChannelFilter> waiting = unsent.values().iterator();
        long bytes = 0;
        while (removed.isEmpty()
                && waiting.hasNext()
                && added.size() < ClientRequest.MAX_BATCH
                && bytes < MAX_CHANGE_BYTES) {
            ChannelFilter filter = waiting.next();
            waiting.remove();
            added.add(filter);
            bytes += filter.size();
        }
        isChanging = true;
        return new Change(session, ids, added);
    }

    /** Returns the poll to send now, or null. */
    @Nullable
    Poll nextPoll() {
        if (isPolling || session == NO_SESSION) {
            return null;
        }
        isPolling = true;
        return new Poll(session, position);
    }

    /** Returns whether a request belongs to the current session. The results of other requests are ignored. */
    boolean isCurrent(long requestSession) {
        return requestSession == session;
    }

    /**
     * Handles the result of a change.
     *
     * @param result null if the request has failed
     */
    void onResult(Change change, @Nullable Deliveries result) {
        if (!isCurrent(change.session())) {
            return;
        }
        if (result == null || result.session() == NO_SESSION) {
            restart();
            return;
        }
        isChanging = false;
        session = result.session();
        change.added().forEach(filter -> activate(filter.id()));
    }

    /**
     * Handles the result of a poll.
     *
     * @param result null if the request has failed
     */
    void onResult(Poll poll, @Nullable Deliveries result) {
        if (!isCurrent(poll.session())) {
            return;
        }
        if (result == null || result.session() == NO_SESSION) {
            restart();
            return;
        }
        isPolling = false;
        position = result.position();
        for (Delivery delivery : result.deliveries()) {
            // A delivery can overtake the reply to the change.
            delivery.subscriptions().forEach(this::activate);
            if (delivery.origin() == null || sequences.record(delivery.origin()).isNew()) {
                onDelivery.accept(delivery);
            }
        }
    }

    private void activate(long id) {
        ChannelFilter filter = filters.get(id);
        if (filter != null && !filter.isResumed()) {
            filters.put(id, filter.resumed());
            onActive.accept(id);
        }
    }

    /** Abandons the current session. Call it only in response to one of that session's requests. */
    void restart() {
        session = NO_SESSION;
        position = 0;
        isChanging = false;
        isPolling = false;
        removed.clear();
        unsent.putAll(filters);
    }
}
