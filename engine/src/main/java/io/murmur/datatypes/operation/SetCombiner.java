package io.murmur.datatypes.operation;

import io.murmur.datatypes.collection.BinaryString;
import io.murmur.datatypes.collection.MemberSet;
import io.murmur.datatypes.page.PageSource;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.protocol.ViewElement;
import io.murmur.protocol.ViewOperation.Combination;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Computes a union, intersection or difference in small steps, so that an event loop can pause between them. A step
 * that throws {@link io.murmur.datatypes.tree.MissingPages} changes nothing, and can be repeated. A member of the result
 * has its earliest expiry time, as in {@code SUNIONSTORE}. Not thread-safe.
 */
final class SetCombiner {
    private static final int BATCH_SIZE = 2048;

    /** The stored form of a set, or null for an absent key. */
    record Source(Key key, Cell.@Nullable Live cell) {
        long totalBytes() {
            return cell == null ? 0 : cell.value().totalBytes();
        }
    }

    private final Combination combination;
    private final PageSource pages;
    private final long nowMillis;
    private final MemberSet result;

    /** The sets whose members have yet to be enumerated. The first is enumerated from {@link #position} on. */
    private final Deque<Source> enumerated = new ArrayDeque<>();

    private int position;

    /** The sets in which each enumerated member is looked up. */
    private final List<Source> filters = new ArrayList<>();

    /** The members that have passed the filters before {@link #nextFilter}, with their expiry times. */
    private Map<BinaryString, Long> batch = Map.of();

    private int nextFilter;
    private long resultBytes;

    /** Starts adding the combination of one or more sets to an empty set. */
    SetCombiner(Combination combination, List<Source> sources, MemberSet result, PageSource pages, long nowMillis) {
        this.combination = combination;
        this.result = result;
        this.pages = pages;
        this.nowMillis = nowMillis;
        if (combination == Combination.UNION) {
            enumerated.addAll(sources);
        } else {
            filters.addAll(sources);
            if (combination == Combination.INTERSECTION) {
                filters.sort(Comparator.comparingLong(Source::totalBytes));
            }
            enumerated.add(filters.removeFirst());
        }
    }

    boolean isDone() {
        return enumerated.isEmpty() && batch.isEmpty();
    }

    MemberSet result() {
        return result;
    }

    /** Returns the {@linkplain ViewElement#totalBytes size} of the result so far. */
    long resultBytes() {
        return resultBytes;
    }

    /** Performs the next step, and returns about how many members it has processed. */
    int step() {
        int cost = batch.size();
        if (batch.isEmpty()) {
            enumerate();
        } else if (nextFilter < filters.size()) {
            filter();
        } else {
            batch.forEach(this::addToResult);
            batch = Map.of();
        }
        // Decoding a flat set costs as much as processing a few hundred members.
        return Math.max(cost, BATCH_SIZE / 16);
    }

    private void enumerate() {
        MemberSet set = decode(enumerated.getFirst());
        int end = (int) Math.min(set.positions(), (long) position + BATCH_SIZE);
        Map<BinaryString, Long> members = new LinkedHashMap<>();
        set.forEach(position, end, true, members::put);
        batch = members;
        nextFilter = 0;
        position = end;
        if (end == set.positions()) {
            enumerated.removeFirst();
            position = 0;
        }
    }

    private void filter() {
        MemberSet set = decode(filters.get(nextFilter));
        set.prefetchNames(batch.keySet());
        Map<BinaryString, Long> passed = new LinkedHashMap<>();
        batch.forEach((member, expiresAtMillis) -> {
            Long other = set.expiresAtMillis(member);
            if ((other != null) == (combination == Combination.INTERSECTION)) {
                passed.put(member, other == null ? expiresAtMillis : Math.min(expiresAtMillis, other));
            }
        });
        batch = passed;
        nextFilter++;
    }

    private void addToResult(BinaryString member, long expiresAtMillis) {
        Long previous = result.expiresAtMillis(member);
        if (previous == null) {
            resultBytes += ViewElement.OVERHEAD_BYTES + member.bytes().length;
        }
        if (previous == null || expiresAtMillis < previous) {
            result.addUntil(member, expiresAtMillis);
        }
    }

    private MemberSet decode(Source source) {
        return MemberSet.of(source.cell(), nowMillis, pages.pages(source.key()));
    }
}
