package io.murmur.redis.command.data;

import io.murmur.redis.resp.CommandRefusal;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.value.Word;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.random.RandomGenerator;

/** Choice of some words by chance, as HRANDFIELD, SRANDMEMBER and ZRANDMEMBER have it. */
final class RandomChoice {

    /** What is not bounded by a collection's size is by this. */
    private static final int MOST = 1 << 20;

    private RandomChoice() {}

    /**
     * Returns the count that a request says.
     *
     * @throws CommandRefusal when it is none, or too great
     */
    static long count(CommandRequest request, int place, boolean isOfPairs) {
        long count = request.negatableInteger(place);
        if (isOfPairs && Math.abs(count) > Long.MAX_VALUE / 2) {
            throw new CommandRefusal("ERR value is out of range");
        }
        return count;
    }

    /** Returns so many different ones; below zero, so many, each by itself. */
    static List<Word> of(List<Word> all, long count, RandomGenerator random) {
        if (all.isEmpty() || count == 0) {
            return List.of();
        }
        if (count > 0) {
            List<Word> shuffled = new ArrayList<>(all);
            int most = (int) Math.min(count, all.size());
            for (int i = 0; i < most; i++) {
                Collections.swap(shuffled, i, i + random.nextInt(all.size() - i));
            }
            return List.copyOf(shuffled.subList(0, most));
        }
        if (count < -MOST) {
            throw new CommandRefusal("ERR more than " + MOST + " at a time");
        }
        List<Word> chosen = new ArrayList<>();
        for (long left = -count; left > 0; left--) {
            chosen.add(all.get(random.nextInt(all.size())));
        }
        return chosen;
    }
}
