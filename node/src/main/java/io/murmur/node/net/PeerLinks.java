package io.murmur.node.net;

import io.murmur.cluster.Liveness;
import io.murmur.cluster.Network;
import io.murmur.cluster.message.PeerReply;
import io.murmur.cluster.message.StoreWrites;
import io.murmur.cluster.message.SyncRequest;
import io.murmur.model.NodeId;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Handshake;
import io.murmur.protocol.Message;
import io.murmur.transport.Connection;
import io.murmur.transport.Opening;
import io.netty.channel.EventLoop;
import io.netty.util.concurrent.ScheduledFuture;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One loop's connections to the other nodes, and the {@link Network} and {@link Liveness} made of them. What this loop says to a peer,
 * requests and replies alike, leaves on its own connection to that peer; what the peer says comes in on a connection that the peer opened.
 * While the own connection is missing, as when the peer has just returned and has not been found yet, all but requests leave on one that
 * the peer opened: whoever can ask is answered.
 *
 * <p>Who is at an address is what it says in its welcome: a seed's id need not be known, and a node that has taken another's address is not
 * taken for it.
 *
 * <p>A peer counts as alive while the connection to it stands and is not silent, and the failure detector does not object; a process that dies
 * takes its connections with it at once. While a connection is silent a second one is tried, and takes the first one's place once it is there:
 * after a cut it is there sooner than TCP sends again what was lost.
 */
public final class PeerLinks implements Network, Liveness {

    private static final Logger LOG = LoggerFactory.getLogger(PeerLinks.class);

    /** Bytes that may wait for one link's socket, but for long values. */
    private static final long MAX_WAITING_BYTES = 4L << 20;

    private static final int LOOK_AT_SILENCE_MILLIS = 200;

    private final NodeId self;
    private final EventLoop loop;
    private final Opening opening;
    private final LongAdder dropped;
    private final Predicate<NodeId> isConvicted;
    private final Listener listener;
    private final WayBack wayBack;
    private final Map<String, Link> byAddress = new LinkedHashMap<>();
    private final Map<NodeId, Link> links = new HashMap<>();
    private @Nullable ScheduledFuture<?> looking;

    /** What a loop is told; on the loop. */
    public interface Listener {
        /** From the own node, or from a peer on a connection of this loop. */
        void received(NodeId from, Message message);

        /** This node has let us in. */
        void met(NodeId node, String address);

        /** Whoever is at this address is not reached, or does not let us in. */
        void missed(String address, Connection.Obstacle why, String reason);
    }

    /** The connections that peers opened. */
    public interface WayBack {
        /** Hands a message to one of this peer's connections; false when there is none. From any thread. */
        boolean answer(NodeId to, Message message);
    }

    /**
     * @param isConvicted by the failure detector; asked on the loop
     */
    public PeerLinks(
            NodeId self,
            EventLoop loop,
            Opening opening,
            LongAdder dropped,
            Predicate<NodeId> isConvicted,
            Listener listener,
            WayBack wayBack) {
        this.self = self;
        this.loop = loop;
        this.opening = opening;
        this.dropped = dropped;
        this.isConvicted = isConvicted;
        this.listener = listener;
        this.wayBack = wayBack;
    }

    /** Opens links to these addresses, those that are not open yet, and closes all others. On the loop. */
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
        if (looking == null && !byAddress.isEmpty()) {
            looking = loop.scheduleWithFixedDelay(
                    () -> byAddress.values().forEach(Link::lookAtSilence),
                    LOOK_AT_SILENCE_MILLIS,
                    LOOK_AT_SILENCE_MILLIS,
                    TimeUnit.MILLISECONDS);
        }
    }

    /** Greets everybody again: this node has something new to say of itself. On the loop. */
    public void greetAgain() {
        for (Link link : byAddress.values()) {
            link.send(opening.hello().get());
        }
    }

    /** Closes all links for good. On the loop. */
    public void close() {
        connectTo(List.of());
        if (looking != null) {
            looking.cancel(false);
        }
    }

    @Override
    public void send(NodeId to, Message message) {
        if (to.equals(self)) {
            loop.execute(() -> listener.received(self, message));
            return;
        }
        Link link = links.get(to);
        if (link != null && message instanceof StoreWrites batch && link.line.connection.holdsBack(batch)) {
            // Only those are to wait whose key a long message has.
            batch.writes().forEach(write -> send(to, write));
            return;
        }
        boolean sent = (link != null && link.isReady())
                ? link.send(message)
                : (mayGoBack(message) && wayBack.answer(to, message));
        if (!sent) {
            dropped.increment();
            if (link != null
                    && link.isReady()
                    && message instanceof Message.Request request
                    && !(request instanceof SyncRequest)) {
                // Whoever asked need not wait until its time is over.
                Failure full = new Failure.Overloaded("too much waits to be sent to " + link.name);
                loop.execute(() -> listener.received(to, new PeerReply.Refused(request.id(), request.epoch(), full)));
            }
        }
    }

    /** How each link stands. On the loop. */
    public List<OpenConnection> seen() {
        return byAddress.values().stream().map(Link::seen).toList();
    }

    private static boolean mayGoBack(Message message) {
        return !(message instanceof Message.Request);
    }

    @Override
    public boolean isAlive(NodeId node) {
        Link link = links.get(node);
        return node.equals(self) || (link != null && link.isReady() && !link.isSilent && !isConvicted.test(node));
    }

    /** Returns whether a connection to this node stands, though it may have said that it stops; the own node is always there. On the loop. */
    boolean isConnected(NodeId node) {
        Link link = links.get(node);
        return node.equals(self) || (link != null && link.isReady());
    }

    private final class Link {

        private final String address;
        private Line line;
        /** Tried while the other one is silent. */
        private @Nullable Line second;

        private boolean isSilent;
        private @Nullable NodeId peer;
        private String name = "";
        private long sinceNanos;
        private String lastLogged = "";

        Link(String address) {
            this.address = address;
            this.line = new Line(this);
        }

        void open() {
            line.connection.connect();
        }

        void close() {
            forget();
            line.connection.close();
            closeSecond();
        }

        private void closeSecond() {
            if (second != null) {
                second.connection.close();
                second = null;
            }
        }

        private void forget() {
            NodeId node = peer;
            if (node != null && links.remove(node, this)) {
                for (Link other : byAddress.values()) {
                    if (node.equals(other.peer) && other.isReady()) {
                        links.put(node, other);
                    }
                }
            }
        }

        /** Whoever is reached at another address already goes on being reached there: this may be a copy of it. */
        private void remember(NodeId node) {
            Link former = links.get(node);
            if (former == null || !former.isReady()) {
                links.put(node, this);
            }
        }

        void lookAtSilence() {
            isSilent = line.connection.isSilent();
            if (!isSilent) {
                closeSecond();
            } else if (second == null) {
                LOG.debug("{} is silent: tries another connection", address);
                second = new Line(this);
                second.connection.connect();
            }
        }

        OpenConnection seen() {
            return new OpenConnection(
                    OpenConnection.Kind.TO_NODE,
                    name,
                    address,
                    isReady() ? (System.nanoTime() - sinceNanos) / 1_000_000 : 0,
                    0,
                    line.connection.waitingBytes(),
                    isReady());
        }

        boolean isReady() {
            return line.connection.isReady();
        }

        boolean send(Message message) {
            return line.connection.send(message);
        }

        void ready(Line on, Handshake.Welcome welcome) {
            if (on.equals(second)) {
                // What the first one's socket has taken is still delivered, if it can be.
                line.connection.close();
                line = on;
                second = null;
            }
            isSilent = false;
            NodeId node = welcome.node();
            if (peer != null && !peer.equals(node)) {
                LOG.info("{} is now '{}' ({})", address, welcome.name(), node.abbreviated());
                forget();
            }
            lastLogged = "";
            LOG.debug("connected to {} at {}", welcome.name(), address);
            peer = node;
            name = welcome.name();
            sinceNanos = System.nanoTime();
            remember(node);
            listener.met(node, address);
        }

        void lost(Line on, String reason, boolean wasReady) {
            if (!on.equals(line)) {
                return;
            }
            forget();
            String text = (wasReady ? "lost " : "cannot reach ") + address + ": " + reason;
            if (!text.equals(lastLogged)) {
                lastLogged = text;
                LOG.info("{}", text);
            }
            listener.missed(address, line.connection.obstacle(), reason);
        }

        void received(Message message) {
            NodeId from = peer;
            boolean isClients = message instanceof ClientRequest || message instanceof ClientReply;
            if (from == null || isClients || !mayGoBack(message)) {
                LOG.debug("{} sent on a link that is for replies: {}", address, message);
            } else {
                listener.received(from, message);
            }
        }
    }

    /** One connection of a link. */
    private final class Line implements Connection.Listener {

        private final Link link;
        private final Connection connection;

        Line(Link link) {
            this.link = link;
            this.connection = new Connection(link.address, opening, loop, MAX_WAITING_BYTES, this);
        }

        @Override
        public void ready(Handshake.Welcome welcome) {
            link.ready(this, welcome);
        }

        @Override
        public void lost(String reason, boolean wasReady) {
            link.lost(this, reason, wasReady);
        }

        /** For clients; a peer is told by rumour, and may well be in the middle of an answer. */
        @Override
        public void farewell() {
            LOG.debug("{} says farewell to a node", link.address);
        }

        @Override
        public void received(Message message) {
            link.received(message);
        }
    }
}
