package io.murmur.node.net;

import io.murmur.model.NodeId;
import io.murmur.peer.PeerReply;
import io.murmur.peer.RequestBatch;
import io.murmur.peer.SyncRequest;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Handshake;
import io.murmur.protocol.Message;
import io.murmur.spi.Liveness;
import io.murmur.spi.Network;
import io.murmur.transport.Connection;
import io.murmur.transport.ConnectionSettings;
import io.netty.channel.EventLoop;
import io.netty.util.concurrent.ScheduledFuture;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Implements {@link Network} and {@link Liveness} with one event loop's outbound connections to the other nodes. Both
 * requests and replies are sent on the outbound connection. While it is down, for example just after the peer has
 * restarted, messages other than requests use an inbound connection from that peer, so its requests still get replies.
 *
 * <p>Peers are identified by their handshake, not by their address. Seed ids therefore need no configuration, and a
 * node that reuses an address is not mistaken for its predecessor.
 *
 * <p>A peer is alive if its connection is open and responsive, and the failure detector has not declared it dead. A
 * process crash is detected immediately, because its connections close. If a connection falls silent, a second one is
 * opened and replaces it once ready. After a network partition this is faster than waiting for TCP retransmission.
 *
 * <p>Use it only on its event loop, except for {@link Liveness} and {@link #isConnected}, which are thread-safe.
 */
public final class PeerLinks implements Network, Liveness {

    private static final Logger LOG = LoggerFactory.getLogger(PeerLinks.class);

    /** Maximum bytes queued for one connection and sender, excluding large values. */
    private static final long MAX_WAITING_BYTES = 4L << 20;

    private static final int SILENCE_CHECK_MILLIS = 200;

    private final NodeId self;
    private final EventLoop loop;
    private final int senders;
    private final ConnectionSettings connectionSettings;
    private final PeerTraffic traffic;
    private final Predicate<NodeId> isConvicted;
    private final Listener listener;
    private final InboundConnections inbound;
    private final Map<String, Link> byAddress = new LinkedHashMap<>();
    private final Map<NodeId, Link> links = new ConcurrentHashMap<>();
    private @Nullable ScheduledFuture<?> silenceCheck;

    /** Receives messages and connection events on the event loop. */
    public interface Listener {
        /** Called for a message that this node sent to itself, or that a peer sent on an outbound connection. */
        void received(NodeId from, Message message);

        /** Called when a peer has accepted this node's handshake. */
        void onConnected(NodeId node, String address);

        /** Called when a connection fails or is lost, or the peer rejects the handshake. */
        void onConnectionFailed(String address, Connection.FailureKind cause, String reason);
    }

    /** Sends messages on inbound peer connections, as a fallback. */
    public interface InboundConnections {
        /** Sends a message on a connection that the peer opened. Returns false if there is none. Thread-safe. */
        boolean sendToPeer(NodeId to, Message message);
    }

    /**
     * Creates the peer links of one event loop, without connecting yet.
     *
     * @param senders the number of shards that share the links
     * @param isConvicted tests whether the failure detector has declared a node dead; must be thread-safe
     */
    public PeerLinks(
            NodeId self,
            EventLoop loop,
            int senders,
            ConnectionSettings connectionSettings,
            PeerTraffic traffic,
            Predicate<NodeId> isConvicted,
            Listener listener,
            InboundConnections inbound) {
        this.self = self;
        this.loop = loop;
        this.senders = senders;
        this.connectionSettings = connectionSettings;
        this.traffic = traffic;
        this.isConvicted = isConvicted;
        this.listener = listener;
        this.inbound = inbound;
    }

    /** Opens any missing connections to these addresses, and closes all other connections. */
    public void connectTo(Collection<String> addresses) {
        for (Link link : new ArrayList<>(byAddress.values())) {
            if (!addresses.contains(link.address)) {
                byAddress.remove(link.address);
                link.close();
            }
        }
        for (String address : addresses) {
            if (!byAddress.containsKey(address)) {
                Link link = new Link(address);
                byAddress.put(address, link);
                link.open();
            }
        }
        if (silenceCheck == null && !byAddress.isEmpty()) {
            silenceCheck = loop.scheduleWithFixedDelay(
                    () -> byAddress.values().forEach(Link::checkSilence),
                    SILENCE_CHECK_MILLIS,
                    SILENCE_CHECK_MILLIS,
                    TimeUnit.MILLISECONDS);
        }
    }

    /** Resends the handshake to all peers, for example after this node has learned its cluster id. */
    public void resendHandshakes() {
        for (Link link : byAddress.values()) {
            link.send(connectionSettings.hello().get());
        }
    }

    /** Writes the queued messages, and closes all connections permanently. */
    public void close() {
        List.copyOf(links.values()).forEach(link -> link.current.connection.flush());
        connectTo(List.of());
        if (silenceCheck != null) {
            silenceCheck.cancel(false);
        }
    }

    @Override
    public void send(NodeId to, Message message) {
        if (to.equals(self)) {
            loop.execute(() -> listener.received(self, message));
            return;
        }
        Link link = links.get(to);
        if (link != null && message instanceof RequestBatch batch && link.current.connection.wouldDelay(batch)) {
            // Split the batch, so that only the requests that share a key with a queued large message are delayed.
            batch.requests().forEach(request -> send(to, request));
            return;
        }
        boolean sent = (link != null && link.isReady())
                ? link.send(message)
                : (canUseInboundConnection(message) && inbound.sendToPeer(to, message));
        if (!sent) {
            traffic.countDropped();
            if (link != null
                    && link.isReady()
                    && message instanceof Message.Request request
                    && !(request instanceof SyncRequest)) {
                // Fail the request now instead of letting it time out.
                Failure full = new Failure.Overloaded("the send queue is full for node " + link.name);
                for (Message.Request part :
                        request instanceof RequestBatch batch ? batch.requests() : List.of(request)) {
                    loop.execute(() -> listener.received(to, new PeerReply.Refused(part.id(), part.epoch(), full)));
                }
            }
        }
    }

    /** Returns the state of each connection. */
    public List<ConnectionSnapshot> snapshot() {
        return byAddress.values().stream().map(Link::snapshot).toList();
    }

    private static boolean canUseInboundConnection(Message message) {
        return !(message instanceof Message.Request);
    }

    @Override
    public boolean isAlive(NodeId node) {
        return node.equals(self) || (isReachable(node) && !isConvicted.test(node));
    }

    @Override
    public boolean isReachable(NodeId node) {
        Link link = links.get(node);
        return node.equals(self) || (link != null && link.isReady() && !link.isSilent);
    }

    /**
     * Returns whether there is a connection to a node, even one that is shutting down. Always true for the local node.
     */
    boolean isConnected(NodeId node) {
        Link link = links.get(node);
        return node.equals(self) || (link != null && link.isReady());
    }

    private final class Link {

        private final String address;
        private volatile LinkConnection current;
        /** The replacement connection that is being opened while the current one is silent. */
        private @Nullable LinkConnection replacement;

        private volatile boolean isSilent;
        private @Nullable NodeId peer;
        private LongAdder sentBytes = new LongAdder();
        private String name = "";
        private long sinceNanos;
        private String lastLogged = "";

        Link(String address) {
            this.address = address;
            this.current = new LinkConnection(this);
        }

        void open() {
            current.connection.connect();
        }

        void close() {
            unregister();
            current.connection.close();
            closeReplacement();
        }

        private void closeReplacement() {
            if (replacement != null) {
                replacement.connection.close();
                replacement = null;
            }
        }

        private void unregister() {
            NodeId node = peer;
            if (node != null && links.remove(node, this)) {
                for (Link other : byAddress.values()) {
                    if (node.equals(other.peer) && other.isReady()) {
                        links.put(node, other);
                    }
                }
            }
        }

        /**
         * Routes a node's messages over this link, unless it is already connected at another address. In that case this
         * peer may be running on a copy of the node's data directory.
         */
        private void register(NodeId node) {
            Link existing = links.get(node);
            if (existing == null || !existing.isReady()) {
                links.put(node, this);
            }
        }

        void checkSilence() {
            isSilent = current.connection.isUnresponsive();
            if (!isSilent) {
                closeReplacement();
            } else if (replacement == null) {
                LOG.debug("{} is not responding; opening a replacement connection", address);
                replacement = new LinkConnection(this);
                replacement.connection.connect();
            }
        }

        ConnectionSnapshot snapshot() {
            return new ConnectionSnapshot(
                    ConnectionSnapshot.Kind.TO_NODE,
                    name,
                    address,
                    isReady() ? (System.nanoTime() - sinceNanos) / 1_000_000 : 0,
                    0,
                    current.connection.waitingBytes(),
                    isReady());
        }

        boolean isReady() {
            return current.connection.isReady();
        }

        boolean send(Message message) {
            boolean isSent = current.connection.send(message);
            sentBytes.add(isSent ? current.connection.lastMessageBytes() : 0);
            return isSent;
        }

        void ready(LinkConnection source, Handshake.Welcome welcome) {
            if (source.equals(replacement)) {
                // Data already written to the old socket is still delivered if possible.
                current.connection.close();
                current = source;
                replacement = null;
            }
            isSilent = false;
            NodeId node = welcome.node();
            if (peer != null && !peer.equals(node)) {
                LOG.info("{} is now '{}' ({})", address, welcome.name(), node.abbreviated());
                unregister();
            }
            lastLogged = "";
            String plaintextReason = current.connection.plaintextReason();
            if (plaintextReason == null) {
                LOG.debug("connected to {} at {}", welcome.name(), address);
            } else {
                LOG.info("connected to {} at {} without TLS: {}", welcome.name(), address, plaintextReason);
            }
            peer = node;
            sentBytes = traffic.bytesSentTo(node);
            name = welcome.name();
            sinceNanos = System.nanoTime();
            register(node);
            listener.onConnected(node, address);
        }

        void lost(LinkConnection source, String reason, boolean wasReady) {
            if (!source.equals(current)) {
                return;
            }
            unregister();
            logOnce((wasReady ? "lost connection to " : "cannot reach ") + address + ": " + reason);
            listener.onConnectionFailed(address, current.connection.failureKind(), reason);
        }

        void logOnce(String text) {
            if (!text.equals(lastLogged)) {
                lastLogged = text;
                LOG.info("{}", text);
            }
        }

        void received(Message message) {
            NodeId from = peer;
            boolean isClientMessage = message instanceof ClientRequest || message instanceof ClientReply;
            if (from == null || isClientMessage || !canUseInboundConnection(message)) {
                LOG.debug("ignoring an unexpected message from {} on an outbound connection: {}", address, message);
            } else {
                listener.received(from, message);
            }
        }
    }

    /** One connection of a link. */
    private final class LinkConnection implements Connection.Listener {

        private final Link link;
        private final Connection connection;

        LinkConnection(Link link) {
            this.link = link;
            this.connection = new Connection(link.address, connectionSettings, loop, MAX_WAITING_BYTES, senders, this);
        }

        @Override
        public void onReady(Handshake.Welcome welcome) {
            link.ready(this, welcome);
        }

        @Override
        public void onReplacementFailed(String reason) {
            link.logOnce("keeping the connection to " + link.address + ", because a new one failed: " + reason);
        }

        @Override
        public void onDisconnected(String reason, boolean wasReady) {
            link.lost(this, reason, wasReady);
        }

        /**
         * Ignores the shutdown notice, which is meant for clients. Nodes learn of a shutdown through gossip, and
         * replies may still be in flight.
         */
        @Override
        public void onGoAway() {
            LOG.debug("ignoring a shutdown notice from {} on a peer connection", link.address);
        }

        @Override
        public void onMessage(Message message) {
            link.received(message);
        }
    }
}
