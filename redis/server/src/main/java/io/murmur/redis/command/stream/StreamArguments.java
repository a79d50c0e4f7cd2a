package io.murmur.redis.command.stream;

import static io.murmur.redis.resp.CommandException.check;

import io.murmur.datatypes.stream.ConsumerGroup;
import io.murmur.datatypes.stream.StreamId;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.CommandRequest;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Parses the arguments that stream commands share. Invalid arguments cause a {@link CommandException}. */
final class StreamArguments {

    private static final Pattern ID = Pattern.compile("\\s*(\\+?\\d+)(?:-\\s*(\\+?\\d+))?");

    /** The greatest unsigned sequence number. */
    private static final long MAX_SEQUENCE = -1;

    private StreamArguments() {}

    /** Parses {@code millis} or {@code millis-sequence}. */
    static StreamId id(CommandRequest request, int index) {
        return id(request.truncated(index));
    }

    static StreamId id(String text) {
        return required(parse(text, 0));
    }

    static boolean isId(CommandRequest request, int index) {
        return parse(request.truncated(index), 0) != null;
    }

    /** Parses the IDs from index {@code from}, inclusive, to {@code to}, exclusive. */
    static List<StreamId> ids(CommandRequest request, int from, int to) {
        return IntStream.range(from, to).mapToObj(index -> id(request, index)).toList();
    }

    /** Parses an ID, {@code -} or {@code +}. */
    static StreamId bound(String text, long defaultSequence) {
        return switch (text) {
            case "-" -> StreamId.MIN;
            case "+" -> StreamId.MAX;
            default -> required(parse(text, defaultSequence));
        };
    }

    /** Returns the first ID of a range. A leading parenthesis excludes the given ID. */
    static StreamId rangeStart(CommandRequest request, int index) {
        String text = request.truncated(index);
        if (!text.startsWith("(")) {
            return bound(text, 0);
        }
        StreamId excluded = id(text.substring(1));
        check(!excluded.equals(StreamId.MAX), "ERR invalid start ID for the interval");
        return excluded.next();
    }

    /** Returns the last ID of a range. A leading parenthesis excludes the given ID. */
    static StreamId rangeEnd(CommandRequest request, int index) {
        String text = request.truncated(index);
        if (!text.startsWith("(")) {
            return bound(text, MAX_SEQUENCE);
        }
        StreamId excluded = required(parse(text.substring(1), MAX_SEQUENCE));
        check(!excluded.equals(StreamId.MIN), "ERR invalid end ID for the interval");
        return excluded.previous();
    }

    /** Returns the name of a group or consumer that the command may create or delete. */
    static byte[] name(CommandRequest request, int index) {
        byte[] name = request.argument(index);
        check(
                name.length <= ConsumerGroup.MAX_NAME_BYTES,
                "ERR the name of a group or consumer exceeds " + ConsumerGroup.MAX_NAME_BYTES
                        + " bytes; use a shorter name");
        if (ConsumerGroup.isReleased(name) || ConsumerGroup.isDelayed(name)) {
            throw new CommandException("ERR the name '" + request.truncated(index) + "' is reserved; use another name");
        }
        return name;
    }

    private static StreamId required(@Nullable StreamId id) {
        return CommandException.require(id, "ERR Invalid stream ID specified as stream command argument");
    }

    private static @Nullable StreamId parse(String text, long defaultSequence) {
        Matcher parts = ID.matcher(text);
        // The length check rejects an argument that was truncated, with or without its parenthesis.
        if (text.length() >= CommandRequest.MAX_ECHOED_BYTES - 1 || !parts.matches()) {
            return null;
        }
        try {
            String sequence = parts.group(2);
            return new StreamId(
                    Long.parseUnsignedLong(parts.group(1)),
                    sequence == null ? defaultSequence : Long.parseUnsignedLong(sequence));
        } catch (NumberFormatException e) {
            return null;
        }
    }
}
