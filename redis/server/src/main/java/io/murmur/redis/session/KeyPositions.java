package io.murmur.redis.session;

import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.CommandRequest;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Describes which arguments of a command are keys: a range with a step, as in Redis' {@code COMMAND} reply, or a
 * {@code numkeys} argument followed by keys.
 *
 * @param first the index of the first key, where 1 follows the command name; 0 if there is no range
 * @param last the index of the last key; negative values count from the end, so -1 is the last argument
 * @param step the distance between keys; at least 1 if there are keys
 * @param count the index of the {@code numkeys} argument, or 0 if there is none
 * @param option an option after the range that names one more key, or null
 * @param patterns options that take a key pattern, such as {@code BY} in {@code SORT}; those keys are only known during
 *     execution
 * @param followStreamsKeyword whether the keys are instead the first half of the arguments after {@code STREAMS}
 */
public record KeyPositions(
        int first,
        int last,
        int step,
        int count,
        @Nullable KeyOption option,
        List<String> patterns,
        boolean followStreamsKeyword) {

    public static final KeyPositions NONE = new KeyPositions(0, 0, 0);
    public static final KeyPositions ONE = new KeyPositions(1, 1, 1);
    public static final KeyPositions TWO = new KeyPositions(1, 2, 1);
    /** Every argument after the command name is a key. */
    public static final KeyPositions ALL = new KeyPositions(1, -1, 1);
    /** The arguments are alternating keys and values. */
    public static final KeyPositions PAIRS = new KeyPositions(1, -1, 2);
    /** The key is the first argument after the subcommand. */
    public static final KeyPositions AFTER_SUBCOMMAND = new KeyPositions(2, 2, 1);

    /** The keys of {@code XREAD} and {@code XREADGROUP}. */
    public static final KeyPositions STREAMS = new KeyPositions(0, 0, 0, 0, null, List.of(), true);

    public KeyPositions(int first, int last, int step) {
        this(first, last, step, 0);
    }

    public KeyPositions(int first, int last, int step, int count) {
        this(first, last, step, count, null, List.of(), false);
    }

    /** Describes keys that follow a {@code numkeys} argument at the given index. */
    public static KeyPositions counted(int count) {
        return new KeyPositions(0, 0, 1, count);
    }

    /** Returns a copy that also includes the key of an option. */
    public KeyPositions with(KeyOption named) {
        return new KeyPositions(first, last, step, count, named, patterns, followStreamsKeyword);
    }

    /** Returns a copy in which the given options take key patterns. */
    public KeyPositions withPatterns(String... options) {
        return new KeyPositions(first, last, step, count, option, List.of(options), followStreamsKeyword);
    }

    /** Returns whether all keys of the command can be determined from its arguments. */
    public boolean coversAllKeys() {
        return patterns.isEmpty();
    }

    /**
     * Returns the keys plus the request's key patterns. A pattern has the same prefix as the keys that it expands to.
     */
    public List<byte[]> withPatterns(List<byte[]> keys, CommandRequest request) {
        if (coversAllKeys()) {
            return keys;
        }
        List<byte[]> all = new ArrayList<>(keys);
        for (int index = last + 1; index + 1 < request.size(); index++) {
            int at = index;
            if (patterns.stream().anyMatch(option -> request.is(at, option))
                    && request.truncated(index + 1).contains("*")) {
                all.add(request.argument(index + 1));
            }
        }
        return all;
    }

    /** Returns whether the command can have keys. */
    public boolean hasKeys() {
        return first != 0 || count != 0 || followStreamsKeyword;
    }

    /** Extracts the keys from a request whose arity has been checked. */
    public List<byte[]> of(CommandRequest request) {
        if (!hasKeys()) {
            return List.of();
        }
        if (followStreamsKeyword) {
            return streamKeys(request);
        }
        if (first == last && count == 0 && option == null && first < request.size()) {
            return List.of(request.argument(first));
        }
        List<byte[]> keys = new ArrayList<>();
        if (first != 0) {
            int end = last < 0 ? request.size() + last : Math.min(last, request.size() - 1);
            for (int index = first; index <= end; index += step) {
                keys.add(request.argument(index));
            }
        }
        if (count != 0) {
            long number = number(request);
            for (int index = count + 1;
                    keys.size() < number + (first == 0 ? 0 : 1) && index < request.size();
                    index += step) {
                keys.add(request.argument(index));
            }
        }
        byte[] named = option == null ? null : option.key(request);
        if (named != null) {
            keys.add(named);
        }
        return keys;
    }

    private static List<byte[]> streamKeys(CommandRequest request) {
        for (int index = 1; index < request.size(); index++) {
            if (request.is(index, "STREAMS")) {
                List<byte[]> keysAndIds = request.arguments(index + 1);
                return keysAndIds.subList(0, keysAndIds.size() / 2);
            }
            if (request.is(index, "GROUP")) {
                // The group or the consumer may be named "streams".
                index += 2;
            }
        }
        return List.of();
    }

    /** Parses {@code numkeys}. Returns 0 if it is invalid, leaving the error to the command's handler. */
    private long number(CommandRequest request) {
        try {
            return request.integer(count);
        } catch (CommandException e) {
            return 0;
        }
    }
}
