package io.murmur.redis.command.data;

import static io.murmur.redis.resp.CommandException.check;

import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.CommandRequest;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** Parses a FIELDS or MEMBERS clause: the keyword, a count, and that many elements. */
enum ElementClause {
    FIELDS,
    MEMBERS;

    /** Parses a command's options that come before or after its FIELDS or MEMBERS clause. */
    interface OptionParser {

        /** Consumes the option at an index. Returns the index of its last argument, or -1 if it is not recognized. */
        int parse(int index);
    }

    private String lowercaseName() {
        return name().toLowerCase(Locale.ROOT);
    }

    /**
     * Parses a clause that extends from the given index to the end of the request, and returns its elements.
     *
     * @param argsPerElement the number of arguments per element: 1, or 2 for field-value pairs
     * @throws CommandException if the keyword is missing or the count does not match
     */
    List<byte[]> parseTrailing(CommandRequest request, int index, int argsPerElement) {
        if (index + 1 >= request.size() || !request.is(index, name())) {
            throw new CommandException("ERR Mandatory argument " + name() + " is missing or not at the right position");
        }
        long count = count(request, index + 1, "ERR Number of " + lowercaseName() + " must be a positive integer");
        if (count * argsPerElement != request.size() - index - 2) {
            throw new CommandException(
                    "ERR The `num" + lowercaseName() + "` parameter must match the number of arguments");
        }
        return request.arguments(index + 2);
    }

    /**
     * Parses a clause at any position, and passes all other arguments to {@code option}.
     *
     * @param from the index of the first argument to parse
     * @param argsPerElement the number of arguments per element
     * @param countError the error message for an invalid count
     * @throws CommandException if the clause is missing or repeated, or an option is unknown
     */
    List<byte[]> parseWithOptions(
            CommandRequest request, int from, int argsPerElement, String countError, OptionParser option) {
        @Nullable List<byte[]> elements = null;
        for (int at = from; at < request.size(); at++) {
            if (!request.is(at, name())) {
                int last = option.parse(at);
                if (last < 0) {
                    throw new CommandException("ERR unknown argument: " + request.truncated(at));
                }
                at = last;
                continue;
            }
            if (elements != null) {
                throw new CommandException("ERR " + name() + " keyword specified multiple times");
            }
            check(at + 1 != request.size(), countError);
            long count = count(request, at + 1, countError);
            check(count * argsPerElement <= request.size() - at - 2, "ERR wrong number of arguments");
            elements = request.arguments(at + 2).subList(0, (int) count * argsPerElement);
            at += 1 + elements.size();
        }
        if (elements == null) {
            throw new CommandException("ERR missing " + name() + " argument");
        }
        return elements;
    }

    private static long count(CommandRequest request, int index, String error) {
        return Math.min(request.integerAtLeast(index, 1, error), Integer.MAX_VALUE);
    }
}
