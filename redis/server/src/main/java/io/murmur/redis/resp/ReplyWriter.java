package io.murmur.redis.resp;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Encodes replies as RESP2 or RESP3, many per buffer. Large strings are wrapped in separate buffers instead of being
 * copied. Not thread-safe.
 */
public final class ReplyWriter {

    /** Strings of at least this many bytes are wrapped instead of copied. */
    static final int LARGE_STRING_BYTES = 16 << 10;

    private static final int MIN_BUFFER_BYTES = 256;
    private static final int MAX_BUFFER_BYTES = 4 << 10;

    /** Estimated heap size of a reply object and its reference, excluding the payload. */
    private static final int OBJECT_BYTES = 40;

    /** Estimated RESP framing per reply: type byte, length and CRLFs. */
    private static final int HEADER_BYTES = 6;

    /** A buffer is passed to the sink at this size, so that the sink can apply backpressure. */
    private static final int FLUSH_THRESHOLD_BYTES = 64 << 10;

    private static final byte[] OK = "+OK\r\n".getBytes(StandardCharsets.US_ASCII);
    private static final byte[] NIL_STRING = "$-1\r\n".getBytes(StandardCharsets.US_ASCII);
    private static final byte[] NIL_ARRAY = "*-1\r\n".getBytes(StandardCharsets.US_ASCII);
    private static final byte[] NIL = "_\r\n".getBytes(StandardCharsets.US_ASCII);
    private static final int CRLF = '\r' << 8 | '\n';

    private final ByteBufAllocator allocator;
    private final Consumer<ByteBuf> sink;
    private final byte[] digits = new byte[20];
    private @Nullable ByteBuf out;
    private long bytes;

    /** Initial capacity of the next buffer. Small buffers let the replies to many clients share a memory page. */
    private int bufferBytes = MIN_BUFFER_BYTES;

    /**
     * Creates a writer.
     *
     * @param sink receives the buffers in order, and must release them
     */
    public ReplyWriter(ByteBufAllocator allocator, Consumer<ByteBuf> sink) {
        this.allocator = allocator;
        this.sink = sink;
    }

    /** Returns the total number of bytes encoded. */
    public long bytes() {
        return bytes + (out == null ? 0 : out.readableBytes());
    }

    /** Passes the current buffer, if any, to the sink. */
    public void flush() {
        ByteBuf full = out;
        if (full == null) {
            return;
        }
        out = null;
        bytes += full.readableBytes();
        bufferBytes = Math.clamp(2L * full.readableBytes(), MIN_BUFFER_BYTES, MAX_BUFFER_BYTES);
        sink.accept(full);
    }

    /** Releases the current buffer without passing it to the sink. */
    public void discard() {
        if (out != null) {
            out.release();
            out = null;
        }
    }

    private ByteBuf out() {
        ByteBuf to = out;
        if (to != null && to.readableBytes() >= FLUSH_THRESHOLD_BYTES) {
            flush();
            to = null;
        }
        if (to == null) {
            to = allocator.ioBuffer(bufferBytes);
            out = to;
        }
        return to;
    }

    /** Estimates the heap size of a reply in bytes. */
    public static long bytesOf(Reply reply) {
        return bytesOf(reply, OBJECT_BYTES);
    }

    /** Estimates the RESP-encoded size of a reply in bytes. */
    public static long wireBytesOf(Reply reply) {
        return bytesOf(reply, HEADER_BYTES);
    }

    /** Returns the payload size of a reply plus a fixed overhead per element. */
    private static long bytesOf(Reply reply, int overhead) {
        return overhead
                + switch (reply) {
                    case Reply.Bulk bulk -> bulk.bytes().length;
                    case Reply.Simple simple -> simple.text().length();
                    case Reply.Int ignored -> 0;
                    case Reply.Array items -> bytesOf(items.items(), overhead);
                    case Reply.Distinct items -> bytesOf(items.items(), overhead);
                    case Reply.Push push -> bytesOf(push.items(), overhead);
                    case Reply.Series series -> bytesOf(series.replies(), overhead);
                    case Reply.Pairs pairs -> {
                        long bytes = 0;
                        for (Map.Entry<? extends Reply, ? extends Reply> pair : pairs.pairs()) {
                            bytes += bytesOf(pair.getKey(), overhead) + bytesOf(pair.getValue(), overhead);
                        }
                        yield bytes;
                    }
                    case Reply.NestedPairs nested -> bytesOf(nested.asArray(), overhead);
                    case Reply.Rows rows ->
                        rows.rows().stream()
                                .mapToLong(row -> bytesOf(row, overhead))
                                .sum();
                    // A streamed reply always counts as large, because it needs a buffer for its parts.
                    case Reply.Streamed streamed ->
                        Math.max(
                                RequestDecoder.LARGE_VALUE_BYTES,
                                streamed.parts().heapBytes());
                    case Reply.Failed failed -> failed.text().length();
                    case Reply.Verbatim text -> text.text().length();
                    case Reply.Decimal number -> number.text().length();
                    case Reply.BigNumber number -> number.text().length();
                    case Reply.Nil ignored -> 0;
                    case Reply.NilArray ignored -> 0;
                    case Reply.Real ignored -> 0;
                    case Reply.Bool ignored -> 0;
                    case Reply.NoReply ignored -> 0;
                };
    }

    private static long bytesOf(List<? extends Reply> replies, int overhead) {
        long bytes = 0;
        for (Reply reply : replies) {
            bytes += bytesOf(reply, overhead);
        }
        return bytes;
    }

    /** Encodes a reply without {@link Reply.Streamed} parts in RESP version {@code protocol}, which is 2 or 3. */
    public void write(Reply reply, int protocol) {
        boolean isResp3 = protocol >= 3;
        switch (reply) {
            case Reply.Bulk bulk -> string('$', bulk.bytes());
            case Reply.Simple simple when simple.equals(Reply.OK) -> out().writeBytes(OK);
            case Reply.Simple simple -> line('+', simple.text());
            case Reply.Failed failed -> line('-', failed.text());
            case Reply.Int number -> header(':', number.value());
            case Reply.Nil ignored -> out().writeBytes(isResp3 ? NIL : NIL_STRING);
            case Reply.NilArray ignored -> out().writeBytes(isResp3 ? NIL : NIL_ARRAY);
            case Reply.NoReply ignored -> {}
            case Reply.Array items -> aggregate(items, protocol);
            case Reply.Distinct items -> aggregate(items, protocol);
            case Reply.Push push -> aggregate(push, protocol);
            case Reply.Series series -> aggregate(series, protocol);
            case Reply.Pairs pairs -> aggregate(pairs, protocol);
            case Reply.NestedPairs nested -> aggregate(nested, protocol);
            case Reply.Rows rows -> aggregate(rows, protocol);
            case Reply.Streamed ignored -> throw new IllegalArgumentException("a streamed reply is written in parts");
            case Reply.Real real when isResp3 -> line(',', Reply.Real.text(real.value()));
            case Reply.Real real -> string('$', ascii(Reply.Real.text(real.value())));
            case Reply.Decimal number when isResp3 -> line(',', number.text());
            case Reply.Decimal number -> string('$', ascii(number.text()));
            case Reply.BigNumber number when isResp3 -> line('(', number.text());
            case Reply.BigNumber number -> string('$', ascii(number.text()));
            case Reply.Bool truth when isResp3 -> line('#', truth.value() ? "t" : "f");
            case Reply.Bool truth -> header(':', truth.value() ? 1 : 0);
            case Reply.Verbatim text
            when isResp3 -> string('=', (text.format() + ":" + text.text()).getBytes(StandardCharsets.UTF_8));
            case Reply.Verbatim text -> string('$', text.text().getBytes(StandardCharsets.UTF_8));
        }
    }

    private void aggregate(Reply reply, int protocol) {
        List<? extends Reply> elements = Objects.requireNonNull(elementsOf(reply, protocol));
        writeHeader(reply, elements.size(), protocol);
        for (Reply element : elements) {
            write(element, protocol);
        }
    }

    /** Returns the replies that follow the header of an aggregate, or null for any other reply or a streamed one. */
    public static @Nullable List<? extends Reply> elementsOf(Reply reply, int protocol) {
        boolean isResp3 = protocol >= 3;
        return switch (reply) {
            case Reply.Array items -> items.items();
            case Reply.Distinct items -> items.items();
            case Reply.Push push -> push.items();
            case Reply.Series series -> series.replies();
            case Reply.Pairs pairs -> {
                List<Reply> elements = new ArrayList<>(2 * pairs.pairs().size());
                for (Map.Entry<? extends Reply, ? extends Reply> pair : pairs.pairs()) {
                    elements.add(pair.getKey());
                    elements.add(pair.getValue());
                }
                yield elements;
            }
            case Reply.NestedPairs nested -> elementsOf(isResp3 ? nested.map() : nested.asArray(), protocol);
            case Reply.Rows rows
            when isResp3 -> rows.rows().stream().map(Reply.Array::new).toList();
            case Reply.Rows rows -> rows.rows().stream().flatMap(List::stream).toList();
            default -> null;
        };
    }

    /** Encodes the header of an aggregate that has this many {@linkplain #elementsOf elements}. */
    public void writeHeader(Reply aggregate, long elements, int protocol) {
        boolean isResp3 = protocol >= 3;
        switch (aggregate) {
            case Reply.Distinct ignored when isResp3 -> header('~', elements);
            case Reply.Push ignored when isResp3 -> header('>', elements);
            case Reply.Pairs ignored when isResp3 -> header('%', elements / 2);
            case Reply.NestedPairs ignored when isResp3 -> header('%', elements / 2);
            case Reply.Series ignored -> {}
            default -> header('*', elements);
        }
    }

    /** Encodes the header of a streamed reply, whose type is that of its first part. */
    public void writeHeader(Reply.Streamed streamed, Reply firstPart, int protocol) {
        if (firstPart instanceof Reply.Bulk) {
            header('$', streamed.size());
            return;
        }
        boolean isFlattened = firstPart instanceof Reply.Pairs || (firstPart instanceof Reply.Rows && protocol < 3);
        writeHeader(firstPart, isFlattened ? 2 * streamed.size() : streamed.size(), protocol);
    }

    /** Encodes a bulk string from offset {@code from} to {@code to}. The slices must be written in order. */
    public void writeSlice(byte[] text, int from, int to) {
        if (from == 0) {
            header('$', text.length);
        }
        out().writeBytes(text, from, to - from);
        if (to == text.length) {
            out().writeShort(CRLF);
        }
    }

    private void string(char typeByte, byte[] text) {
        header(typeByte, text.length);
        writePart(text, true);
    }

    /** Encodes the next bytes of a string whose header has been written. */
    public void writePart(byte[] text, boolean isLast) {
        if (text.length >= LARGE_STRING_BYTES) {
            flush();
            bytes += text.length;
            sink.accept(Unpooled.wrappedBuffer(text));
        } else {
            out().writeBytes(text);
        }
        if (isLast) {
            out().writeShort(CRLF);
        }
    }

    /** Writes a single-line reply, replacing CR and LF with spaces. */
    private void line(char typeByte, String text) {
        out().writeByte(typeByte);
        out().writeCharSequence(text.replace('\r', ' ').replace('\n', ' '), StandardCharsets.UTF_8);
        out().writeShort(CRLF);
    }

    private void header(char typeByte, long number) {
        ByteBuf to = out();
        to.writeByte(typeByte);
        if (number >= 0 && number < 10) {
            to.writeByte('0' + (int) number);
        } else {
            decimal(to, number);
        }
        to.writeShort(CRLF);
    }

    private void decimal(ByteBuf to, long number) {
        int at = digits.length;
        // Work with the negative value, because Long.MIN_VALUE has no positive counterpart.
        long left = number < 0 ? number : -number;
        do {
            digits[--at] = (byte) ('0' - left % 10);
            left /= 10;
        } while (left != 0);
        if (number < 0) {
            digits[--at] = '-';
        }
        to.writeBytes(digits, at, digits.length - at);
    }

    private static byte[] ascii(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }
}
