package io.murmur.redis.command;

import static io.murmur.redis.resp.CommandException.check;

import io.murmur.model.Consistency;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.session.Levels;
import org.jspecify.annotations.Nullable;

/**
 * Consistency levels parsed from command arguments: {@code READ one}, {@code WRITE quorum}, {@code LEVEL one} for both,
 * or {@code SERIAL local_serial}.
 *
 * @param read the read level, or null if not specified
 * @param write the write level, or null if not specified
 * @param serial the level of atomic operations, or null if not specified
 * @param end the index of the first argument after the levels
 */
public record LevelOptions(
        @Nullable Consistency read,
        @Nullable Consistency write,
        @Nullable Consistency serial,
        int end) {

    /** The name of MURMUR WITH, whose arguments are consistency levels followed by another command. */
    public static final String WITH = "murmur|with";

    /**
     * Parses all consecutive level options, starting at argument {@code from}.
     *
     * @throws CommandException if a level is invalid or none is specified
     */
    public static LevelOptions of(CommandRequest request, int from) {
        Consistency read = null;
        Consistency write = null;
        Consistency serial = null;
        int index = from;
        while (index + 1 < request.size()) {
            if (request.is(index, "level")) {
                read = level(request.text(index + 1));
                write = read;
            } else if (request.is(index, "read")) {
                read = level(request.text(index + 1));
            } else if (request.is(index, "write")) {
                write = level(request.text(index + 1));
            } else if (request.is(index, "serial")) {
                serial = serialLevel(request.text(index + 1));
            } else {
                break;
            }
            index += 2;
        }
        check(index != from, "ERR expected a consistency level, such as LEVEL one or WRITE quorum; see MURMUR HELP");
        return new LevelOptions(read, write, serial, index);
    }

    /** Returns the command nested in a MURMUR WITH request. Returns any other request unchanged. */
    public static CommandRequest unwrap(CommandRequest request) {
        if (request.size() < 3 || !request.is(0, "murmur") || !request.is(1, "with")) {
            return request;
        }
        int end = of(request, 2).end();
        return end < request.size() ? request.from(end) : request;
    }

    public static Consistency level(String text) {
        try {
            return Consistency.parse(text);
        } catch (IllegalArgumentException e) {
            throw new CommandException("ERR " + e.getMessage());
        }
    }

    /** Parses SERIAL or LOCAL_SERIAL, and throws a {@link CommandException} for any other text. */
    public static Consistency serialLevel(String text) {
        Consistency level = level(text);
        if (!level.isSerial()) {
            throw new CommandException("ERR the serial level must be SERIAL or LOCAL_SERIAL, not " + level);
        }
        return level;
    }

    /** Returns the given levels, overridden by the levels specified in these options. */
    public Levels applyTo(Levels defaults) {
        return new Levels(
                read == null ? defaults.read() : read,
                write == null ? defaults.write() : write,
                serial == null ? defaults.serial() : serial);
    }
}
