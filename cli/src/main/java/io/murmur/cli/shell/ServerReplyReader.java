package io.murmur.cli.shell;

import io.murmur.cli.shell.ServerReply.Bulk;
import io.murmur.model.Units;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;

/**
 * Parses RESP2 and RESP3 replies from a stream. Malformed input causes an {@link IOException} and leaves the stream
 * unusable.
 */
final class ServerReplyReader {

    /** Redis' maximum string size. */
    private static final int MAX_BYTES = 512 << 20;

    private static final int MAX_LINE_BYTES = 64 << 10;
    private static final int MAX_DEPTH = 64;

    /** The input, which should be buffered because it is read byte by byte. */
    private final InputStream in;

    ServerReplyReader(InputStream in) {
        this.in = in;
    }

    /**
     * Reads the next reply.
     *
     * @throws EOFException at the end of the stream
     */
    ServerReply read() throws IOException {
        return read(0);
    }

    private ServerReply read(int depth) throws IOException {
        if (depth > MAX_DEPTH) {
            throw new IOException("reply is nested deeper than " + MAX_DEPTH + " levels");
        }
        int type = in.read();
        return switch (type) {
            case '+' -> new ServerReply.Status(line());
            case '-' -> new ServerReply.ErrorReply(line());
            case ':' -> new ServerReply.Int(number(line()));
            case ',' -> new ServerReply.DoubleReply(line());
            case '(' -> new ServerReply.BigNumber(line());
            case '#' -> parseBoolean(line());
            case '_' -> nil(line());
            case '$' -> bulk(line());
            case '!' ->
                bulk(line()) instanceof Bulk error
                        ? new ServerReply.ErrorReply(ShellWords.text(error.bytes()))
                        : new ServerReply.Nil();
            case '=' -> bulk(line()) instanceof Bulk text ? verbatim(text.bytes()) : new ServerReply.Nil();
            case '*' -> {
                int size = size(line());
                yield size < 0 ? new ServerReply.Nil() : new ServerReply.ArrayReply(items(size, depth));
            }
            case '~' -> new ServerReply.SetReply(items(size(line()), depth));
            case '>' -> new ServerReply.Push(items(size(line()), depth));
            case '%' -> new ServerReply.MapReply(pairs(size(line()), depth));
            case '|' -> {
                // RESP3 attributes describe the following reply and may be skipped.
                pairs(size(line()), depth);
                yield read(depth);
            }
            case -1 -> throw new EOFException("connection closed by the server");
            default -> throw new IOException("the server does not speak RESP: its reply starts with byte " + type);
        };
    }

    private List<ServerReply> items(int size, int depth) throws IOException {
        List<ServerReply> items = new ArrayList<>();
        for (int i = 0; i < size; i++) {
            items.add(read(depth + 1));
        }
        return items;
    }

    private List<Map.Entry<ServerReply, ServerReply>> pairs(int size, int depth) throws IOException {
        List<Map.Entry<ServerReply, ServerReply>> pairs = new ArrayList<>();
        for (int i = 0; i < size; i++) {
            ServerReply key = read(depth + 1);
            pairs.add(Map.entry(key, read(depth + 1)));
        }
        return pairs;
    }

    private ServerReply bulk(String header) throws IOException {
        int size = size(header);
        if (size < 0) {
            return new ServerReply.Nil();
        }
        byte[] bytes = in.readNBytes(size);
        if (bytes.length < size) {
            throw new EOFException("connection closed by the server");
        }
        if (in.read() != '\r' || in.read() != '\n') {
            throw new IOException("bulk string is longer than its declared length");
        }
        return new Bulk(bytes);
    }

    /** Parses a verbatim string, dropping its four-byte format prefix such as {@code txt:}. */
    private static ServerReply verbatim(byte[] bytes) throws IOException {
        if (bytes.length < 4 || bytes[3] != ':') {
            throw new IOException("verbatim string has no format prefix");
        }
        return new ServerReply.Verbatim(Arrays.copyOfRange(bytes, 4, bytes.length));
    }

    private static ServerReply parseBoolean(String line) throws IOException {
        return switch (line) {
            case "t" -> new ServerReply.BooleanReply(true);
            case "f" -> new ServerReply.BooleanReply(false);
            default -> throw new IOException("invalid RESP boolean: " + line);
        };
    }

    private static ServerReply nil(String line) throws IOException {
        if (!line.isEmpty()) {
            throw new IOException("invalid RESP null: " + line);
        }
        return new ServerReply.Nil();
    }

    private static long number(String line) throws IOException {
        try {
            return Long.parseLong(line);
        } catch (NumberFormatException e) {
            throw new IOException("invalid RESP integer: " + line, e);
        }
    }

    private static int size(String line) throws IOException {
        long size = number(line);
        if (size < -1 || size > MAX_BYTES) {
            throw new IOException("invalid RESP length: " + size);
        }
        return (int) size;
    }

    private String line() throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        while (true) {
            int next = in.read();
            if (next < 0) {
                throw new EOFException("connection closed by the server");
            }
            if (next == '\r') {
                if (in.read() != '\n') {
                    throw new IOException("reply contains CR without LF");
                }
                return bytes.toString(StandardCharsets.UTF_8);
            }
            if (bytes.size() == MAX_LINE_BYTES) {
                throw new IOException("reply line is longer than " + Units.bytes(MAX_LINE_BYTES));
            }
            bytes.write(next);
        }
    }
}
