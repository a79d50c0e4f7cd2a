package io.murmur.storage.cell;

import io.murmur.model.SlotSet;
import io.murmur.model.Slots;
import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;
import java.util.BitSet;

/**
 * The slots in which a memtable or an SSTable has cells of one cache. A scan of that cache skips all other slots, so
 * its cost does not depend on the other caches. Takes one bit for each slot from the first to the last. Not thread-safe
 * while slots are added.
 */
public final class OccupiedSlots {

    private final int firstSlot;
    private final BitSet offsets;

    /** Creates an empty set, to which no slot below {@code firstSlot} can be added. */
    public OccupiedSlots(int firstSlot) {
        this(firstSlot, new BitSet());
    }

    private OccupiedSlots(int firstSlot, BitSet offsets) {
        this.firstSlot = firstSlot;
        this.offsets = offsets;
    }

    /** Returns the slots {@code firstSlot..lastSlot}. */
    public static OccupiedSlots range(int firstSlot, int lastSlot) {
        BitSet offsets = new BitSet();
        offsets.set(0, lastSlot - firstSlot + 1);
        return new OccupiedSlots(firstSlot, offsets);
    }

    public void add(int slot) {
        offsets.set(slot - firstSlot);
    }

    /** Returns the first occupied slot of {@code wanted} from {@code slot} on, or {@link Slots#COUNT} if there is none. */
    public int next(SlotSet wanted, int slot) {
        int candidate = wanted.next(slot);
        while (candidate < Slots.COUNT) {
            int offset = offsets.nextSetBit(Math.max(0, candidate - firstSlot));
            if (offset < 0) {
                return Slots.COUNT;
            }
            if (firstSlot + offset == candidate) {
                break;
            }
            candidate = wanted.next(firstSlot + offset);
        }
        return candidate;
    }

    public void write(WireWriter out) {
        out.writeVarint(firstSlot);
        out.writeBytes(offsets.toByteArray(), Slots.COUNT / Byte.SIZE);
    }

    public static OccupiedSlots read(WireReader in) {
        return new OccupiedSlots(in.readCount(Slots.COUNT), BitSet.valueOf(in.readBytes(Slots.COUNT / Byte.SIZE)));
    }
}
