package io.murmur.datatypes.collection;

import io.murmur.datatypes.tree.BinarySearch;
import io.murmur.datatypes.tree.PageContext;
import io.murmur.datatypes.tree.Root;
import io.murmur.model.Cell;
import io.murmur.model.Limits;
import io.murmur.model.TypedValue.Kind;
import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A decoded sorted set. Members are ordered by score, with ties broken lexicographically. Ranks start at 0. Ranges
 * include {@code from}, exclude {@code to} and must be within the set. Not thread-safe.
 */
public final class ScoredMembers extends NamedElements {

    /** A member and its score, which is a number or an infinity. */
    public record Scored(BinaryString member, double score) {}

    private ScoreLayout layout;

    private ScoredMembers(ScoreLayout layout, @Nullable Root root, PageContext pages) {
        super(root, pages);
        this.layout = layout;
    }

    /** Creates an empty sorted set. */
    public static ScoredMembers empty(PageContext pages) {
        return new ScoredMembers(new FlatScores(), null, pages);
    }

    /** Decodes a cell, as specified by {@link StoredCollection.Decoder#of}. */
    public static ScoredMembers of(Cell.@Nullable Live cell, long nowMillis, PageContext pages) {
        if (cell == null) {
            return empty(pages);
        }
        if (hasKind(cell, Kind.PAGED_SORTED_SET)) {
            Root root = Root.decode(cell.value(), pages);
            return new ScoredMembers(new PagedScores(root), root, pages);
        }
        FlatScores scores = new FlatScores();
        WireReader in = flatContent(cell, Kind.SORTED_SET);
        while (in.remaining() > 0) {
            double score = Double.longBitsToDouble(in.readLong());
            scores.put(new BinaryString(in.readBytes(Limits.VALUE_CEILING_BYTES)), score);
        }
        return new ScoredMembers(scores, null, pages);
    }

    @Override
    NameLayout layout() {
        return layout;
    }

    @Override
    Kind flatKind() {
        return Kind.SORTED_SET;
    }

    @Override
    void writeFlat(WireWriter out) {
        sorted().forEach(each -> {
            out.writeLong(Double.doubleToLongBits(each.score));
            out.writeBytes(each.member.bytes(), Limits.VALUE_CEILING_BYTES);
        });
    }

    @Override
    Root convertToPages(PageContext context) {
        Root root = Root.create(Kind.PAGED_SORTED_SET, PagedScores.TREES, context);
        PagedScores paged = new PagedScores(root);
        paged.fill(sorted());
        layout = paged;
        return root;
    }

    // ---- reads

    /** Returns all members in ascending order. */
    public List<Scored> sorted() {
        return range(0, size());
    }

    /** Returns a range of ranks in ascending order. Later changes do not affect the list. */
    public List<Scored> range(int from, int to) {
        return layout.range(from, to);
    }

    private Scored at(int rank) {
        return range(rank, rank + 1).getFirst();
    }

    /** Returns up to {@code count} members with the lowest or highest scores, the most extreme first. */
    public List<Scored> peek(boolean isMin, long count) {
        int length = (int) Math.min(count, size());
        return isMin ? range(0, length) : range(size() - length, size()).reversed();
    }

    /** Returns a member's score, or null if the member does not exist. */
    public @Nullable Double score(BinaryString member) {
        return layout.score(member);
    }

    /** Returns a member's rank, or -1 if the member does not exist. */
    public int rank(BinaryString member) {
        Double score = score(member);
        return score == null ? -1 : layout.countBefore(new Scored(member, score));
    }

    /** Requests the pages for counting the members below each of several scores. */
    public void prefetchScores(List<Double> scores) {
        layout.prefetchPositions(scores.stream()
                .map(score -> new Scored(BinaryString.EMPTY, score))
                .toList());
    }

    /** Counts the members whose score is less than {@code score}, or optionally equal to it. */
    public int countBelow(double score, boolean orEqual) {
        if (score == (orEqual ? Double.POSITIVE_INFINITY : Double.NEGATIVE_INFINITY)) {
            return orEqual ? size() : 0;
        }
        return layout.countBefore(new Scored(BinaryString.EMPTY, normalized(orEqual ? Math.nextUp(score) : score)));
    }

    /**
     * Counts the members that are lexicographically less than {@code member}, or optionally equal to it. The result is
     * unspecified if the scores put the members in another order than their names.
     */
    public int countBelow(BinaryString member, boolean orEqual) {
        BinaryString bound =
                orEqual ? new BinaryString(Arrays.copyOf(member.bytes(), member.bytes().length + 1)) : member;
        int size = size();
        if (size > 0 && at(0).score == at(size - 1).score) {
            return layout.countBefore(new Scored(bound, at(0).score));
        }
        return BinarySearch.lowerBound(0, size, rank -> at(rank).member.compareTo(bound) < 0);
    }

    /** Converts -0.0 to 0.0, as Redis does. */
    private static double normalized(double score) {
        return score + 0.0;
    }

    // ---- changes

    /** Sets a member's score, which must not be NaN, and returns whether the member is new. */
    public boolean put(BinaryString member, double score) {
        Double previous = layout.put(member, normalized(score));
        if (previous == null || previous != score) {
            markChanged();
        }
        return previous == null;
    }

    /** Sets the scores of several members. */
    public void putAll(List<Scored> members) {
        prefetchForPut(members);
        members.forEach(each -> put(each.member, each.score));
    }

    /** Requests the pages for setting several scores together. */
    public void prefetchForPut(List<Scored> members) {
        if (members.size() > 1) {
            layout.prefetchForPut(members);
        }
    }

    @Override
    public boolean remove(BinaryString member) {
        boolean existed = layout.remove(member);
        if (existed) {
            markChanged();
        }
        return existed;
    }

    /** Removes a range of ranks. */
    public void removeRange(int from, int to) {
        if (from < to) {
            layout.removeRange(from, to);
            markChanged();
        }
    }

    /** Removes and returns the members that {@link #peek} returns. */
    public List<Scored> pop(boolean isMin, long count) {
        List<Scored> popped = peek(isMin, count);
        int from = isMin ? 0 : size() - popped.size();
        removeRange(from, from + popped.size());
        return popped;
    }
}
