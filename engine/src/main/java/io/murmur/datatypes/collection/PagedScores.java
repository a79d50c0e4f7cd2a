package io.murmur.datatypes.collection;

import io.murmur.datatypes.collection.ScoredMembers.Scored;
import io.murmur.datatypes.tree.PagedTree;
import io.murmur.datatypes.tree.Root;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Holds the members of a sorted set in two trees, one for lookups by name and one for ranks and ranges. */
final class PagedScores implements ScoreLayout {

    static final int TREES = 2;
    static final int BY_NAME = 0;
    private static final int BY_SCORE = 1;

    /** Maps the {@link NameKey} of each member to its score. */
    private final PagedTree byName;
    /** Has a {@link NumberKey} for each member. */
    private final PagedTree byScore;

    PagedScores(Root root) {
        this.byName = root.tree(BY_NAME);
        this.byScore = root.tree(BY_SCORE);
    }

    /** Fills the empty trees. */
    void fill(List<Scored> members) {
        fillNames(members);
        Trees.fill(byScore, members, PagedScores::scoreKey, each -> Trees.NO_VALUE);
    }

    private void fillNames(List<Scored> members) {
        Trees.fill(byName, members, each -> NameKey.of(each.member()), each -> scoreValue(each.score()));
    }

    private static byte[] scoreValue(double score) {
        return ByteBuffer.allocate(Double.BYTES).putDouble(score).array();
    }

    /** Decodes a value of {@link #byName}. */
    static double scoreOf(byte[] value) {
        return ByteBuffer.wrap(value).getDouble();
    }

    private static byte[] scoreKey(Scored scored) {
        return NumberKey.of(flipIfNegative(Double.doubleToLongBits(scored.score())), scored.member());
    }

    private static Scored scored(byte[] key) {
        return new Scored(NumberKey.name(key), Double.longBitsToDouble(flipIfNegative(NumberKey.number(key))));
    }

    /** Converts between the bits of a double and a long with the same order, in either direction. */
    private static long flipIfNegative(long bits) {
        return bits < 0 ? bits ^ Long.MAX_VALUE : bits;
    }

    @Override
    public int size() {
        return Math.toIntExact(byScore.size());
    }

    @Override
    public @Nullable Double score(BinaryString member) {
        return score(NameKey.of(member));
    }

    private @Nullable Double score(byte[] nameKey) {
        byte[] value = byName.get(nameKey);
        return value == null ? null : (Double) scoreOf(value);
    }

    @Override
    public @Nullable Double put(BinaryString member, double score) {
        byte[] nameKey = NameKey.of(member);
        Double previous = score(nameKey);
        byte[] key = scoreKey(new Scored(member, score));
        if (previous == null) {
            byScore.put(key, Trees.NO_VALUE);
        } else if (previous != score) {
            byScore.replace(scoreKey(new Scored(member, previous)), key, Trees.NO_VALUE);
        } else {
            return previous;
        }
        byName.put(nameKey, scoreValue(score));
        return previous;
    }

    @Override
    public boolean remove(BinaryString member) {
        Double score = score(member);
        if (score != null) {
            byScore.remove(scoreKey(new Scored(member, score)));
            byName.remove(NameKey.of(member));
        }
        return score != null;
    }

    @Override
    public int countBefore(Scored position) {
        return (int) byScore.lowerBound(scoreKey(position));
    }

    @Override
    public List<Scored> range(int from, int to) {
        return Trees.keys(byScore, from, to, PagedScores::scored);
    }

    /** Removes a range of ranks. Reads either the removed or the remaining members, whichever are fewer. */
    @Override
    public void removeRange(int from, int to) {
        if (to - from > size() / 2) {
            byScore.removeRange(from, to);
            byName.removeRange(0, byName.size());
            fillNames(range(0, size()));
        } else {
            List<byte[]> keys = NameKey.ofAll(names(from, to));
            byName.prefetch(keys, false);
            keys.forEach(byName::remove);
            byScore.removeRange(from, to);
        }
    }

    @Override
    public List<BinaryString> namesAt(long[] ranks) {
        byName.prefetchRanks(ranks, false);
        return Trees.atRanks(ranks, rank -> NameKey.name(byName.keyAt(rank)));
    }

    @Override
    public ScanPage<BinaryString> scan(long cursor, int count) {
        return NameScan.ofPaged(List.of(byName), cursor, count);
    }

    @Override
    public void prefetch(Collection<BinaryString> names, boolean withValues) {
        byName.prefetch(NameKey.ofAll(names), true);
    }

    @Override
    public void prefetchForChange(Collection<BinaryString> names) {
        byScore.prefetch(currentScoreKeys(names), false);
    }

    @Override
    public void prefetchForPut(List<Scored> members) {
        List<byte[]> keys =
                currentScoreKeys(members.stream().map(Scored::member).toList());
        members.forEach(each -> keys.add(scoreKey(each)));
        byScore.prefetch(keys, false);
    }

    @Override
    public void prefetchPositions(List<Scored> positions) {
        byScore.prefetch(positions.stream().map(PagedScores::scoreKey).toList(), false);
    }

    private List<byte[]> currentScoreKeys(Collection<BinaryString> names) {
        prefetch(names, true);
        List<byte[]> keys = new ArrayList<>();
        for (BinaryString name : names) {
            Double score = score(name);
            if (score != null) {
                keys.add(scoreKey(new Scored(name, score)));
            }
        }
        return keys;
    }
}
