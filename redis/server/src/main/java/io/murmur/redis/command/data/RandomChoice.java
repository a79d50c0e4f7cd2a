package io.murmur.redis.command.data;

import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.value.BinaryString;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.random.RandomGenerator;

/** Selects random elements for HRANDFIELD, SRANDMEMBER, SPOP and ZRANDMEMBER. */
final class RandomChoice {

    /** Limits the reply size for a negative count, which the collection's size does not bound. */
    private static final int MAX_COUNT = 1 << 20;

    private RandomChoice() {}

    /**
     * Parses the count argument.
     *
     * @throws CommandException if it is not an integer or is out of range
     */
    static long count(CommandRequest request, int index, boolean returnsPairs) {
        long count = request.negatableInteger(index);
        if (returnsPairs && Math.abs(count) > Long.MAX_VALUE / 2) {
            throw new CommandException("ERR value is out of range");
        }
        return count;
    }

    /**
     * Returns up to {@code count} distinct elements. A negative count selects {@code -count} elements with replacement.
     */
    static List<BinaryString> of(List<BinaryString> all, long count, RandomGenerator random) {
        if (all.isEmpty() || count == 0) {
            return List.of();
        }
        if (count > 0) {
            List<BinaryString> shuffled = new ArrayList<>(all);
            int max = (int) Math.min(count, all.size());
            for (int i = 0; i < max; i++) {
                Collections.swap(shuffled, i, i + random.nextInt(all.size() - i));
            }
            return List.copyOf(shuffled.subList(0, max));
        }
        if (count < -MAX_COUNT) {
            throw new CommandException("ERR cannot return more than " + MAX_COUNT + " random elements");
        }
        List<BinaryString> chosen = new ArrayList<>();
        for (long left = -count; left > 0; left--) {
            chosen.add(all.get(random.nextInt(all.size())));
        }
        return chosen;
    }
}
