package io.murmur.peer;

import io.murmur.model.NodeId;
import io.murmur.protocol.schema.Wire;
import io.murmur.protocol.schema.Wire.Size;
import java.util.List;

/**
 * A message that spreads node states (Cassandra's SYN, ACK and ACK2) or probes a node's liveness (SWIM, section 4.1). A
 * reply carries the id of its request.
 *
 * <p>The sender's digest is first in every list of digests. A receiver adopts a higher heartbeat directly from the
 * digest, so attributes are only sent when they have changed.
 */
public sealed interface GossipMessage extends PeerMessage {

    /** Maximum number of entries in any list of a message. */
    int MAX_ENTRIES = 10_000;

    /** Starts a gossip round with as many of the sender's digests as fit. */
    @Wire(60)
    record Syn(long id, @Size(MAX_ENTRIES) List<EndpointDigest> digests) implements GossipMessage {}

    /**
     * The reply to a {@link Syn}.
     *
     * @param digests digests that are, or may be, newer than the receiver's
     * @param requests the nodes whose states the sender needs
     * @param states the states that changed since the digests in the {@link Syn}
     */
    @Wire(61)
    record Ack(
            long id,
            @Size(MAX_ENTRIES) List<EndpointDigest> digests,
            @Size(MAX_ENTRIES) List<NodeId> requests,
            @Size(MAX_ENTRIES) List<EndpointState> states)
            implements GossipMessage {}

    /**
     * The reply to an {@link Ack}, or to an Ack2 that contains requests. A reply to an Ack2 contains no requests, which
     * ends the exchange.
     *
     * @param requests the nodes whose states the sender needs
     * @param states the requested states
     */
    @Wire(62)
    record Ack2(
            long id,
            @Size(MAX_ENTRIES) List<NodeId> requests,
            @Size(MAX_ENTRIES) List<EndpointState> states) implements GossipMessage {}

    /** Probes whether the receiver is alive. */
    @Wire(63)
    record Ping(long id) implements GossipMessage {}

    /** Asks the receiver to ping an unresponsive node on the sender's behalf. */
    @Wire(64)
    record PingRequest(long id, NodeId target) implements GossipMessage {}

    /** The reply to a {@link Ping} or {@link PingRequest}. Carries the probed node's digest with a new heartbeat. */
    @Wire(65)
    record Pong(long id, EndpointDigest digest) implements GossipMessage {}
}
