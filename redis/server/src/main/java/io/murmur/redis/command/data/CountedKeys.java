package io.murmur.redis.command.data;

import io.murmur.redis.resp.CommandRefusal;
import io.murmur.redis.resp.CommandRequest;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Keys of a request that says how many there are.
 *
 * @param end the place behind the last one
 */
record CountedKeys(List<byte[]> keys, int end) {

    /**
     * Parses the number of keys at {@code place}, and the keys.
     *
     * @param tooMany the error if the request has fewer keys than that number
     */
    static CountedKeys of(CommandRequest request, int place, String tooMany) {
        String error = "ERR numkeys should be greater than 0";
        long count = CommandRequest.integer(request.word(place), error);
        if (count < 1) {
            throw new CommandRefusal(error);
        }
        if (count > request.size() - place - 1) {
            throw new CommandRefusal(tooMany);
        }
        int end = place + 1 + (int) count;
        return new CountedKeys(request.words(place + 1).subList(0, (int) count), end);
    }

    /** As {@link #of}, for commands that say it in other words when there are no keys. */
    static CountedKeys ofSortedSets(CommandRequest request, int place) {
        if (request.integer(place) < 1) {
            throw new CommandRefusal("ERR at least 1 input key is needed for '" + request.name() + "' command");
        }
        return of(request, place, CommandRefusal.SYNTAX);
    }

    /**
     * Returns how many are wanted: a number above zero.
     *
     * @throws CommandRefusal when it is none
     */
    static long wanted(CommandRequest request, int place) {
        String error = "ERR count should be greater than 0";
        long count = CommandRequest.integer(request.word(place), error);
        if (count < 1) {
            throw new CommandRefusal(error);
        }
        return count;
    }

    /**
     * Returns what LIMIT says behind the keys; 0 for no limit.
     *
     * @param noted another option, which makes no difference
     */
    long limit(CommandRequest request, @Nullable String noted) {
        long limit = 0;
        for (int at = end; at < request.size(); at++) {
            if (noted != null && request.is(at, noted)) {
                continue;
            }
            if (at + 1 == request.size() || !request.is(at, "LIMIT")) {
                throw CommandRefusal.syntax();
            }
            String error = "ERR LIMIT can't be negative";
            limit = CommandRequest.integer(request.word(++at), error);
            if (limit < 0) {
                throw new CommandRefusal(error);
            }
        }
        return limit;
    }
}
