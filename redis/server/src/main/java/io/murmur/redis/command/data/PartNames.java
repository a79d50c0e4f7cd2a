package io.murmur.redis.command.data;

import io.murmur.redis.resp.CommandRefusal;
import io.murmur.redis.resp.CommandRequest;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** Names of the parts of a collection, as commands say them that may expire by themselves: behind a word, how many, and each of them. */
enum PartNames {
    FIELDS,
    MEMBERS;

    /** What else stands in a request. */
    interface Option {

        /** Takes the option that begins at this place, and returns the place of its last word; below 0 when there is none. */
        int take(int place);
    }

    private String inText() {
        return name().toLowerCase(Locale.ROOT);
    }

    /**
     * Returns what stands behind the word at this place, to the end of the request.
     *
     * @param words of each part: one, or two with a value
     * @throws CommandRefusal when it is not there, or the number is not theirs
     */
    List<byte[]> toTheEnd(CommandRequest request, int place, int words) {
        if (place + 1 >= request.size() || !request.is(place, name())) {
            throw new CommandRefusal("ERR Mandatory argument " + name() + " is missing or not at the right position");
        }
        long count = count(request, place + 1, "ERR Number of " + inText() + " must be a positive integer");
        if (count * words != request.size() - place - 2) {
            throw new CommandRefusal("ERR The `num" + inText() + "` parameter must match the number of arguments");
        }
        return request.words(place + 2);
    }

    /**
     * Returns them from wherever they stand, and has all else taken as options.
     *
     * @param from the first place where they may
     * @param words as of {@link #toTheEnd}
     * @param noCount the error when their number is none
     * @throws CommandRefusal when they are not there, or are twice, or something is no option
     */
    List<byte[]> among(CommandRequest request, int from, int words, String noCount, Option option) {
        @Nullable List<byte[]> named = null;
        for (int at = from; at < request.size(); at++) {
            if (!request.is(at, name())) {
                int last = option.take(at);
                if (last < 0) {
                    throw new CommandRefusal("ERR unknown argument: " + request.clipped(at));
                }
                at = last;
                continue;
            }
            if (named != null) {
                throw new CommandRefusal("ERR " + name() + " keyword specified multiple times");
            }
            if (at + 1 == request.size()) {
                throw new CommandRefusal(noCount);
            }
            long count = count(request, at + 1, noCount);
            if (count * words > request.size() - at - 2) {
                throw new CommandRefusal("ERR wrong number of arguments");
            }
            named = request.words(at + 2).subList(0, (int) count * words);
            at += 1 + named.size();
        }
        if (named == null) {
            throw new CommandRefusal("ERR missing " + name() + " argument");
        }
        return named;
    }

    private static long count(CommandRequest request, int place, String error) {
        long count = CommandRequest.integer(request.word(place), error);
        if (count < 1) {
            throw new CommandRefusal(error);
        }
        return Math.min(count, Integer.MAX_VALUE);
    }
}
