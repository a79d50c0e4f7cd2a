package io.murmur.redis.resp;

import io.murmur.transport.BudgetShare;
import io.murmur.transport.ByteBudget;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.EventLoop;
import io.netty.handler.codec.ByteToMessageDecoder;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Requests of a client as their bytes come in, and the room that long ones take until they are answered. On the connection's loop. */
public final class RequestStream {

    /** Whoever reads them. */
    public interface Listener {

        /** There is room for the next request, or it has been left out because there was none in time. */
        void goOn();

        /** The client has stopped in the midst of a long request while others wait for room. */
        void tooSlow();

        /** The next requests read these keys. */
        void expect(List<byte[]> keys);
    }

    private final BudgetShare room;
    private final RequestDecoder decoder;
    private final RequestQueue requests;
    private @Nullable ByteBuf unread;
    private long bytes;

    public RequestStream(RequestDecoder.Bounds bounds, ByteBudget budget, EventLoop loop, Listener listener) {
        this.room = new BudgetShare(budget, loop, BudgetShare.Patience.LIMITED, new RoomListener(listener));
        this.decoder = new RequestDecoder(bounds, room::take);
        this.requests = new RequestQueue(decoder, listener::expect);
    }

    /** Goes on when there is room for a long request, or leaves that out when there is none in time. */
    private final class RoomListener implements BudgetShare.Listener {

        private final Listener listener;

        RoomListener(Listener listener) {
            this.listener = listener;
        }

        @Override
        public void granted() {
            listener.goOn();
        }

        @Override
        public void refused() {
            room.give(decoder.cut());
            listener.goOn();
        }

        @Override
        public void tooSlow() {
            listener.tooSlow();
        }
    }

    /** Requests are bounded otherwise from now on. */
    public void goBy(RequestDecoder.Bounds bounds) {
        decoder.goBy(bounds);
    }

    public void add(ByteBufAllocator allocator, ByteBuf more) {
        bytes += more.readableBytes();
        ByteBuf before = unread;
        unread = before == null ? more : ByteToMessageDecoder.MERGE_CUMULATOR.cumulate(allocator, before, more);
    }

    /** Returns how many bytes have come since the connection was opened. */
    public long bytes() {
        return bytes;
    }

    /** Returns the next request; null when more bytes or room have to come first. */
    public @Nullable CommandRequest next() throws ProtocolException {
        CommandRequest request = requests.next(unread);
        if (request != null && request.longBytes() > 0) {
            room.hasCome();
        }
        return request;
    }

    /** Returns whether anything that has come has not been taken, whole or not. */
    public boolean hasMore() {
        return unread != null || requests.areAhead();
    }

    public boolean isWaitingForRoom() {
        return room.isWaiting();
    }

    /** Returns how many bytes have come and have not been taken. */
    public long unreadBytes() {
        return unread == null ? 0 : unread.readableBytes() + decoder.heldBytes();
    }

    /** A request will not be done. */
    public void refused(CommandRequest request) {
        room.give(request.longBytes());
    }

    /** A request has been answered. */
    public void answered(long longBytes, long tookNanos) {
        room.answered(longBytes, tookNanos);
    }

    /** Releases the bytes that have been read, or all. */
    public void release(boolean all) {
        if (unread != null && (all || !unread.isReadable())) {
            unread.release();
            unread = null;
        }
    }

    /** @param unansweredBytes of long requests that will not be answered */
    public void close(long unansweredBytes) {
        requests.clear();
        release(true);
        room.close(unansweredBytes);
    }
}
