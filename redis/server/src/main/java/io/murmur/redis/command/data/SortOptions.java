package io.murmur.redis.command.data;

import io.murmur.redis.resp.CommandRefusal;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.value.Word;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Options of a SORT, and the order that follows from them. */
final class SortOptions {

    private boolean isDescending;
    private boolean isAlphabetic;
    private long first;
    private long count = -1;
    private @Nullable SortPattern by;
    private byte @Nullable [] target;
    private final List<SortPattern> wanted = new ArrayList<>();

    /** @throws CommandRefusal when they are no options of it */
    SortOptions(CommandRequest request, boolean mayStore) {
        for (int place = 2; place < request.size(); place++) {
            int left = request.size() - place - 1;
            if (request.is(place, "ASC")) {
                isDescending = false;
            } else if (request.is(place, "DESC")) {
                isDescending = true;
            } else if (request.is(place, "ALPHA")) {
                isAlphabetic = true;
            } else if (request.is(place, "LIMIT") && left >= 2) {
                first = request.integer(++place);
                count = request.integer(++place);
            } else if (request.is(place, "STORE") && mayStore && left >= 1) {
                target = request.word(++place);
            } else if (request.is(place, "BY") && left >= 1) {
                by = new SortPattern(request.word(++place));
            } else if (request.is(place, "GET") && left >= 1) {
                wanted.add(new SortPattern(request.word(++place)));
            } else {
                throw CommandRefusal.syntax();
            }
        }
    }

    /** Returns the key that takes the result; null when it is answered. */
    byte @Nullable [] target() {
        return target;
    }

    /** Returns what is told of each element: the element itself when nothing is said. */
    List<SortPattern> wanted() {
        return wanted;
    }

    /** Returns what the elements are ordered by; null for themselves, or for no order. */
    @Nullable
    SortPattern weights() {
        return by != null && by.hasStar() ? by : null;
    }

    /** Returns whether elements stay in the order that they have. */
    boolean leavesOrder() {
        return by != null && !by.hasStar();
    }

    /** Returns the elements in their own order, or in that from their end. */
    List<Word> unsorted(List<Word> elements) {
        List<Word> all = new ArrayList<>(elements);
        if (isDescending) {
            Collections.reverse(all);
        }
        return part(all);
    }

    /**
     * Returns the elements of a set in an order that is the same each time, although none is asked for.
     *
     * @see #unsorted
     */
    List<Word> unsortedSet(List<Word> members) {
        return sorted(members, Comparator.naturalOrder());
    }

    /** An element, and what it is ordered by. */
    private record Weighed(Word element, @Nullable Word weight, double score) {}

    /**
     * Returns the elements in the order that is asked for.
     *
     * @param weights one for each element, null where there is none
     * @throws CommandRefusal when a weight is no number and has to be one
     */
    List<Word> sorted(List<Word> elements, List<byte @Nullable []> weights) {
        List<Weighed> all = new ArrayList<>(elements.size());
        for (int i = 0; i < elements.size(); i++) {
            byte[] weight = weights.get(i);
            all.add(new Weighed(
                    elements.get(i),
                    weight == null ? null : new Word(weight),
                    isAlphabetic || weight == null ? 0 : score(weight)));
        }
        Comparator<Weighed> order = isAlphabetic
                ? Comparator.comparing(Weighed::weight, Comparator.nullsFirst(Comparator.naturalOrder()))
                : Comparator.comparingDouble(Weighed::score).thenComparing(Weighed::element);
        return sorted(all, order).stream().map(Weighed::element).toList();
    }

    private static double score(byte[] weight) {
        Double score = ScoreRange.number(weight);
        if (score == null) {
            throw new CommandRefusal("ERR One or more scores can't be converted into double");
        }
        // Both zeros are one.
        return score + 0.0;
    }

    private <T> List<T> sorted(List<T> all, Comparator<T> order) {
        List<T> sorted = new ArrayList<>(all);
        sorted.sort(isDescending ? order.reversed() : order);
        return part(sorted);
    }

    /** What LIMIT leaves. */
    private <T> List<T> part(List<T> all) {
        int from = (int) Math.min(Math.max(first, 0), all.size());
        int most = all.size() - from;
        return all.subList(from, from + (count < 0 ? most : (int) Math.min(count, most)));
    }
}
