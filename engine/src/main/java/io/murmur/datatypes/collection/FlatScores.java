package io.murmur.datatypes.collection;

import io.murmur.datatypes.collection.ScoredMembers.Scored;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Holds all members of a sorted set in memory, and sorts them on demand. */
final class FlatScores implements ScoreLayout {

    private static final Comparator<Scored> ORDER =
            Comparator.comparingDouble(Scored::score).thenComparing(Scored::member);

    private final Map<BinaryString, Double> scores = new LinkedHashMap<>();
    private @Nullable List<Scored> sorted;

    private List<Scored> sorted() {
        if (sorted == null) {
            List<Scored> all = new ArrayList<>(scores.size());
            scores.forEach((member, score) -> all.add(new Scored(member, score)));
            all.sort(ORDER);
            sorted = Collections.unmodifiableList(all);
        }
        return sorted;
    }

    @Override
    public int size() {
        return scores.size();
    }

    @Override
    public @Nullable Double score(BinaryString member) {
        return scores.get(member);
    }

    @Override
    public @Nullable Double put(BinaryString member, double score) {
        Double previous = scores.put(member, score);
        if (previous == null || previous != score) {
            sorted = null;
        }
        return previous;
    }

    @Override
    public boolean remove(BinaryString member) {
        boolean existed = scores.remove(member) != null;
        if (existed) {
            sorted = null;
        }
        return existed;
    }

    @Override
    public int countBefore(Scored position) {
        int index = Collections.binarySearch(sorted(), position, ORDER);
        return index < 0 ? -index - 1 : index;
    }

    @Override
    public List<Scored> range(int from, int to) {
        return sorted().subList(from, to);
    }

    @Override
    public void removeRange(int from, int to) {
        range(from, to).forEach(each -> remove(each.member()));
    }
}
