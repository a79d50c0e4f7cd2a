package io.murmur.model;

import java.util.List;

/** One number for each constant of an enum, initially 0. Not thread-safe. */
@SuppressWarnings("EnumOrdinal") // The indexes never leave this object.
public final class Counters<E extends Enum<E>> {

    private final long[] values;

    public Counters(Class<E> type) {
        this(new long[type.getEnumConstants().length]);
    }

    private Counters(long[] values) {
        this.values = values;
    }

    /** Adds up several sets of counters, usually one per shard. */
    public static <E extends Enum<E>> Counters<E> sum(Class<E> type, List<Counters<E>> parts) {
        Counters<E> sum = new Counters<>(type);
        for (E counter : type.getEnumConstants()) {
            parts.forEach(part -> sum.add(counter, part.get(counter)));
        }
        return sum;
    }

    public long get(E counter) {
        return values[counter.ordinal()];
    }

    public void increment(E counter) {
        add(counter, 1);
    }

    public void add(E counter, long amount) {
        values[counter.ordinal()] += amount;
    }

    /** Returns an independent copy. */
    public Counters<E> copy() {
        return new Counters<>(values.clone());
    }

    /** Returns a copy in which one counter has the given value. */
    public Counters<E> with(E counter, long value) {
        Counters<E> copy = copy();
        copy.values[counter.ordinal()] = value;
        return copy;
    }
}
