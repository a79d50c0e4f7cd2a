package io.murmur.datatypes.operation;

import io.murmur.datatypes.collection.RankRange;
import io.murmur.datatypes.collection.ScoredMembers;
import io.murmur.datatypes.collection.ScoredMembers.Scored;
import io.murmur.datatypes.tree.BinarySearch;
import io.murmur.protocol.ClientReply.Elements;
import io.murmur.protocol.ViewElement;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;

/** Applies the operations of a sorted-set view. */
final class SortedSetOperations {
    private SortedSetOperations() {}

    static Elements apply(ScoredMembers set, Arguments arguments) {
        int size = set.size();
        return switch (arguments.type()) {
            case SORTED_SET_SIZE -> Elements.of(size);
            case SORTED_SET_SCORE -> {
                Double score = set.score(arguments.name());
                yield result(score == null ? List.of() : List.of(new Scored(arguments.name(), score)));
            }
            case SORTED_SET_RANK -> Elements.of(set.rank(arguments.name()));
            case SORTED_SET_REVERSE_RANK -> {
                int rank = set.rank(arguments.name());
                yield Elements.of(rank < 0 ? rank : size - 1 - rank);
            }
            case SORTED_SET_RANGE -> result(read(set, arguments.batch(size, false)));
            case SORTED_SET_REVERSE_RANGE ->
                result(read(set, arguments.batch(size, true)).reversed());
            case SORTED_SET_COUNT -> Elements.of(byScore(set, arguments).length());
            case SORTED_SET_SCAN -> scan(set, arguments);
            case SORTED_SET_ADD -> {
                set.putAll(arguments.elements().stream()
                        .map(member -> new Scored(Arguments.nameOf(member), Arguments.checkScore(member.score())))
                        .toList());
                yield Elements.of(set.size() - size);
            }
            case SORTED_SET_INCREMENT -> {
                double sum = Objects.requireNonNullElse(set.score(arguments.name()), 0.0)
                        + arguments.element(0).score();
                set.put(arguments.name(), Arguments.checkScore(sum));
                yield Elements.of(Double.doubleToLongBits(sum));
            }
            case SORTED_SET_REMOVE -> Elements.of(set.removeAll(arguments.names()));
            case SORTED_SET_REMOVE_RANGE -> remove(set, arguments.range(size));
            case SORTED_SET_REMOVE_BY_SCORE -> remove(set, byScore(set, arguments));
            case SORTED_SET_POP_MIN -> result(set.pop(true, 1));
            case SORTED_SET_POP_MAX -> result(set.pop(false, 1));
            default -> throw new IllegalArgumentException("not a sorted-set operation: " + arguments.type());
        };
    }

    private static RankRange byScore(ScoredMembers set, Arguments arguments) {
        return RankRange.of(set.countBelow(arguments.score(0), false), set.countBelow(arguments.score(1), true));
    }

    private static List<Scored> read(ScoredMembers set, RankRange range) {
        return set.range(range.from(), range.to());
    }

    private static Elements remove(ScoredMembers set, RankRange range) {
        set.removeRange(range.from(), range.to());
        return Elements.of(range.length());
    }

    private static Elements scan(ScoredMembers set, Arguments arguments) {
        int from = arguments.elements().isEmpty()
                ? set.countBelow(arguments.score(1), false)
                : countUpTo(set, arguments.element(0));
        int matching = Math.max(0, set.countBelow(arguments.score(2), true) - from);
        int count = Math.min(matching, arguments.count());
        return Elements.of(
                matching - count, result(set.range(from, from + count)).elements());
    }

    /** Returns the rank that follows a score and member, even if that member has been moved or removed. */
    private static int countUpTo(ScoredMembers set, ViewElement last) {
        int low = set.countBelow(Arguments.checkScore(last.score()), false);
        int high = set.countBelow(last.score(), true);
        return BinarySearch.lowerBound(low, high, rank -> {
            byte[] member = set.range(rank, rank + 1).getFirst().member().bytes();
            return Arrays.compareUnsigned(member, last.name()) <= 0;
        });
    }

    private static Elements result(List<Scored> members) {
        return Elements.of(members.stream()
                .map(scored -> ViewElement.scored(scored.member().bytes(), scored.score()))
                .toList());
    }
}
