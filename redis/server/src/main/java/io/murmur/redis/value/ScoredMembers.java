package io.murmur.redis.value;

import io.murmur.model.Cell;
import io.murmur.model.Limits;
import io.murmur.model.TypedValue;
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

/** A decoded Redis sorted set. Members are ordered by score, with ties broken lexicographically. */
public final class ScoredMembers extends RedisCollection {

    /** A member and its score, which is a number or an infinity. */
    public record Scored(BinaryString member, double score) {}

    private static final Comparator<Scored> ORDER =
            Comparator.comparingDouble(Scored::score).thenComparing(Scored::member);

    private final Map<BinaryString, Double> scores = new LinkedHashMap<>();
    private @Nullable List<Scored> sorted;

    /** Decodes a cell, or returns an empty collection if the cell is null. */
    public static ScoredMembers of(Cell.@Nullable Live cell, long nowMillis) {
        ScoredMembers set = new ScoredMembers();
        WireReader in = content(cell, TypedValue.Kind.SORTED_SET);
        while (in != null && in.remaining() > 0) {
            double score = Double.longBitsToDouble(in.readLong());
            set.scores.put(new BinaryString(in.readBytes(Limits.VALUE_CEILING_BYTES)), score);
        }
        return set;
    }

    /** Decodes either a sorted set or a plain set, whose members get the score 1. */
    public static ScoredMembers ofAnySet(Cell.@Nullable Live cell, long nowMillis) {
        if (cell == null || !ValueType.isSet(cell)) {
            return of(cell, nowMillis);
        }
        ScoredMembers set = new ScoredMembers();
        MemberSet.of(cell, nowMillis).names().forEach(member -> set.scores.put(member, 1.0));
        return set;
    }

    @Override
    TypedValue.Kind kind() {
        return TypedValue.Kind.SORTED_SET;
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

    /** Returns all members in ascending order. */
    public List<Scored> sorted() {
        List<Scored> all = sorted;
        if (all == null) {
            all = new ArrayList<>(scores.size());
            for (Map.Entry<BinaryString, Double> each : scores.entrySet()) {
                all.add(new Scored(each.getKey(), each.getValue()));
            }
            all.sort(ORDER);
            sorted = Collections.unmodifiableList(all);
        }
        return all;
    }

    /** Returns the members that match the predicate, in ascending order. */
    public List<Scored> within(Predicate<Scored> range) {
        return sorted().stream().filter(range).toList();
    }

    public @Nullable Double score(BinaryString member) {
        return scores.get(member);
    }

    /** Sets a member's score, and returns whether it is new. */
    public boolean put(BinaryString member, double score) {
        // Normalize -0.0 to 0.0, as Redis does.
        Double previous = scores.put(member, score + 0.0);
        if (previous == null || previous != score) {
            markChanged();
            sorted = null;
        }
        return previous == null;
    }

    /** Removes a member, and returns whether it existed. */
    public boolean remove(BinaryString member) {
        boolean existed = scores.remove(member) != null;
        if (existed) {
            markChanged();
            sorted = null;
        }
        return existed;
    }
}
