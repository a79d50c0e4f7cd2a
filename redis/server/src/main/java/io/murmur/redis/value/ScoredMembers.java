package io.murmur.redis.value;

import io.murmur.model.Cell;
import io.murmur.model.Limits;
import io.murmur.model.TaggedValue;
import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Sorted set that a key holds: members with scores, in the order of scores, and of bytes where these are equal. */
public final class ScoredMembers extends HeldCollection {

    /** A member and its score, which is a number or an infinity. */
    public record Scored(Word member, double score) {}

    private static final Comparator<Scored> ORDER =
            Comparator.comparingDouble(Scored::score).thenComparing(Scored::member);

    private final Map<Word, Double> scores = new LinkedHashMap<>();
    private @Nullable List<Scored> sorted;

    /** Decodes a cell, or returns an empty collection if the cell is null. */
    public static ScoredMembers of(Cell.@Nullable Live cell, long nowMillis) {
        ScoredMembers set = new ScoredMembers();
        WireReader in = content(cell, TaggedValue.Kind.SORTED_SET);
        while (in != null && in.remaining() > 0) {
            double score = Double.longBitsToDouble(in.readLong());
            set.scores.put(new Word(in.readBytes(Limits.VALUE_CEILING_BYTES)), score);
        }
        return set;
    }

    /** As {@link #of}; the members of a set have the score 1. */
    public static ScoredMembers ofAnySet(Cell.@Nullable Live cell, long nowMillis) {
        if (cell == null || !ValueType.isSet(cell)) {
            return of(cell, nowMillis);
        }
        ScoredMembers set = new ScoredMembers();
        MemberSet.of(cell, nowMillis).names().forEach(member -> set.scores.put(member, 1.0));
        return set;
    }

    @Override
    TaggedValue.Kind kind() {
        return TaggedValue.Kind.SORTED_SET;
    }

    @Override
    public int size() {
        return scores.size();
    }

    @Override
    void write(WireWriter out) {
        sorted().forEach(each -> {
            out.writeLong(Double.doubleToLongBits(each.score));
            out.writeBytes(each.member.bytes(), Limits.VALUE_CEILING_BYTES);
        });
    }

    /** Returns all in order. */
    public List<Scored> sorted() {
        List<Scored> all = sorted;
        if (all == null) {
            all = new ArrayList<>(scores.size());
            for (Map.Entry<Word, Double> each : scores.entrySet()) {
                all.add(new Scored(each.getKey(), each.getValue()));
            }
            all.sort(ORDER);
            sorted = Collections.unmodifiableList(all);
        }
        return all;
    }

    /** Returns those for which this is so, in order. */
    public List<Scored> within(Predicate<Scored> range) {
        return sorted().stream().filter(range).toList();
    }

    public @Nullable Double score(Word member) {
        return scores.get(member);
    }

    /** Sets a member's score, and returns whether it is new. */
    public boolean put(Word member, double score) {
        // Redis forgets the sign of a zero.
        Double former = scores.put(member, score + 0.0);
        if (former == null || former != score) {
            changed();
            sorted = null;
        }
        return former == null;
    }

    /** Removes a member, and returns whether it was there. */
    public boolean remove(Word member) {
        boolean was = scores.remove(member) != null;
        if (was) {
            changed();
            sorted = null;
        }
        return was;
    }
}
