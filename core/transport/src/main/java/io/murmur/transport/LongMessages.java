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
 * Long messages that wait to leave on one connection, one after another and each part by part, so that short ones need not wait behind them. What
 * concerns a key of a message in here waits in here as well: a read must not overtake the write that was sent before it (decision 0025). Reports of changes keep their order too: one that is overtaken would count as lost.
 */
final class LongMessages {

    /** So long is a part at most. */
    private static final int PART_BYTES = 256 << 10;

    /** Some bytes that leave in a row. */
    record Piece(byte[] bytes, int from, int length) {

        private Piece(byte[] bytes) {
            this(bytes, 0, bytes.length);
        }
    }

    /**
     * A message that has not left whole.
     *
     * @param pieces that are left of its frame
     */
    private record Waiting(List<Key> keys, Deque<Piece> pieces) {

        /** Adds a stretch of the body of a long frame, in parts with their headers. */
        void addInParts(byte[] bytes, int from, int to) {
            for (int at = from; at < to; at += PART_BYTES) {
                int length = Math.min(PART_BYTES, to - at);
                pieces.add(new Piece(
                        ByteBuffer.allocate(Integer.BYTES).putInt(-length).array()));
                pieces.add(new Piece(bytes, at, length));
            }
        }
    }

    private final Deque<Waiting> waiting = new ArrayDeque<>();
    private long bytes;

    /** Returns how many bytes are in here. */
    long bytes() {
        return bytes;
    }

    /** Returns whether a message has to wait for others in here that have one of its keys. */
    boolean holdsBack(Message message) {
        if (waiting.isEmpty()) {
            return false;
        }
        List<Key> keys = message.orderingKeys();
        return !keys.isEmpty() && waiting.stream().anyMatch(before -> !Collections.disjoint(before.keys, keys));
    }

    /** Returns whether a frame has to leave in parts. */
    static boolean isLong(WireWriter frame) {
        return frame.length() > MessageCodec.HEADER_BYTES + MessageCodec.MAX_BODY_IN_ONE_BYTES;
    }

    /** Takes in a message that has been written to a frame. */
    void add(Message message, WireWriter frame) {
        Waiting added = new Waiting(message.orderingKeys(), new ArrayDeque<>());
        byte[] copied = frame.toByteArray();
        if (isLong(frame)) {
            int done = MessageCodec.HEADER_BYTES;
            added.pieces.add(new Piece(copied, 0, done));
            for (WireWriter.Shared value : frame.shared()) {
                added.addInParts(copied, done, value.at());
                added.addInParts(value.value(), 0, value.value().length);
                done = value.at();
            }
            added.addInParts(copied, done, copied.length);
        } else {
            added.pieces.add(new Piece(copied));
        }
        added.pieces.forEach(piece -> bytes += piece.length);
        waiting.add(added);
    }

    /** Takes out what is to leave next, or returns null when there is nothing. */
    @Nullable
    Piece next() {
        Waiting first = waiting.peek();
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

    /** Forgets all: the connection is closed. */
    void clear() {
        waiting.clear();
        bytes = 0;
    }
}
