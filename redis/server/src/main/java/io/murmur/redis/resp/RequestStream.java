package io.murmur.redis.resp;

import io.murmur.transport.BudgetShare;
import io.murmur.transport.ByteBudget;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.EventLoop;
import io.netty.handler.codec.ByteToMessageDecoder;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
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

    /** Approximate size of an array header and a reference. */
    private static final int CHUNK_OVERHEAD_BYTES = 24;

    private final BudgetShare room;
    private final RequestDecoder decoder;
    private final RequestQueue requests;
    private @Nullable ByteBuf unread;
    private long bytes;

    /** Input that follows {@link #unread}. It is kept in chunks, because one growing buffer would be copied repeatedly. */
    private final Queue<byte[]> backlog = new ArrayDeque<>(0);

    private long backlogBytes;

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

    /**
     * Appends input, and takes ownership of the buffer.
     *
     * @param isReadAhead whether much more input may arrive before this is decoded
     */
    public void add(ByteBuf more, boolean isReadAhead) {
        bytes += more.readableBytes();
        if (isReadAhead || !backlog.isEmpty()) {
            backlogBytes += more.readableBytes() + CHUNK_OVERHEAD_BYTES;
            backlog.add(ByteBufUtil.getBytes(more));
            more.release();
        } else {
            append(more);
        }
    }

    private void append(ByteBuf more) {
        ByteBuf before = unread;
        if (before != null && before.refCnt() == 1) {
            before.discardSomeReadBytes();
        }
        unread = before == null ? more : ByteToMessageDecoder.MERGE_CUMULATOR.cumulate(more.alloc(), before, more);
    }

    /** Returns the memory, in bytes, of the input that was read ahead. */
    public long backlogBytes() {
        return backlogBytes;
    }

    /** Returns how many bytes have come since the connection was opened. */
    public long bytes() {
        return bytes;
    }

    /** Returns the next request; null when more bytes or room have to come first. */
    public @Nullable CommandRequest next() throws ProtocolException {
        CommandRequest request = requests.next(unread);
        while (request == null && !backlog.isEmpty() && !room.isWaiting()) {
            byte[] chunk = backlog.remove();
            backlogBytes -= chunk.length + CHUNK_OVERHEAD_BYTES;
            append(ByteBufAllocator.DEFAULT.buffer(chunk.length).writeBytes(chunk));
            request = requests.next(unread);
        }
        if (request != null && request.longBytes() > 0) {
            room.hasCome();
        }
        return request;
    }

    /** Returns whether anything that has come has not been taken, whole or not. */
    public boolean hasMore() {
        return unread != null || requests.areAhead() || !backlog.isEmpty();
    }

    public boolean isWaitingForRoom() {
        return room.isWaiting();
    }

    /** Returns how many bytes have come and have not been taken. */
    public long unreadBytes() {
        return backlogBytes + (unread == null ? 0 : unread.readableBytes() + decoder.heldBytes());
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
        if (all) {
            backlog.clear();
            backlogBytes = 0;
        }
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
