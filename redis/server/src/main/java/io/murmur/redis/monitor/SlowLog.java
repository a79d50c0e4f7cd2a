package io.murmur.redis.monitor;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.murmur.redis.session.ClientSession;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;

/**
 * Stores the entries of {@code SLOWLOG}, with truncated arguments, up to the configured length and at most 8 MiB.
 * Thread-safe.
 */
public final class SlowLog {

    /** Maximum number of arguments per entry, as in Redis. If there are more, the last states how many were omitted. */
    private static final int MAX_ARGUMENTS = 32;

    private static final int MAX_ARGUMENT_BYTES = 128;
    private static final long MAX_BYTES = 8 << 20;

    /** Estimated heap overhead per entry and per argument, in bytes. */
    private static final int OVERHEAD = 64;

    /**
     * One slow command.
     *
     * @param id unique since the node started
     * @param micros the duration of the command
     * @param client the name set with {@code CLIENT SETNAME}
     */
    public record SlowCommand(
            long id, long unixSeconds, long micros, List<byte[]> arguments, String address, String client) {

        private long bytes() {
            return OVERHEAD
                    + address.length()
                    + client.length()
                    + arguments.stream()
                            .mapToLong(argument -> OVERHEAD + argument.length)
                            .sum();
        }
    }

    private final Deque<SlowCommand> entries = new ArrayDeque<>();
    private long nextId;
    private long bytes;
    private long maxLength = 128;

    /**
     * Adds a command, and drops the oldest entries if the log is full.
     *
     * @param arguments the command's arguments, with secrets redacted
     */
    synchronized void add(long unixSeconds, long micros, List<byte[]> arguments, ClientSession session) {
        SlowCommand entry = new SlowCommand(
                nextId++,
                unixSeconds,
                micros,
                truncated(arguments),
                session.connection().address(),
                session.name());
        entries.addFirst(entry);
        bytes += entry.bytes();
        trim();
    }

    private void trim() {
        while (entries.size() > maxLength || bytes > MAX_BYTES) {
            bytes -= entries.removeLast().bytes();
        }
    }

    private static List<byte[]> truncated(List<byte[]> arguments) {
        List<byte[]> result = new ArrayList<>();
        int limit = arguments.size() > MAX_ARGUMENTS ? MAX_ARGUMENTS - 1 : arguments.size();
        for (byte[] argument : arguments.subList(0, limit)) {
            result.add(truncated(argument));
        }
        if (limit < arguments.size()) {
            result.add(("... (" + (arguments.size() - limit) + " more arguments)").getBytes(UTF_8));
        }
        return result;
    }

    private static byte[] truncated(byte[] argument) {
        if (argument.length <= MAX_ARGUMENT_BYTES) {
            return argument;
        }
        byte[] rest = ("... (" + (argument.length - MAX_ARGUMENT_BYTES) + " more bytes)").getBytes(UTF_8);
        byte[] truncated = Arrays.copyOf(argument, MAX_ARGUMENT_BYTES + rest.length);
        System.arraycopy(rest, 0, truncated, MAX_ARGUMENT_BYTES, rest.length);
        return truncated;
    }

    /** Returns the latest entries, the newest first. */
    public synchronized List<SlowCommand> latest(long limit) {
        return entries.stream().limit(limit).toList();
    }

    public synchronized int length() {
        return entries.size();
    }

    public synchronized void clear() {
        entries.clear();
        bytes = 0;
    }

    public synchronized long maxLength() {
        return maxLength;
    }

    /** Sets the maximum number of entries, and drops the oldest entries beyond it. */
    public synchronized void maxLength(long limit) {
        maxLength = limit;
        trim();
    }
}
