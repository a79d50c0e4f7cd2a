package io.murmur.transport;

import io.murmur.model.Key;
import io.murmur.protocol.Message;
import io.murmur.protocol.wire.MessageCodec;
import io.murmur.protocol.wire.WireWriter;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Queues a connection's large messages and splits them into chunks, so that small messages avoid head-of-line blocking.
 *
 * <p>A message that shares an ordering key with a queued message is queued too. A read must not overtake an earlier
 * write (docs/design/reads.md#order-of-arrival), and an overtaken change report would count as lost.
 */
final class LargeMessageQueue {

    private static final int MAX_CHUNK_BYTES = 256 << 10;

    /** A contiguous range of bytes to send. */
    record Piece(byte[] bytes, int from, int length) {

        private Piece(byte[] bytes) {
            this(bytes, 0, bytes.length);
        }
    }

    /**
     * A message that has not been sent completely.
     *
     * @param pieces the unsent ranges of its frame
     */
    private record QueuedMessage(List<Key> keys, Deque<Piece> pieces) {

        /** Splits a range of the frame body into chunks, and appends them with their headers. */
        void addChunks(byte[] bytes, int from, int to) {
            for (int at = from; at < to; at += MAX_CHUNK_BYTES) {
                int length = Math.min(MAX_CHUNK_BYTES, to - at);
                pieces.add(new Piece(
                        ByteBuffer.allocate(Integer.BYTES).putInt(-length).array()));
                pieces.add(new Piece(bytes, at, length));
            }
        }
    }

    private final Deque<QueuedMessage> waiting = new ArrayDeque<>();
    private long bytes;

    /** Returns the number of queued bytes. */
    long bytes() {
        return bytes;
    }

    /** Returns whether a message shares an ordering key with a queued message, and must therefore wait. */
    boolean wouldDelay(Message message) {
        if (waiting.isEmpty()) {
            return false;
        }
        List<Key> keys = message.orderingKeys();
        return !keys.isEmpty() && waiting.stream().anyMatch(before -> !Collections.disjoint(before.keys, keys));
    }

    /** Returns whether a frame must be sent in chunks. */
    static boolean isLarge(WireWriter frame) {
        return frame.length() > MessageCodec.HEADER_BYTES + MessageCodec.MAX_UNCHUNKED_BYTES;
    }

    /** Queues a message that has been encoded into {@code frame}. */
    void add(Message message, WireWriter frame) {
        QueuedMessage added = new QueuedMessage(message.orderingKeys(), new ArrayDeque<>());
        byte[] copied = frame.toByteArray();
        if (isLarge(frame)) {
            int done = MessageCodec.HEADER_BYTES;
            added.pieces.add(new Piece(copied, 0, done));
            for (WireWriter.Shared value : frame.shared()) {
                added.addChunks(copied, done, value.at());
                added.addChunks(value.value(), 0, value.value().length);
                done = value.at();
            }
            added.addChunks(copied, done, copied.length);
        } else {
            added.pieces.add(new Piece(copied));
        }
        added.pieces.forEach(piece -> bytes += piece.length);
        waiting.add(added);
    }

    /** Removes and returns the next range to send, or null if the queue is empty. */
    @Nullable
    Piece next() {
        QueuedMessage first = waiting.peek();
        if (first == null) {
            return null;
        }
        Piece next = first.pieces.remove();
        bytes -= next.length;
        if (first.pieces.isEmpty()) {
            waiting.remove();
        }
        return next;
    }

    /** Discards all queued messages after the connection has closed. */
    void clear() {
        waiting.clear();
        bytes = 0;
    }
}
