package io.murmur.redis.command.data;

import io.murmur.redis.resp.CommandRefusal;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Glob;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.value.Word;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * HSCAN, SSCAN and ZSCAN: goes through a collection by the hashes of its words. So whatever is there from the first call to the last is met, and nothing has to be remembered.
 */
final class CollectionScan {

    /** Smaller collections are answered as a whole, as in Redis. */
    private static final int WHOLE = 128;

    private static final int MOST = 10_000;

    private final long cursor;
    private long count = 10;
    private @Nullable Glob glob;
    private boolean hasNoValues;

    /** @throws CommandRefusal when the words behind the key are no cursor and options */
    CollectionScan(CommandRequest request) {
        cursor = CommandRequest.integer(request.word(2), "ERR invalid cursor");
        for (int at = 3; at < request.size(); at++) {
            boolean hasNext = at + 1 < request.size();
            if (hasNext && request.is(at, "MATCH")) {
                glob = new Glob(request.word(++at));
            } else if (hasNext && request.is(at, "COUNT")) {
                count = request.integer(++at);
                if (count < 1) {
                    throw CommandRefusal.syntax();
                }
            } else if (request.is(at, "NOVALUES") && request.name().equals("hscan")) {
                hasNoValues = true;
            } else {
                throw CommandRefusal.syntax();
            }
        }
    }

    /** Whether the fields of a hash are wanted alone. */
    boolean hasNoValues() {
        return hasNoValues;
    }

    private static long place(Word word) {
        // Mixed, since the hashes of short words are near one another; 0 is the beginning and the end.
        return ((word.hashCode() * 0x9E3779B97F4A7C15L) >>> 32) + 1;
    }

    /**
     * Returns the next cursor and what was met.
     *
     * @param told what is answered of a word
     */
    Reply of(List<Word> words, Function<Word, List<Reply>> told) {
        long most = Math.min(count, MOST);
        List<Word> ahead = words;
        long next = 0;
        if (words.size() > WHOLE) {
            ahead = words.stream()
                    .filter(word -> place(word) > cursor)
                    .sorted(Comparator.comparingLong(CollectionScan::place))
                    .toList();
            if (ahead.size() > most) {
                next = place(ahead.get((int) most - 1));
                long last = next;
                // Words of one place are told together.
                ahead = ahead.stream().filter(word -> place(word) <= last).toList();
            }
        }
        List<Reply> found = new ArrayList<>();
        for (Word word : ahead) {
            if (glob == null || glob.matches(word.bytes())) {
                found.addAll(told.apply(word));
            }
        }
        return new Reply.Items(List.of(Reply.bulk(Long.toString(next)), new Reply.Items(found)));
    }
}
