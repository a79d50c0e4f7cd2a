package io.murmur.redis.command.data;

import static io.murmur.redis.resp.CommandException.check;
import static io.murmur.redis.resp.CommandException.checkSyntax;

import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.CommandRequest;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The keys that follow a {@code numkeys} argument.
 *
 * @param end the index of the first argument after the keys
 */
record CountedKeys(List<byte[]> keys, int end) {

    /**
     * Parses the number of keys at {@code index}, and the keys.
     *
     * @param tooMany the error if the request has fewer keys than that number
     */
    static CountedKeys of(CommandRequest request, int index, String tooMany) {
        long count = request.integerAtLeast(index, 1, "ERR numkeys should be greater than 0");
        check(count <= request.size() - index - 1, tooMany);
        int end = index + 1 + (int) count;
        return new CountedKeys(request.arguments(index + 1).subList(0, (int) count), end);
    }

    /** Parses the keys like {@link #of}, with the error messages of Redis' sorted-set commands. */
    static CountedKeys ofSortedSets(CommandRequest request, int index) {
        if (request.integer(index) < 1) {
            throw new CommandException("ERR at least 1 input key is needed for '" + request.name() + "' command");
        }
        return of(request, index, CommandException.SYNTAX);
    }

    /**
     * Parses a count argument.
     *
     * @throws CommandException if it is not a positive integer
     */
    static long parseCount(CommandRequest request, int index) {
        return request.integerAtLeast(index, 1, "ERR count should be greater than 0");
    }

    /**
     * Parses the LIMIT option after the keys. Returns 0 for no limit.
     *
     * @param ignoredOption an option to accept and ignore, or null
     */
    long limit(CommandRequest request, @Nullable String ignoredOption) {
        long limit = 0;
        for (int at = end; at < request.size(); at++) {
            if (ignoredOption != null && request.is(at, ignoredOption)) {
                continue;
            }
            checkSyntax(at + 1 != request.size() && request.is(at, "LIMIT"));
            limit = request.integerAtLeast(++at, 0, "ERR LIMIT can't be negative");
        }
        return limit;
    }
}
