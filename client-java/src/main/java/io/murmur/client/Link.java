package io.murmur.client;

import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Handshake;
import io.murmur.protocol.Message;
import io.murmur.transport.Connection;
import io.murmur.transport.Opening;
import io.netty.channel.EventLoop;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The connection to one node, and the calls that wait for its answers. On the client's loop alone. */
final class Link implements Connection.Listener {

    private static final Logger LOG = LoggerFactory.getLogger(Link.class);
    private static final long MAX_WAITING_BYTES = 16L << 20;

    /** A node hears of a deadline this share of the time earlier, and at most so much, so that its own answer to it is not late. */
    private static final int ANSWER_SHARE = 10;

    private static final long MAX_ANSWER_NANOS = TimeUnit.MILLISECONDS.toNanos(25);

    /** What a link tells the router. */
    interface Listener {
        void linkReady();

        /**
         * @param sent calls that the node may have seen
         * @param unsent calls that the node cannot have seen
         */
        void linkLost(Link link, List<PendingCall> sent, List<PendingCall> unsent, String reason);

        void replied(Link link, PendingCall call, ClientReply reply);

        /** The answer to a call that has been sent to another node since. */
        void repliedLate(Link link, PendingCall call, ClientReply reply);
    }

    private final Connection connection;
    private final Listener listener;
    private final Map<Long, PendingCall> inFlight = new HashMap<>();

    /** Calls that were late and have been sent to others as well: their answers are welcome all the same. */
    private final Map<Long, PendingCall> overdue = new HashMap<>();

    /** The latest call that has been answered. */
    private long answeredId;

    private long lastId;

    /** What the node has said of itself and its cluster, null before its first welcome. */
    private Handshake.@Nullable Welcome welcome;

    /** Whether this node is used only when no other is there: it has let a call wait too long, and has not shown since that it answers. */
    private boolean suspect;

    /** A suspect node is not asked before whether it answers again. */
    private long askAgainNanos;

    /** The node is not of the ring any more: gets no further calls. */
    private boolean retired;

    /** The node is stopping: it gets no further calls on this connection, and the last answer ends it. */
    private boolean leaving;

    Link(String address, Opening opening, EventLoop loop, Listener listener) {
        this.listener = listener;
        this.connection = new Connection(address, opening, loop, MAX_WAITING_BYTES, this);
    }

    void connect() {
        connection.connect();
    }

    String address() {
        return connection.address();
    }

    boolean isReady() {
        return connection.isReady();
    }

    String lastReason() {
        return connection.lastReason();
    }

    Connection.Obstacle obstacle() {
        return connection.obstacle();
    }

    Handshake.@Nullable Welcome welcome() {
        return welcome;
    }

    /** Ends the connection; it is opened anew, and the node has to say again whose it is. */
    void hangUp() {
        connection.hangUp();
    }

    boolean isSuspect() {
        return suspect;
    }

    /** @param untilNanos at least; then it is to be asked */
    void suspect(long untilNanos) {
        suspect = true;
        askAgainNanos = untilNanos;
    }

    boolean isToBeAskedAgain(long nowNanos) {
        return suspect && isReady() && askAgainNanos - nowNanos <= 0;
    }

    void trust() {
        suspect = false;
    }

    boolean isRetired() {
        return retired;
    }

    void retire(boolean fromNowOn) {
        retired = fromNowOn;
    }

    Map<Long, PendingCall> inFlight() {
        return inFlight;
    }

    /**
     * Sends a call's next attempt; false when the connection cannot take it, and then nothing was sent.
     *
     * @param patienceNanos after which the answer is late
     */
    boolean send(PendingCall call, long epoch, long nowNanos, long patienceNanos) {
        long leftNanos = call.nanosLeft(nowNanos);
        long answerNanos = Math.min(leftNanos / ANSWER_SHARE, MAX_ANSWER_NANOS);
        ClientRequest request = call.request(++lastId, epoch, nowNanos + leftNanos - answerNanos);
        if (!connection.send(request)) {
            return false;
        }
        call.sent(this, request, connection.lastWrite(), nowNanos, patienceNanos);
        inFlight.put(call.id(), call);
        return true;
    }

    /** Waits no longer for a call's answer, but takes it if it comes before that of others. */
    void giveUp(PendingCall call) {
        inFlight.remove(call.id());
        if (!call.isOver()) {
            overdue.put(call.id(), call);
        }
        hangUpIfDone();
    }

    /** Forgets the late calls that others have answered. */
    void sweep() {
        if (!overdue.isEmpty()) {
            overdue.values().removeIf(PendingCall::isOver);
        }
    }

    /** Whether the node has answered nothing that was sent as late as this call. */
    boolean isSilentSince(PendingCall call) {
        return answeredId < call.id();
    }

    private void hangUpIfDone() {
        if (leaving && inFlight.isEmpty()) {
            connection.hangUp();
        }
    }

    void close() {
        connection.close();
    }

    @Override
    public void ready(Handshake.Welcome said) {
        welcome = said;
        trust();
        listener.linkReady();
    }

    @Override
    public void farewell() {
        leaving = true;
        hangUpIfDone();
    }

    @Override
    public void lost(String reason, boolean wasReady) {
        leaving = false;
        if (wasReady) {
            LOG.info("lost the connection to {}: {}", address(), reason);
        }
        List<PendingCall> sent = new ArrayList<>();
        List<PendingCall> unsent = new ArrayList<>();
        inFlight.values().forEach(call -> (call.mayHaveLeft(connection) ? sent : unsent).add(call));
        inFlight.clear();
        overdue.clear();
        listener.linkLost(this, sent, unsent, reason);
    }

    @Override
    public void received(Message message) {
        if (message instanceof ClientReply reply) {
            answeredId = Math.max(answeredId, reply.id());
            PendingCall call = inFlight.remove(reply.id());
            if (call != null) {
                listener.replied(this, call, reply);
                hangUpIfDone();
            } else if (!overdue.isEmpty()) {
                PendingCall late = overdue.remove(reply.id());
                if (late != null) {
                    listener.repliedLate(this, late, reply);
                }
            }
        }
    }
}
