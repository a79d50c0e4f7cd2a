package io.murmur.storage.cell;

import io.murmur.model.Cell;
import io.murmur.model.CellView;
import io.murmur.model.Checksums;
import io.murmur.model.Digest;
import io.murmur.model.Invariants;
import io.murmur.model.Key;
import io.murmur.model.KeyKind;
import io.murmur.model.MessageStamps;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.protocol.wire.CellCodec;
import io.murmur.protocol.wire.WireWriter;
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
 * Encodes a key and its cell as one compact in-memory record. A record is a byte array, or a {@link Unpacked} if
 * copying the value would cost more than the extra objects. The byte offsets are:
 *
 * <pre>
 *   0  version timestamp
 *   8  version node, as a dictionary index or CLIENT
 *  10  cache name, as a dictionary index
 *  12  key length, unsettled flag, key kind, layout, value length, whether the value has a kind byte
 *  16  expiry (optional), last change and message stamp (both or neither), key, value,
 *      kind (except for strings), client ids (of the version and the last change, if any), padding
 * </pre>
 *
 * <p>A 100-byte value with a 24-byte key takes 152 bytes of heap in one object, instead of 224 bytes in five objects
 * for the garbage collector to copy. Records are created and modified on the shard's thread. Other threads may read
 * records that no longer change.
 */
public final class PackedCells {
    /** Size of the fixed header of a packed record. */
    public static final int BODY_AT = 16;

    private static final VarHandle LONG = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);
    private static final VarHandle INT = MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.LITTLE_ENDIAN);
    private static final VarHandle SHORT = MethodHandles.byteArrayViewVarHandle(short[].class, ByteOrder.LITTLE_ENDIAN);

    private static final int NODE_AT = 8;
    private static final int CACHE_AT = 10;
    private static final int STATE_AT = 12;

    private static final int KEY_KIND_SHIFT = 14;
    private static final int KEY_KIND_MASK = 7;
    private static final int UNSETTLED = 1 << 13;
    private static final int KEY_MASK = UNSETTLED - 1;
    private static final int LAYOUT_SHIFT = 17;
    private static final int LAYOUT_MASK = 3;
    private static final int VALUE_SHIFT = 19;
    private static final int VALUE_MASK = (1 << 12) - 1;

    /** Set if the value is not a string. The code of its kind then follows it. */
    private static final int TYPED = 1 << 31;

    /** Stands for a client's id, which is stored in the record because no dictionary could hold all of them. */
    private static final int CLIENT = 0xFFFF;

    private static final int TOMBSTONE = 0;
    private static final int LIVE = 1;
    private static final int LIVE_WITH_EXPIRY = 2;

    /** A value that is a {@linkplain Cell#isRewrite rewrite} or has a stamp. Its record always has an expiry. */
    private static final int EXTENDED = 3;

    private static final int LAST_CHANGE_AT = BODY_AT + Long.BYTES;
    private static final int STAMP_AT = LAST_CHANGE_AT + Long.BYTES + Short.BYTES;

    /** Larger and compressed values are not packed, to avoid copying or decompressing them on every read. */
    private static final int MAX_PACKED_VALUE_BYTES = 2048;

    private static final int ARRAY_HEADER_BYTES = 16;
    private static final int CACHE_LINE_BYTES = 64;

    /** Heap overhead of an unpacked record: a key, a cell, a version and two arrays. */
    private static final int UNPACKED_OVERHEAD_BYTES = 144;

    private final NameDictionary<NodeId> nodes = new NameDictionary<>();
    private final NameDictionary<String> caches = new NameDictionary<>();

    /** A record that references the original key and cell objects. */
    private record Unpacked(Key key, Cell cell) {}

    /** Maps the few node ids or cache names that millions of records share to 16-bit numbers. */
    private static final class NameDictionary<T> {

        private static final int MAX_SIZE = CLIENT;

        private final Map<T, Integer> numbers = new HashMap<>();

        /** Indexed by number. Copy-on-write, because other threads read it. */
        private volatile List<T> names = List.of();

        /** Caches the last lookup, which the next record nearly always repeats. */
        private @Nullable T lastName;

        private int lastNumber;

        /** Returns the number of a name, or -1 if the dictionary is full. */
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
            if (next == MAX_SIZE) {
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
        return new Unpacked(key, cell);
    }

    /**
     * Overwrites a record in place unless the key's new cell is longer, and returns whether it did. The record keeps its
     * size.
     */
    public boolean overwrite(Object record, Key key, Cell cell) {
        int length = packedLength(key, cell);
        return record instanceof byte[] packed && length >= 0 && length <= packed.length && pack(packed, key, cell);
    }

    /** Returns whether a record and a cell have equal values, ignoring versions. */
    public static boolean hasValue(byte[] packed, Cell cell) {
        int state = state(packed);
        int from = valueAt(state);
        return layout(state) != TOMBSTONE
                && cell instanceof Cell.Live live
                && kindCode(packed, state) == live.value().kindCode()
                && Arrays.equals(packed, from, from + valueLength(state), live.bytes(), 0, live.bytes().length);
    }

    /** Returns the offset at which a record's key ends. Reads only the first {@link #BODY_AT} bytes. */
    public static int keyEnd(byte[] packed) {
        return valueAt(state(packed));
    }

    private static int valueAt(int state) {
        return bodyAt(layout(state)) + (state & KEY_MASK);
    }

    /** Returns the packed length in bytes, or -1 if the cell cannot be packed. */
    public static int packedLength(Key key, Cell cell) {
        if (key.bytes().length > KEY_MASK) {
            return -1;
        }
        return switch (cell) {
            case Cell.Tombstone tombstone ->
                cell.isRewrite() || cell.messageStamp() != MessageStamps.NONE
                        ? -1
                        : BODY_AT + key.bytes().length + clientIdBytes(cell.version());
            case Cell.Live live ->
                live.value().isCompressed() || live.value().length() > MAX_PACKED_VALUE_BYTES
                        ? -1
                        : bodyAt(layoutOf(live))
                                + key.bytes().length
                                + live.bytes().length
                                + (live.value().isString() ? 0 : 1)
                                + clientIdBytes(live.version())
                                + (layoutOf(live) == EXTENDED ? clientIdBytes(live.lastChange()) : 0);
        };
    }

    private static int clientIdBytes(Version version) {
        return version.node().isClient() ? Long.BYTES : 0;
    }

    /** Returns the offset of the client id of the version at offset {@code at}. */
    private static int clientIdAt(byte[] packed, int at) {
        int state = state(packed);
        int first = valueAt(state) + valueLength(state) + ((state & TYPED) == 0 ? 0 : 1);
        return at == LAST_CHANGE_AT && nodeNumber(packed, 0) == CLIENT ? first + Long.BYTES : first;
    }

    private static int nodeNumber(byte[] packed, int at) {
        return Short.toUnsignedInt((short) SHORT.get(packed, at + NODE_AT));
    }

    private int numberOf(NodeId node) {
        return node.isClient() ? CLIENT : nodes.numberOf(node);
    }

    private static int layoutOf(Cell.Live live) {
        if (live.isRewrite() || live.messageStamp() != MessageStamps.NONE) {
            return EXTENDED;
        }
        return live.expiresAtMillis() == Cell.NEVER ? LIVE : LIVE_WITH_EXPIRY;
    }

    private static int bodyAt(int layout) {
        return switch (layout) {
            case EXTENDED -> STAMP_AT + Long.BYTES;
            case LIVE_WITH_EXPIRY -> BODY_AT + Long.BYTES;
            default -> BODY_AT;
        };
    }

    /**
     * Writes a record at the start of a sufficiently large array. Returns false, and writes nothing, if the node or
     * cache dictionary is full.
     */
    public boolean pack(byte[] packed, Key key, Cell cell) {
        int node = numberOf(cell.version().node());
        int cache = caches.numberOf(key.cache());
        int layout = cell instanceof Cell.Live live ? layoutOf(live) : TOMBSTONE;
        int changedBy = layout == EXTENDED ? numberOf(cell.lastChange().node()) : node;
        if (node < 0 || cache < 0 || changedBy < 0) {
            return false;
        }
        int typed = cell instanceof Cell.Live live && !live.value().isString() ? TYPED : 0;
        int unsettled = cell.isUnsettled() ? UNSETTLED : 0;
        int valueBytes = cell instanceof Cell.Live live ? live.bytes().length : 0;
        byte[] name = key.bytes();

        int at = bodyAt(layout);
        LONG.set(packed, 0, cell.version().timestamp());
        SHORT.set(packed, NODE_AT, (short) node);
        SHORT.set(packed, CACHE_AT, (short) cache);
        int keyState = name.length | (key.kind().code() << KEY_KIND_SHIFT);
        INT.set(
                packed,
                STATE_AT,
                keyState | unsettled | (layout << LAYOUT_SHIFT) | (valueBytes << VALUE_SHIFT) | typed);
        System.arraycopy(name, 0, packed, at, name.length);
        if (cell instanceof Cell.Live live) {
            if (layout != LIVE) {
                LONG.set(packed, BODY_AT, live.expiresAtMillis());
            }
            if (layout == EXTENDED) {
                LONG.set(packed, LAST_CHANGE_AT, live.lastChange().timestamp());
                SHORT.set(packed, LAST_CHANGE_AT + NODE_AT, (short) changedBy);
                LONG.set(packed, STAMP_AT, live.messageStamp());
            }
            System.arraycopy(live.bytes(), 0, packed, at + name.length, valueBytes);
            if (typed != 0) {
                packed[at + name.length + valueBytes] = (byte) live.value().kindCode();
            }
        }
        if (node == CLIENT) {
            LONG.set(packed, clientIdAt(packed, 0), cell.version().node().low());
        }
        if (layout == EXTENDED && changedBy == CLIENT) {
            LONG.set(
                    packed,
                    clientIdAt(packed, LAST_CHANGE_AT),
                    cell.lastChange().node().low());
        }
        return true;
    }

    public boolean hasKey(Object record, Key key) {
        if (record instanceof byte[] packed) {
            int state = state(packed);
            byte[] name = key.bytes();
            int at = bodyAt(layout(state));
            return (state & KEY_MASK) == name.length
                    && keyKind(state) == key.kind().code()
                    && Arrays.equals(packed, at, at + name.length, name, 0, name.length)
                    && cache(packed).equals(key.cache());
        }
        return ((Unpacked) record).key.equals(key);
    }

    public Cell cell(Object record) {
        if (!(record instanceof byte[] packed)) {
            return ((Unpacked) record).cell;
        }
        int state = state(packed);
        Version version = version(packed, 0);
        int layout = layout(state);
        boolean isUnsettled = (state & UNSETTLED) != 0;
        if (layout == TOMBSTONE) {
            return new Cell.Tombstone(version, version, MessageStamps.NONE, isUnsettled);
        }
        byte[] bytes = Arrays.copyOfRange(packed, valueAt(state), valueAt(state) + valueLength(state));
        long expiry = layout != LIVE ? (long) LONG.get(packed, BODY_AT) : Cell.NEVER;
        return new Cell.Live(
                version,
                expiry,
                TypedValue.of(kindCode(packed, state), bytes),
                layout == EXTENDED ? version(packed, LAST_CHANGE_AT) : version,
                messageStamp(packed),
                isUnsettled);
    }

    /** Returns a view of a record's cell, which is valid until the record is modified. */
    public CellView view(Object record) {
        return record instanceof byte[] packed
                        && layout(state(packed)) != TOMBSTONE
                        && TypedValue.Kind.of(kindCode(packed, state(packed))) != TypedValue.Kind.EXPIRED_STUB
                ? new ValueView(packed)
                : cell(record);
    }

    /** Encodes a cell like {@link CellCodec#writeStoredCell}. Copies most packed values directly from their record. */
    public static void writeStored(WireWriter out, CellView cell) {
        if (cell instanceof ValueView view && layout(state(view.record())) != EXTENDED && !view.isUnsettled()) {
            byte[] packed = view.record();
            CellCodec.writeLiveHeader(out, view.version(), kindCode(packed, state(packed)), view.originalExpiry());
            out.writeRange(packed, keyEnd(packed), view.valueLength());
        } else {
            CellCodec.writeStoredCell(out, cell.toCell());
        }
    }

    /** The view of a packed value. */
    private final class ValueView implements CellView {
        private final byte[] packed;
        private final Version version;

        ValueView(byte[] packed) {
            this.packed = packed;
            this.version = PackedCells.this.version(packed, 0);
        }

        private byte[] record() {
            Invariants.check((long) LONG.get(packed, 0) == version.timestamp(), "the record of a view has changed");
            return packed;
        }

        @Override
        public Version version() {
            return version;
        }

        @Override
        public boolean isRewrite() {
            return layout(state(record())) == EXTENDED
                    && !version.equals(PackedCells.this.version(packed, LAST_CHANGE_AT));
        }

        @Override
        public boolean isUnsettled() {
            return (state(record()) & UNSETTLED) != 0;
        }

        @Override
        public int valueLength() {
            return PackedCells.valueLength(state(record()));
        }

        @Override
        public TypedValue.Kind valueKind() {
            return TypedValue.Kind.of(kindCode(packed, state(record())));
        }

        @Override
        public long originalExpiry() {
            return layout(state(record())) == LIVE ? Cell.NEVER : (long) LONG.get(packed, BODY_AT);
        }

        @Override
        public int checksum() {
            int crc = Checksums.crc32c(packed, keyEnd(packed), keyEnd(packed) + valueLength());
            return Digest.checksumOf(crc, kindCode(packed, state(record())), originalExpiry());
        }

        @Override
        public Cell toCell() {
            return cell(record());
        }
    }

    /** Returns the {@link MessageStamps#versionBound} of a record's cell. */
    public Version versionBound(Object record) {
        return record instanceof byte[] packed
                ? MessageStamps.versionBound(version(packed, 0), messageStamp(packed))
                : MessageStamps.versionBound(
                        cell(record).version(), cell(record).messageStamp());
    }

    private static long messageStamp(byte[] packed) {
        return layout(state(packed)) == EXTENDED ? (long) LONG.get(packed, STAMP_AT) : MessageStamps.NONE;
    }

    private Version version(byte[] packed, int at) {
        int number = nodeNumber(packed, at);
        NodeId node = number == CLIENT
                ? NodeId.ofClient((long) LONG.get(packed, clientIdAt(packed, at)))
                : nodes.name((short) number);
        return new Version((long) LONG.get(packed, at), node);
    }

    public Key key(Object record) {
        if (!(record instanceof byte[] packed)) {
            return ((Unpacked) record).key;
        }
        int at = bodyAt(layout(state(packed)));
        KeyKind kind = KeyKind.of(keyKind(state(packed)));
        return new Key(cache(packed), kind, Arrays.copyOfRange(packed, at, keyEnd(packed)));
    }

    /** Prefetches a small record into the CPU cache. The result has no meaning. */
    public static int prefetch(@Nullable Object record) {
        return record instanceof byte[] packed
                ? packed[Math.min(packed.length - 1, CACHE_LINE_BYTES)] + packed[packed.length - 1]
                : 0;
    }

    /** Compares a record's key with another key of the same slot. */
    public int compareKeys(Object record, Key key) {
        if (!(record instanceof byte[] packed)) {
            return ((Unpacked) record).key.compareTo(key);
        }
        int byCache = cache(packed).compareTo(key.cache());
        if (byCache != 0) {
            return byCache;
        }
        int byKind = keyKind(state(packed)) - key.kind().code();
        if (byKind != 0) {
            return byKind;
        }
        int at = bodyAt(layout(state(packed)));
        byte[] name = key.bytes();
        return Arrays.compareUnsigned(packed, at, at + (state(packed) & KEY_MASK), name, 0, name.length);
    }

    /** Compares the keys of two records of the same slot. */
    public int compareRecords(Object record, Object other) {
        if (!(record instanceof byte[] one && other instanceof byte[] two)
                || keyKind(state(one)) != keyKind(state(two))
                || !cache(one).equals(cache(two))) {
            return compareKeys(record, key(other));
        }
        return Arrays.compareUnsigned(
                one, bodyAt(layout(state(one))), keyEnd(one), two, bodyAt(layout(state(two))), keyEnd(two));
    }

    /** Compares a record's cell with another cell, like {@link Cell#compare}. */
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

    /** Returns the cache name of a record's key. */
    public String cacheOf(Object record) {
        return record instanceof byte[] packed ? cache(packed) : ((Unpacked) record).key.cache();
    }

    private String cache(byte[] packed) {
        return caches.name((short) SHORT.get(packed, CACHE_AT));
    }

    /** Returns the {@link Key#hashCode} of a record's key. */
    public int hash(Object record) {
        if (!(record instanceof byte[] packed)) {
            return ((Unpacked) record).key.hashCode();
        }
        int state = state(packed);
        int at = bodyAt(layout(state));
        return Key.hash(cache(packed), keyKind(state), packed, at, at + (state & KEY_MASK));
    }

    /** Returns the approximate heap size of a record, excluding index overhead. */
    public static int weightBytes(Object record) {
        return record instanceof byte[] packed
                ? ARRAY_HEADER_BYTES + packed.length
                : UNPACKED_OVERHEAD_BYTES
                        + ((Unpacked) record).key.bytes().length
                        + storedWeightBytes(((Unpacked) record).cell);
    }

    /** Like {@link Cell#weightBytes}, but counts a compressed value at its compressed size. */
    public static int storedWeightBytes(CellView cell) {
        return cell instanceof Cell.Live live
                ? cell.weightBytes() - live.value().length() + live.value().storedBytes().length
                : cell.weightBytes();
    }

    /** Returns whether a record is a value of this cache that is not newer than a timestamp. */
    public boolean isValue(Object record, String cache, long upToTimestamp) {
        if (record instanceof byte[] packed) {
            return layout(state(packed)) != TOMBSTONE
                    && Long.compareUnsigned((long) LONG.get(packed, 0), upToTimestamp) <= 0
                    && cache(packed).equals(cache);
        }
        Unpacked unpacked = (Unpacked) record;
        return unpacked.cell instanceof Cell.Live
                && Long.compareUnsigned(unpacked.cell.version().timestamp(), upToTimestamp) <= 0
                && unpacked.key.cache().equals(cache);
    }

    private static int layout(int state) {
        return (state >>> LAYOUT_SHIFT) & LAYOUT_MASK;
    }

    private static int kindCode(byte[] packed, int state) {
        return (state & TYPED) == 0 ? 0 : packed[valueAt(state) + valueLength(state)];
    }

    private static int valueLength(int state) {
        return (state >>> VALUE_SHIFT) & VALUE_MASK;
    }

    private static int keyKind(int state) {
        return (state >>> KEY_KIND_SHIFT) & KEY_KIND_MASK;
    }

    private static int state(byte[] packed) {
        return (int) INT.get(packed, STATE_AT);
    }
}
