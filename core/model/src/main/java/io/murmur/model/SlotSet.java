package io.murmur.model;

import java.util.BitSet;

/** An immutable set of {@linkplain Slots hash slots}. Ranges and views of a range take constant time and space. */
public final class SlotSet {

    private static final BitSet ALL_BITS = allBits();

    public static final SlotSet ALL = range(0, Slots.COUNT - 1);
    public static final SlotSet NONE = of(new BitSet());

    /** Only the bits from {@link #first} to {@link #last} count. */
    private final BitSet bits;

    private final int first;
    private final int last;

    private SlotSet(BitSet bits, int from, int to) {
        int lowest = bits.nextSetBit(from);
        boolean isEmpty = lowest < 0 || lowest > to;
        this.bits = bits;
        this.first = isEmpty ? Slots.COUNT : lowest;
        this.last = isEmpty ? -1 : bits.previousSetBit(to);
    }

    private static BitSet allBits() {
        BitSet bits = new BitSet(Slots.COUNT);
        bits.set(0, Slots.COUNT);
        return bits;
    }

    /** Returns the slots from {@code first} to {@code last}, inclusive. */
    public static SlotSet range(int first, int last) {
        return new SlotSet(ALL_BITS, first, last);
    }

    /** Returns a copy of the given slots. */
    public static SlotSet of(BitSet slots) {
        return new SlotSet(slots.get(0, Slots.COUNT), 0, Slots.COUNT - 1);
    }

    public boolean isEmpty() {
        return first > last;
    }

    /** Returns the lowest slot, or {@link Slots#COUNT} if the set is empty. */
    public int first() {
        return first;
    }

    /** Returns the highest slot, or -1 if the set is empty. */
    public int last() {
        return last;
    }

    public boolean contains(int slot) {
        return first <= slot && slot <= last && bits.get(slot);
    }

    /** Returns the lowest slot that is at least {@code slot}, or {@link Slots#COUNT} if there is none. */
    public int next(int slot) {
        return slot > last ? Slots.COUNT : bits.nextSetBit(Math.max(slot, first));
    }

    /** Returns the slots of this set from {@code from} to {@code to}, inclusive. */
    public SlotSet within(int from, int to) {
        return new SlotSet(bits, Math.max(first, from), Math.min(last, to));
    }

    /** Returns the slots of this set that are at least {@code slot}. */
    public SlotSet from(int slot) {
        return within(slot, last);
    }

    public SlotSet plus(SlotSet other) {
        BitSet union = toBits();
        union.or(other.toBits());
        return of(union);
    }

    public SlotSet minus(SlotSet other) {
        BitSet rest = toBits();
        rest.andNot(other.toBits());
        return of(rest);
    }

    private BitSet toBits() {
        BitSet copy = bits.get(0, last + 1);
        copy.clear(0, first);
        return copy;
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof SlotSet that && toBits().equals(that.toBits());
    }

    @Override
    public int hashCode() {
        return toBits().hashCode();
    }

    @Override
    public String toString() {
        return toBits().cardinality() + " slots in " + first + ".." + last;
    }
}
