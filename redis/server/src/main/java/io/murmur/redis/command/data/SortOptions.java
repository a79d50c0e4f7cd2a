package io.murmur.redis.command.data;

import static io.murmur.redis.resp.CommandException.require;

import io.murmur.datatypes.collection.BinaryString;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.CommandRequest;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Parses the options of SORT, and orders elements accordingly. */
final class SortOptions {

    private boolean isDescending;
    private boolean isAlphabetic;
    private long offset;
    private long count = -1;
    private @Nullable SortPattern by;
    private byte @Nullable [] target;
    private final List<SortPattern> getPatterns = new ArrayList<>();

    /**
     * Parses a request.
     *
     * @throws CommandException if an option is invalid
     */
    SortOptions(CommandRequest request, boolean mayStore) {
        for (int index = 2; index < request.size(); index++) {
            int left = request.size() - index - 1;
            if (request.is(index, "ASC")) {
                isDescending = false;
            } else if (request.is(index, "DESC")) {
                isDescending = true;
            } else if (request.is(index, "ALPHA")) {
                isAlphabetic = true;
            } else if (request.is(index, "LIMIT") && left >= 2) {
                offset = request.integer(++index);
                count = request.integer(++index);
            } else if (request.is(index, "STORE") && mayStore && left >= 1) {
                target = request.argument(++index);
            } else if (request.is(index, "BY") && left >= 1) {
                by = new SortPattern(request.argument(++index));
            } else if (request.is(index, "GET") && left >= 1) {
                getPatterns.add(new SortPattern(request.argument(++index)));
            } else {
                throw CommandException.syntax();
            }
        }
    }

    /** Returns the STORE destination, or null if the result is returned to the client. */
    byte @Nullable [] target() {
        return target;
    }

    /** Returns the GET patterns. If there are none, SORT returns the elements themselves. */
    List<SortPattern> getPatterns() {
        return getPatterns;
    }

    /** Returns the BY pattern, or null if elements are compared directly or are not sorted. */
    @Nullable
    SortPattern weights() {
        return by != null && by.hasStar() ? by : null;
    }

    /** Returns whether sorting is skipped because the BY pattern has no wildcard. */
    boolean skipsSorting() {
        return by != null && !by.hasStar();
    }

    /** Applies DESC and LIMIT to the elements without sorting them. */
    List<BinaryString> unsorted(List<BinaryString> elements) {
        return applyLimit(isDescending ? elements.reversed() : elements);
    }

    /**
     * Puts set members in a deterministic order when the request skips sorting.
     *
     * @see #unsorted
     */
    List<BinaryString> unsortedSet(List<BinaryString> members) {
        return sorted(members, Comparator.naturalOrder());
    }

    /** An element and its sort key. */
    private record Weighted(BinaryString element, @Nullable BinaryString weight, double score) {}

    /**
     * Sorts the elements by weight and applies LIMIT.
     *
     * @param weights one weight per element; null for a missing weight
     * @throws CommandException if the sort is numeric and a weight is not a number
     */
    List<BinaryString> sorted(List<BinaryString> elements, List<byte @Nullable []> weights) {
        List<Weighted> all = new ArrayList<>(elements.size());
        for (int i = 0; i < elements.size(); i++) {
            byte[] weight = weights.get(i);
            all.add(new Weighted(
                    elements.get(i),
                    weight == null ? null : new BinaryString(weight),
                    isAlphabetic || weight == null ? 0 : score(weight)));
        }
        Comparator<Weighted> order = isAlphabetic
                ? Comparator.comparing(Weighted::weight, Comparator.nullsFirst(Comparator.naturalOrder()))
                : Comparator.comparingDouble(Weighted::score).thenComparing(Weighted::element);
        return sorted(all, order).stream().map(Weighted::element).toList();
    }

    private static double score(byte[] weight) {
        Double score = require(ScoreRange.number(weight), "ERR One or more scores can't be converted into double");
        // Normalizes -0.0 to 0.0.
        return score + 0.0;
    }

    private <T> List<T> sorted(List<T> all, Comparator<T> order) {
        List<T> sorted = new ArrayList<>(all);
        sorted.sort(isDescending ? order.reversed() : order);
        return applyLimit(sorted);
    }

    private <T> List<T> applyLimit(List<T> all) {
        int from = (int) Math.min(Math.max(offset, 0), all.size());
        int max = all.size() - from;
        return all.subList(from, from + (count < 0 ? max : (int) Math.min(count, max)));
    }
}
