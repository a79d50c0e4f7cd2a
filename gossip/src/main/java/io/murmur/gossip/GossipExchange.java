package io.murmur.gossip;

import io.murmur.model.NodeId;
import io.murmur.peer.EndpointDigest;
import io.murmur.peer.EndpointState;
import io.murmur.peer.GossipMessage.Ack;
import io.murmur.peer.GossipMessage.Ack2;
import io.murmur.peer.GossipMessage.Syn;
import io.murmur.peer.wire.GossipCodec;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Builds and processes the SYN, ACK and ACK2 messages of a gossip exchange.
 *
 * <p>Messages have a size limit, so in a large cluster not all digests fit. The most recently updated go first, because
 * they are the most likely to be new to the peer. A quarter of the space is filled round-robin, so that every node's
 * state is eventually compared.
 */
final class GossipExchange {

    private static final int MIN_DIGEST_BYTES = 20;
    private static final int ROUND_ROBIN_DIVISOR = 4;
    private static final int REQUESTS_DIVISOR = 4;
    private static final int STATES_DIVISOR = 2;

    private final EndpointTable table;
    private final int messageBytes;
    private long exchanges;
    private int roundRobinIndex;

    GossipExchange(EndpointTable table, int messageBytes) {
        this.table = table;
        this.messageBytes = messageBytes;
    }

    Syn syn(long id) {
        long exchange = ++exchanges;
        List<EndpointDigest> digests = new ArrayList<>(capacity());
        int bytesLeft = messageBytes - add(table.localDigest(), digests);
        int roundRobinBytes = messageBytes / ROUND_ROBIN_DIVISOR;
        Endpoint next = table.newest();
        while (next != null && bytesLeft > roundRobinBytes) {
            bytesLeft -= add(next.digest(), digests);
            next.recordDigest(exchange, next.digest());
            next = next.older();
        }
        if (next != null) {
            addRoundRobin(digests, bytesLeft, exchange);
        }
        return new Syn(id, digests);
    }

    /** Estimates the maximum number of digests in a message. */
    private int capacity() {
        return Math.min(table.peers().size() + 1, messageBytes / MIN_DIGEST_BYTES);
    }

    private void addRoundRobin(List<EndpointDigest> digests, int availableBytes, long exchange) {
        List<Endpoint> all = table.peers();
        int bytesLeft = availableBytes;
        for (int i = 0; i < all.size(); i++) {
            roundRobinIndex = roundRobinIndex + 1 < all.size() ? roundRobinIndex + 1 : 0;
            Endpoint endpoint = all.get(roundRobinIndex);
            if (endpoint.mentionedIn(exchange) == null) {
                bytesLeft -= GossipCodec.digestBytes(endpoint.digest());
                if (bytesLeft < 0) {
                    roundRobinIndex--; // Start with this endpoint next time.
                    return;
                }
                endpoint.recordDigest(exchange, endpoint.digest());
                digests.add(endpoint.digest());
            }
        }
    }

    Ack replyTo(Syn syn, NodeId from) {
        long exchange = ++exchanges;
        List<EndpointDigest> digests = new ArrayList<>(capacity());
        List<NodeId> requests = new ArrayList<>();
        List<EndpointState> states = new ArrayList<>();
        int bytesLeft = messageBytes - add(table.localDigest(), digests);
        int maxRequests = messageBytes / REQUESTS_DIVISOR / GossipCodec.requestBytes();
        for (EndpointDigest reported : syn.digests()) {
            boolean wanted = table.merge(reported, from);
            if (wanted && requests.size() < maxRequests) {
                requests.add(reported.node());
            }
            if (reported.node().equals(table.self())) {
                if (hasStaleAttributes(reported, table.localDigest())) {
                    states.add(table.localState());
                    bytesLeft -= GossipCodec.stateBytes(table.localState());
                }
                continue;
            }
            Endpoint endpoint = table.get(reported.node());
            if (endpoint != null) {
                endpoint.recordDigest(exchange, reported);
            }
        }
        bytesLeft -= requests.size() * GossipCodec.requestBytes();
        int stateBytesLeft = messageBytes / STATES_DIVISOR;
        int roundRobinBytes = messageBytes / ROUND_ROBIN_DIVISOR;
        Endpoint next = table.newest();
        for (; next != null && bytesLeft > roundRobinBytes; next = next.older()) {
            EndpointDigest reported = next.mentionedIn(exchange);
            if (reported != null && hasStaleAttributes(reported, next.digest())) {
                EndpointState state = next.state();
                int bytes = GossipCodec.stateBytes(state);
                if (bytes <= stateBytesLeft) {
                    states.add(state);
                    stateBytesLeft -= bytes;
                    bytesLeft -= bytes;
                }
            } else if (reported == null || reported.heartbeat() < next.digest().heartbeat()) {
                bytesLeft -= add(next.digest(), digests);
                next.recordDigest(exchange, next.digest());
            }
        }
        if (next != null) {
            addRoundRobin(digests, bytesLeft, exchange);
        }
        return new Ack(syn.id(), digests, requests, states);
    }

    /** Processes an ACK, and returns the reply, or null if none is needed. */
    @Nullable
    Ack2 replyTo(Ack ack, NodeId from) {
        List<NodeId> requests = new ArrayList<>();
        int maxRequests = messageBytes / REQUESTS_DIVISOR / GossipCodec.requestBytes();
        // Merge the states first, so that they are not requested again.
        for (EndpointState reported : ack.states()) {
            table.merge(reported, from);
        }
        for (EndpointDigest reported : ack.digests()) {
            if (table.merge(reported, from) && requests.size() < maxRequests) {
                requests.add(reported.node());
            }
        }
        List<EndpointState> states = states(ack.requests());
        return requests.isEmpty() && states.isEmpty() ? null : new Ack2(ack.id(), requests, states);
    }

    /** Processes an ACK2, and returns the requested states, or null if there are none. */
    @Nullable
    Ack2 replyTo(Ack2 ack2, NodeId from) {
        for (EndpointState reported : ack2.states()) {
            table.merge(reported, from);
        }
        List<EndpointState> states = states(ack2.requests());
        return states.isEmpty() ? null : new Ack2(ack2.id(), List.of(), states);
    }

    private List<EndpointState> states(List<NodeId> requested) {
        List<EndpointState> states = new ArrayList<>();
        int bytesLeft = messageBytes;
        for (NodeId node : requested) {
            Endpoint endpoint = table.get(node);
            EndpointState state =
                    node.equals(table.self()) ? table.localState() : endpoint == null ? null : endpoint.state();
            if (state != null) {
                bytesLeft -= GossipCodec.stateBytes(state);
                if (bytesLeft < 0) {
                    break;
                }
                states.add(state);
            }
        }
        return states;
    }

    /**
     * Returns whether the reported digest has an older generation or attribute version, so that its sender needs the
     * full state.
     */
    private static boolean hasStaleAttributes(EndpointDigest reported, EndpointDigest known) {
        return reported.generation() < known.generation()
                || (reported.generation() == known.generation() && reported.version() < known.version());
    }

    private static int add(EndpointDigest digest, List<EndpointDigest> digests) {
        digests.add(digest);
        return GossipCodec.digestBytes(digest);
    }
}
