package io.murmur.quorum.replica;

import io.murmur.model.Counters;
import io.murmur.model.NodeId;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerRequest;
import io.murmur.peer.WireBytes;
import io.murmur.quorum.common.QuorumCounter;
import io.murmur.spi.Timers;
import io.murmur.spi.Timers.Timer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Holds requests until this node has the newer ring that they were routed by, or until a {@link BackupPause} or one
 * of the {@link ClearBarriers} ends. Drops a request at its deadline. Bounded by count and by bytes, which the last
 * request may exceed.
 */
final class ParkedRequests {

    static final int MAX_REQUESTS = 4096;

    /** A parked request, with its sender and reply callback. */
    record Waiting(NodeId from, PeerRequest request, Consumer<PeerReply> reply) {}

    private record ParkedRequest(Waiting waiting, Timer deadline) {}

    private final Timers timers;
    private final long maxBytes;
    private final Counters<QuorumCounter> counters;
    private final Map<Long, ParkedRequest> entries = new LinkedHashMap<>();
    private long lastTicket;
    private long bytes;

    ParkedRequests(Timers timers, Counters<QuorumCounter> counters, long maxBytes) {
        this.maxBytes = maxBytes;
        this.timers = timers;
        this.counters = counters;
    }

    /**
     * Parks a request.
     *
     * @param remainingNanos the time until its deadline
     * @return false if the capacity is exhausted
     */
    boolean park(Waiting waiting, long remainingNanos) {
        long size = WireBytes.of(waiting.request());
        if (entries.size() >= MAX_REQUESTS || bytes >= maxBytes) {
            return false;
        }
        counters.increment(QuorumCounter.PARKED_REQUESTS);
        long ticket = ++lastTicket;
        Timer deadline = timers.after(remainingNanos, () -> expire(ticket));
        entries.put(ticket, new ParkedRequest(waiting, deadline));
        bytes += size;
        return true;
    }

    private void expire(long ticket) {
        ParkedRequest expired = entries.remove(ticket);
        if (expired != null) {
            bytes -= WireBytes.of(expired.waiting().request());
            counters.increment(QuorumCounter.EXPIRED_REQUESTS);
        }
    }

    /** Removes and returns all parked requests, in arrival order. */
    List<Waiting> release() {
        List<Waiting> released = new ArrayList<>(entries.size());
        for (ParkedRequest entry : entries.values()) {
            entry.deadline().cancel();
            released.add(entry.waiting());
        }
        entries.clear();
        bytes = 0;
        return released;
    }
}
