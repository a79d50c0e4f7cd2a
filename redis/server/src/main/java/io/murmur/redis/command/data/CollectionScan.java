package io.murmur.redis.command.data;

import io.murmur.model.Glob;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.value.BinaryString;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Implements HSCAN, SSCAN and ZSCAN. Iterates in order of element hash, so it needs no server-side state and returns
 * every element that is present throughout the scan.
 */
final class CollectionScan {

    /** Collections up to this size are returned in one reply, as in Redis. */
    private static final int SINGLE_PAGE_SIZE = 128;

    private static final int MAX_COUNT = 10_000;

    private final long cursor;
    private long count = 10;
    private @Nullable Glob glob;
    private boolean hasNoValues;

    /**
     * Parses the cursor and options.
     *
     * @throws CommandException if an argument is invalid
     */
    CollectionScan(CommandRequest request) {
        cursor = CommandRequest.integer(request.argument(2), "ERR invalid cursor");
        for (int index = 3; index < request.size(); index++) {
            boolean hasNext = index + 1 < request.size();
            if (hasNext && request.is(index, "MATCH")) {
                glob = CommandRequest.glob(request.argument(++index));
            } else if (hasNext && request.is(index, "COUNT")) {
                count = request.integer(++index);
                if (count < 1) {
                    throw CommandException.syntax();
                }
            } else if (request.is(index, "NOVALUES") && request.name().equals("hscan")) {
                hasNoValues = true;
            } else {
                throw CommandException.syntax();
            }
        }
    }

    /** Returns whether HSCAN was given the NOVALUES option. */
    boolean hasNoValues() {
        return hasNoValues;
    }

    private static long position(BinaryString element) {
        // Mix the hash, because hash codes of short strings cluster. Cursor 0 is reserved for the start and end.
        return ((element.hashCode() * 0x9E3779B97F4A7C15L) >>> 32) + 1;
    }

    /**
     * Builds the reply: the next cursor and one page of elements.
     *
     * @param toReplies converts an element to its reply items
     */
    Reply nextPage(List<BinaryString> elements, Function<BinaryString, List<Reply>> toReplies) {
        long max = Math.min(count, MAX_COUNT);
        List<BinaryString> ahead = elements;
        long next = 0;
        if (elements.size() > SINGLE_PAGE_SIZE) {
            ahead = elements.stream()
                    .filter(element -> position(element) > cursor)
                    .sorted(Comparator.comparingLong(CollectionScan::position))
                    .toList();
            if (ahead.size() > max) {
                next = position(ahead.get((int) max - 1));
                long last = next;
                // Elements with equal hashes must be returned in the same page.
                ahead = ahead.stream()
                        .filter(element -> position(element) <= last)
                        .toList();
            }
        }
        List<Reply> found = new ArrayList<>();
        for (BinaryString element : ahead) {
            if (glob == null || glob.matches(element.bytes())) {
                found.addAll(toReplies.apply(element));
            }
        }
        return new Reply.Array(List.of(Reply.bulk(Long.toString(next)), new Reply.Array(found)));
    }
}
