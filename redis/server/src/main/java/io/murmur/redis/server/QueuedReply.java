package io.murmur.redis.server;

import io.murmur.redis.resp.Reply;
import io.murmur.redis.resp.ReplyWriter;
import io.murmur.redis.resp.RequestDecoder;
import io.murmur.spi.timing.WaitRecorder;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** A reply that is encoded in steps, so that encoding can pause for the socket. Not thread-safe. */
final class QueuedReply {
    /** Two TLS records. */
    private static final int SLICE_BYTES = 32 << 10;

    private final int protocol;

    private final boolean isPush;

    /** The command whose duration includes sending this reply, or null. */
    private final @Nullable PendingCommand command;

    private final List<byte[]> largeStrings = new ArrayList<>(0);
    private final List<Reply.Parts> unfinishedParts = new ArrayList<>(0);

    /** The remaining elements of each open aggregate, the innermost first. */
    private final Deque<Iterator<? extends Reply>> open = new ArrayDeque<>(2);

    /** The streamed reply that is being encoded, and the size of {@link #open} between two of its parts. */
    private Reply.@Nullable Streamed streamed;

    private int streamedDepth;
    private boolean hasHeader;
    private long partBytes;
    private byte @Nullable [] sliced;
    private int sliceOffset;
    private long heapBytes;
    private long bufferedBytes;

    /** When encoding started, or null while earlier replies are being sent. */
    private @Nullable Long startNanos;

    private QueuedReply(Reply reply, int protocol, long heapBytes, boolean isPush, @Nullable PendingCommand command) {
        this.isPush = isPush;
        this.command = command;
        this.protocol = protocol;
        this.heapBytes = heapBytes;
        open.push(List.of(reply).iterator());
        inspect(reply);
    }

    /** Prepares the reply to a command with an estimated size. */
    static QueuedReply ofReply(Reply reply, int protocol, long heapBytes, PendingCommand command) {
        return new QueuedReply(reply, protocol, heapBytes, false, command.isStreamed() ? command : null);
    }

    /** Prepares a push message with an estimated size. */
    static QueuedReply ofPush(Reply message, int protocol, long heapBytes) {
        return new QueuedReply(message, protocol, heapBytes, true, null);
    }

    private void inspect(Reply element) {
        if (element instanceof Reply.Bulk bulk) {
            if (bulk.bytes().length >= RequestDecoder.LARGE_VALUE_BYTES) {
                largeStrings.add(bulk.bytes());
            }
        } else if (element instanceof Reply.Streamed each) {
            unfinishedParts.add(each.parts());
        } else {
            Objects.requireNonNullElse(ReplyWriter.elementsOf(element, protocol), List.<Reply>of())
                    .forEach(this::inspect);
        }
    }

    /** Returns the estimated size of the reply and its current part. */
    long heapBytes() {
        return heapBytes + partBytes;
    }

    boolean isPush() {
        return isPush;
    }

    /** Returns the recorder of the waits while this reply is sent. */
    WaitRecorder waits() {
        return command == null ? WaitRecorder.NONE : command;
    }

    /** Notes that this reply is the first in its queue. */
    void onFirstInQueue(LongSupplier nanoTime) {
        if (startNanos == null) {
            startNanos = nanoTime.getAsLong();
        }
    }

    /** Reports that this reply has been encoded completely, or has been discarded. */
    void onEnd(long nowNanos) {
        if (command != null) {
            command.onReplySent(startNanos == null ? 0 : nowNanos - startNanos);
        }
    }

    /** Returns the bytes that count towards the {@link ReplyBudget}: those that are not {@link #bufferedBytes}. */
    long budgetBytes() {
        return Math.max(0, heapBytes() - bufferedBytes);
    }

    /** Turns the {@link #budgetBytes} into {@link #bufferedBytes}, and returns their number. */
    long moveToBuffers() {
        long bytes = budgetBytes();
        bufferedBytes += bytes;
        return bytes;
    }

    /** Returns the bytes that count towards the limit for the buffers of slow clients. */
    long bufferedBytes() {
        return bufferedBytes;
    }

    /** Returns the large arrays of the reply, which the replies to other clients may share. */
    List<byte[]> largeStrings() {
        return largeStrings;
    }

    /** Returns the parts of the streamed replies that have not been encoded completely. */
    List<Reply.Parts> unfinishedParts() {
        return unfinishedParts;
    }

    boolean isEncoded() {
        return open.isEmpty();
    }

    /**
     * Encodes the next element, header or slice.
     *
     * @param shouldSlice whether large strings are copied in slices, instead of being passed on whole
     * @return null, or the parts of which the next must be passed to {@link #addPart} before another step
     */
    Reply.@Nullable Parts step(ReplyWriter writer, boolean shouldSlice) {
        if (sliced != null) {
            writeSlice(writer, sliced);
        } else if (streamed != null && open.size() == streamedDepth) {
            partBytes = 0;
            if (streamed.parts().hasNext()) {
                return streamed.parts();
            }
            unfinishedParts.removeFirst();
            streamed = null;
        } else if (open.element().hasNext()) {
            start(open.element().next(), writer, shouldSlice);
        }
        // Closing aggregates is not a step of its own, so a reply is complete as soon as its last byte is encoded.
        int minDepth = streamed == null ? 0 : streamedDepth;
        while (sliced == null && open.size() > minDepth && !open.element().hasNext()) {
            open.pop();
        }
        return null;
    }

    private void start(Reply element, ReplyWriter writer, boolean shouldSlice) {
        if (element instanceof Reply.Bulk bulk) {
            if (shouldSlice && bulk.bytes().length > SLICE_BYTES) {
                sliced = bulk.bytes();
                sliceOffset = 0;
            } else {
                writer.write(bulk, protocol);
            }
        } else if (element instanceof Reply.Streamed next) {
            streamed = next;
            streamedDepth = open.size();
            hasHeader = false;
            partBytes = ReplyWriter.bytesOf(next);
            heapBytes -= partBytes;
        } else {
            List<? extends Reply> elements = ReplyWriter.elementsOf(element, protocol);
            if (elements == null) {
                writer.write(element, protocol);
            } else {
                writer.writeHeader(element, elements.size(), protocol);
                open.push(elements.iterator());
            }
        }
    }

    private void writeSlice(ReplyWriter writer, byte[] text) {
        int end = Math.min(text.length, sliceOffset + SLICE_BYTES);
        writer.writeSlice(text, sliceOffset, end);
        sliceOffset = end;
        if (end == text.length) {
            sliced = null;
        }
    }

    /** Continues the current streamed reply with its next part. */
    void addPart(Reply part, ReplyWriter writer) {
        Reply.Streamed current = Objects.requireNonNull(streamed);
        if (!hasHeader) {
            hasHeader = true;
            writer.writeHeader(current, part, protocol);
            heapBytes += current.parts().heapBytes();
        }
        partBytes = ReplyWriter.bytesOf(part);
        if (part instanceof Reply.Bulk bulk) {
            writer.writePart(bulk.bytes(), !current.parts().hasNext());
        } else {
            open.push(Objects.requireNonNull(ReplyWriter.elementsOf(part, protocol))
                    .iterator());
        }
    }
}
