package io.murmur.membership;

import io.murmur.model.NodeId;
import io.murmur.peer.RingMessage;
import io.murmur.spi.Network;
import io.murmur.spi.Timers;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.LongSupplier;

/**
 * Fetches a newer ring from nodes that advertise one. Many messages advertise the same ring, so only a few fetches run
 * concurrently, at most one per node. A fetch is dropped after a few timeouts; the next message with that epoch starts
 * another.
 */
final class RingFetcher {

    private static final int MAX_CONCURRENT = 3;

    private static final int MAX_ATTEMPTS = 3;

    private final Network network;
    private final Timers timers;
    private final Duration timeout;
    private final LongSupplier localEpoch;
    private final Map<NodeId, Fetch> outstanding = new LinkedHashMap<>();
    private long lastMessageId;

    private static final class Fetch {
        final long epoch;
        int attemptsLeft = MAX_ATTEMPTS;
        Timers.Timer timer = () -> {};

        Fetch(long epoch) {
            this.epoch = epoch;
        }
    }

    RingFetcher(Network network, Timers timers, Duration timeout, LongSupplier localEpoch) {
        this.network = network;
        this.timers = timers;
        this.timeout = timeout;
        this.localEpoch = localEpoch;
    }

    void onEpochSeen(NodeId node, long epoch) {
        if (epoch > localEpoch.getAsLong() && !outstanding.containsKey(node) && outstanding.size() < MAX_CONCURRENT) {
            Fetch fetch = new Fetch(epoch);
            outstanding.put(node, fetch);
            send(node, fetch);
        }
    }

    private void send(NodeId node, Fetch fetch) {
        if (fetch.attemptsLeft-- == 0) {
            outstanding.remove(node);
            return;
        }
        fetch.timer = timers.after(timeout, () -> send(node, fetch));
        network.send(node, new RingMessage.FetchRing(++lastMessageId, localEpoch.getAsLong()));
    }

    void onReply(NodeId node) {
        Fetch fetch = outstanding.remove(node);
        if (fetch != null) {
            fetch.timer.cancel();
        }
    }

    /** Cancels the fetches for epochs that this node has now reached. */
    void onRingAdopted() {
        outstanding.values().removeIf(fetch -> {
            boolean isKnown = fetch.epoch <= localEpoch.getAsLong();
            if (isKnown) {
                fetch.timer.cancel();
            }
            return isKnown;
        });
    }
}
