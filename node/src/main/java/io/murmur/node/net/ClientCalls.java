package io.murmur.node.net;

import io.murmur.engine.Receiver;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.security.User;
import io.murmur.transport.BudgetShare;
import io.murmur.transport.FrameDecoder;
import io.murmur.transport.Outbox;
import io.netty.channel.Channel;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Calls of one client that are in flight, bounded in number and in bytes (invariant 9). On its connection's loop. */
final class ClientCalls {

    private static final Logger LOG = LoggerFactory.getLogger(ClientCalls.class);
    private static final int MAX_IN_FLIGHT = 4096;

    /** Reads gathered at most. */
    private static final int LONGEST_ROW = 16;

    private final Receiver receiver;
    private final Channel channel;
    private final Outbox outbox;
    private final BudgetShare room;
    /** Reads that have come one after another, as long as more may be about to: their cells are brought near all at once. */
    private final List<ClientRequest.Get> row = new ArrayList<>(LONGEST_ROW);

    /** Room that was found for the request that is about to come. */
    private long comingBytes;

    private int inFlight;
    private long inFlightBytes;

    ClientCalls(Server server, Receiver receiver, Channel channel, Outbox outbox) {
        this.receiver = receiver;
        this.channel = channel;
        this.outbox = outbox;
        this.room = server.room(channel.eventLoop(), new RoomListener());
        server.buffers().register(channel, outbox::longBytes);
    }

    int inFlight() {
        return inFlight;
    }

    void close() {
        row.clear();
        room.close(inFlightBytes);
    }

    // ---- room

    /** Reads on when there is room. There is no time limit: a request says itself until when it is wanted. */
    private final class RoomListener implements BudgetShare.Listener {

        @Override
        public void granted() {
            readIfMay();
            FrameDecoder.readOn(channel);
        }

        @Override
        public void refused() {
            throw new IllegalStateException("refused, though it waits without a limit");
        }

        @Override
        public void tooSlow() {
            LOG.info("closing {}: a long request stopped on its way while others waited", channel.remoteAddress());
            channel.close();
        }
    }

    /** Returns whether there is room for a long request. While there is none nothing is read. */
    boolean hasRoom(int bytes) {
        boolean isThere = room.take(bytes);
        comingBytes = isThere ? bytes : 0;
        readIfMay();
        return isThere;
    }

    /** Who does not read is not read from, nor who waits for room. */
    void readIfMay() {
        channel.config().setAutoRead(channel.isWritable() && !room.isWaiting());
    }

    // ---- calls

    /** @param user null where whoever comes may do anything */
    void take(ClientRequest request, @Nullable User user) {
        if (request instanceof ClientRequest.Get get) {
            row.add(get);
            if (row.size() == LONGEST_ROW) {
                endRow(user);
            }
        } else {
            endRow(user);
            take(request, user, System.nanoTime());
        }
    }

    /** Begins with the reads that have been gathered. */
    void endRow(@Nullable User user) {
        if (row.isEmpty()) {
            return;
        }
        if (row.size() > 1) {
            receiver.expect(row.stream().map(ClientRequest.Get::key).toList());
        }
        long now = System.nanoTime();
        for (ClientRequest.Get get : row) {
            take(get, user, now);
        }
        row.clear();
    }

    private void take(ClientRequest request, @Nullable User user, long cameNanos) {
        long bytes = comingBytes;
        comingBytes = 0;
        if (bytes > 0) {
            room.hasCome();
        }
        if (inFlight >= MAX_IN_FLIGHT) {
            room.give(bytes);
            Failure overloaded = new Failure.Overloaded(inFlight + " calls of this connection are in flight");
            reply(new ClientReply.One(request.id(), 0, new ClientReply.Failed(overloaded)));
            return;
        }
        switch (user == null ? Authorization.ALL : Authorization.of(request, user)) {
            case Authorization.All ignored -> dispatch(request, cameNanos, bytes, UnaryOperator.identity());
            case Authorization.Some some -> dispatch(some.request(), cameNanos, bytes, some::whole);
            case Authorization.Nothing nothing -> {
                room.give(bytes);
                reply(nothing.reply());
            }
        }
    }

    /** @param bytes of room that the request takes until it is answered */
    private void dispatch(ClientRequest request, long cameNanos, long bytes, UnaryOperator<ClientReply> whole) {
        inFlight++;
        inFlightBytes += bytes;
        receiver.call(request, cameNanos, channel.eventLoop(), answer -> {
            inFlight--;
            inFlightBytes -= bytes;
            room.answered(bytes, System.nanoTime() - cameNanos);
            reply(whole.apply(answer));
        });
    }

    private void reply(ClientReply answer) {
        if (!outbox.send(answer) && channel.isActive()) {
            LOG.info("closing {}: it does not read its replies", channel.remoteAddress());
            channel.close();
        }
    }
}
