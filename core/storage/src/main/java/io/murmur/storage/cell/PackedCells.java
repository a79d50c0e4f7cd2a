package io.murmur.storage.cell;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Cells with their keys as records of few bytes, as a shard keeps them in memory. A record is an array of bytes, or a {@link Whole} where a
 * copy of the value would cost more than the objects do.
 *
 * <pre>
 *   0  timestamp of the version
 *   8  node of the version, as a number
 *  10  cache, as a number
 *  12  length of the key, kind, length of the value
 *  16  expiry, where there is one; timestamp and node of a rewrite's last change; the key; the value; perhaps bytes that are not used
 * </pre>
 *
 * <p>A value of 100 bytes with a key of 24 takes 152 bytes of heap; as a key, a cell and a version they would take 224, and five objects to
 * be copied by each collection in place of one. Records are made and changed on the shard's thread; those that do not change any more may
 * be read by others.
 */
public final class PackedCells {
    /** So many bytes each packed record begins with. */
    public static final int BODY_AT = 16;

    private static final VarHandle LONG = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);
    private static final VarHandle INT = MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.LITTLE_ENDIAN);
    private static final VarHandle SHORT = MethodHandles.byteArrayViewVarHandle(short[].class, ByteOrder.LITTLE_ENDIAN);

    private static final int NODE_AT = 8;
    private static final int CACHE_AT = 10;
    private static final int STATE_AT = 12;

    private static final int KEY_MASK = (1 << 17) - 1;
    private static final int KIND_SHIFT = 17;
    private static final int KIND_MASK = 3;
    private static final int VALUE_SHIFT = 19;

    private static final int TOMBSTONE = 0;
    private static final int LIVE = 1;
    private static final int LIVE_WITH_EXPIRY = 2;

    /** A value that is a {@linkplain Cell#isRewrite rewrite}. Its record always has an expiry. */
    private static final int REWRITE = 3;

    private static final int LAST_CHANGE_AT = BODY_AT + Long.BYTES;

    /** Larger values are not copied with each read. */
    private static final int LARGEST_PACKED_VALUE = 2048;

    private static final int ARRAY_HEADER_BYTES = 16;
    private static final int CACHE_LINE_BYTES = 64;

    /** Of a key, a cell, a version and an array for each of key and value. */
    private static final int WHOLE_OVERHEAD_BYTES = 144;

    private final Names<NodeId> nodes = new Names<>();
    private final Names<String> caches = new Names<>();

    /** A record that refers to key and cell as they are. */
    private record Whole(Key key, Cell cell) {}

    /** Numbers for the few names that millions of records share. */
    private static final class Names<T> {

        private static final int MOST = 1 << Short.SIZE;

        private final Map<T, Integer> numbers = new HashMap<>();

        /** By number; a new array when one comes, since other threads read it. */
        private volatile List<T> names = List.of();

        /** Nearly always the next record has the same. */
        private @Nullable T lastName;

        private int lastNumber;

        /** -1 when all numbers are taken. */
        int numberOf(T name) {
            if (!name.equals(lastName)) {
                lastNumber = lookUp(name);
                lastName = name;
            }
            return lastNumber;
        }

        private int lookUp(T name) {
            Integer number = numbers.get(name);
            if (number != null) {
                return number;
            }
            int next = names.size();
            if (next == MOST) {
                return -1;
            }
            numbers.put(name, next);
            names = Stream.concat(names.stream(), Stream.of(name)).toList();
            return next;
        }

        T name(short number) {
            return names.get(Short.toUnsignedInt(number));
        }
    }

    /** Returns a new record. */
    public Object of(Key key, Cell cell) {
        int length = packedLength(key, cell);
        if (length >= 0) {
            byte[] packed = new byte[length];
            if (pack(packed, key, cell)) {
                return packed;
            }
        }
        return new Whole(key, cell);
    }

    /** Writes another cell of its key over a record, when it has just about the right length. */
    public boolean overwrite(Object record, Key key, Cell cell) {
        return record instanceof byte[] packed
                && fits(packedLength(key, cell), packed.length)
                && pack(packed, key, cell);
    }

    /** Returns whether a record of this length is to use a place. A quarter may lie idle: else each change of length would need another place. */
    public static boolean fits(int length, int place) {
        return length >= 0 && length <= place && place - length <= place / 4;
    }

    /** Returns whether a record has the value of a cell, whatever their versions are. */
    public static boolean hasValue(byte[] packed, Cell cell) {
        int state = state(packed);
        int from = valueAt(state);
        return kind(state) != TOMBSTONE
                && cell instanceof Cell.Live live
                && Arrays.equals(packed, from, from + (state >>> VALUE_SHIFT), live.value(), 0, live.value().length);
    }

    /** Returns where the key of a record ends, of which the first {@link #BODY_AT} bytes are enough. */
    public static int keyEnd(byte[] packed) {
        return valueAt(state(packed));
    }

    private static int valueAt(int state) {
        return bodyAt(kind(state)) + (state & KEY_MASK);
    }

    /** Less than 0 when it is not to be packed. */
    public static int packedLength(Key key, Cell cell) {
        return switch (cell) {
            case Cell.Tombstone tombstone -> tombstone.isRewrite() ? -1 : BODY_AT + key.bytes().length;
            case Cell.Live live ->
                live.value().length > LARGEST_PACKED_VALUE
                        ? -1
                        : bodyAt(kindOf(live)) + key.bytes().length + live.value().length;
        };
    }

    private static int kindOf(Cell.Live live) {
        if (live.isRewrite()) {
            return REWRITE;
        }
        return live.expiresAtMillis() == Cell.NEVER ? LIVE : LIVE_WITH_EXPIRY;
    }

    private static int bodyAt(int kind) {
        return switch (kind) {
            case REWRITE -> LAST_CHANGE_AT + Long.BYTES + Short.BYTES;
            case LIVE_WITH_EXPIRY -> BODY_AT + Long.BYTES;
            default -> BODY_AT;
        };
    }

    /** Writes a record to the beginning of an array that is long enough. Returns false, and writes nothing, when no number is left for its node or its cache. */
    public boolean pack(byte[] packed, Key key, Cell cell) {
        int node = nodes.numberOf(cell.version().node());
        int cache = caches.numberOf(key.cache());
        int kind = cell instanceof Cell.Live live ? kindOf(live) : TOMBSTONE;
        int changedBy = kind == REWRITE ? nodes.numberOf(cell.lastChange().node()) : node;
        if (node < 0 || cache < 0 || changedBy < 0) {
            return false;
        }
        int valueBytes = cell instanceof Cell.Live live ? live.value().length : 0;
        byte[] name = key.bytes();

        int at = bodyAt(kind);
        LONG.set(packed, 0, cell.version().timestamp());
        SHORT.set(packed, NODE_AT, (short) node);
        SHORT.set(packed, CACHE_AT, (short) cache);
        INT.set(packed, STATE_AT, name.length | (kind << KIND_SHIFT) | (valueBytes << VALUE_SHIFT));
        System.arraycopy(name, 0, packed, at, name.length);
        if (cell instanceof Cell.Live live) {
            if (kind != LIVE) {
                LONG.set(packed, BODY_AT, live.expiresAtMillis());
            }
            if (kind == REWRITE) {
                LONG.set(packed, LAST_CHANGE_AT, live.lastChange().timestamp());
                SHORT.set(packed, LAST_CHANGE_AT + NODE_AT, (short) changedBy);
            }
            System.arraycopy(live.value(), 0, packed, at + name.length, valueBytes);
        }
        return true;
    }

    public boolean isOf(Object record, Key key) {
        if (record instanceof byte[] packed) {
            int state = state(packed);
            byte[] name = key.bytes();
            int at = bodyAt(kind(state));
            return (state & KEY_MASK) == name.length
                    && Arrays.equals(packed, at, at + name.length, name, 0, name.length)
                    && cache(packed).equals(key.cache());
        }
        return ((Whole) record).key.equals(key);
    }

    public Cell cell(Object record) {
        if (!(record instanceof byte[] packed)) {
            return ((Whole) record).cell;
        }
        int state = state(packed);
        Version version = version(packed, 0);
        int kind = kind(state);
        if (kind == TOMBSTONE) {
            return new Cell.Tombstone(version);
        }
        long expiry = kind != LIVE ? (long) LONG.get(packed, BODY_AT) : Cell.NEVER;
        return new Cell.Live(
                version,
                expiry,
                Arrays.copyOfRange(packed, valueAt(state), valueAt(state) + (state >>> VALUE_SHIFT)),
                kind == REWRITE ? version(packed, LAST_CHANGE_AT) : version);
    }

    private Version version(byte[] packed, int at) {
        return new Version((long) LONG.get(packed, at), nodes.name((short) SHORT.get(packed, at + NODE_AT)));
    }

    public Key key(Object record) {
        if (!(record instanceof byte[] packed)) {
            return ((Whole) record).key;
        }
        int at = bodyAt(kind(state(packed)));
        return new Key(cache(packed), Arrays.copyOfRange(packed, at, at + (state(packed) & KEY_MASK)));
    }

    /** Returns something that depends on the bytes of a short record, so that the processor has them. */
    public static int touch(@Nullable Object record) {
        return record instanceof byte[] packed
                ? packed[Math.min(packed.length - 1, CACHE_LINE_BYTES)] + packed[packed.length - 1]
                : 0;
    }

    /** The order of keys within a slot. */
    public int compareKeys(Object record, Key key) {
        if (!(record instanceof byte[] packed)) {
            return ((Whole) record).key.compareTo(key);
        }
        int byCache = cache(packed).compareTo(key.cache());
        if (byCache != 0) {
            return byCache;
        }
        int at = bodyAt(kind(state(packed)));
        byte[] name = key.bytes();
        return Arrays.compareUnsigned(packed, at, at + (state(packed) & KEY_MASK), name, 0, name.length);
    }

    /** The same for the keys of two records. */
    public int compareRecords(Object record, Object other) {
        if (!(record instanceof byte[] one && other instanceof byte[] two)
                || !cache(one).equals(cache(two))) {
            return compareKeys(record, key(other));
        }
        return Arrays.compareUnsigned(
                one, bodyAt(kind(state(one))), keyEnd(one), two, bodyAt(kind(state(two))), keyEnd(two));
    }

    /** As {@link Cell#compare}. */
    public int compare(Object record, Cell cell) {
        if (record instanceof byte[] packed) {
            int byTimestamp = Long.compareUnsigned(
                    (long) LONG.get(packed, 0), cell.version().timestamp());
            if (byTimestamp != 0) {
                return byTimestamp;
            }
        }
        return Cell.compare(cell(record), cell);
    }

    private String cache(byte[] packed) {
        return caches.name((short) SHORT.get(packed, CACHE_AT));
    }

    /** As {@link Key#hashCode} of its key. */
    public int hash(Object record) {
        if (!(record instanceof byte[] packed)) {
            return ((Whole) record).key.hashCode();
        }
        int state = state(packed);
        int at = bodyAt(kind(state));
        return Key.hash(cache(packed), packed, at, at + (state & KEY_MASK));
    }

    /** In memory, about, without what finds and orders it. */
    public static int weightBytes(Object record) {
        return record instanceof byte[] packed
                ? ARRAY_HEADER_BYTES + packed.length
                : WHOLE_OVERHEAD_BYTES + ((Whole) record).key.bytes().length + ((Whole) record).cell.weightBytes();
    }

    /** Returns whether a record is a value of this cache that is not newer than a timestamp. */
    public boolean isValue(Object record, String cache, long upToTimestamp) {
        if (record instanceof byte[] packed) {
            return kind(state(packed)) != TOMBSTONE
                    && Long.compareUnsigned((long) LONG.get(packed, 0), upToTimestamp) <= 0
                    && cache(packed).equals(cache);
        }
        Whole whole = (Whole) record;
        return whole.cell instanceof Cell.Live
                && Long.compareUnsigned(whole.cell.version().timestamp(), upToTimestamp) <= 0
                && whole.key.cache().equals(cache);
    }

    private static int kind(int state) {
        return (state >>> KIND_SHIFT) & KIND_MASK;
    }

    private static int state(byte[] packed) {
        return (int) INT.get(packed, STATE_AT);
    }
}
