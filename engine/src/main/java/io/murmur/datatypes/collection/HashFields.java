package io.murmur.datatypes.collection;

import io.murmur.datatypes.tree.PageContext;
import io.murmur.datatypes.tree.Root;
import io.murmur.model.Cell;
import io.murmur.model.Limits;
import io.murmur.model.TypedValue.Kind;
import io.murmur.protocol.wire.ExpiringValue;
import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;
import org.jspecify.annotations.Nullable;

/** A decoded hash. Each field has a value and an optional expiry time. Not thread-safe. */
public final class HashFields extends ExpiringElements<HashFields.Field> {

    /**
     * The value and expiry time of a field.
     *
     * @param expiresAtMillis {@link Cell#NEVER} for no expiry
     */
    public record Field(byte[] value, long expiresAtMillis) {}

    private static final ElementCodec<Field> CODEC = new ElementCodec<>() {
        @Override
        public byte[] value(Field field) {
            return field.value();
        }

        @Override
        public long expiry(Field field) {
            return field.expiresAtMillis();
        }

        @Override
        public Field element(byte[] value, long expiresAtMillis) {
            return new Field(value, expiresAtMillis);
        }
    };

    private HashFields(TableLayout<Field> layout, @Nullable Root root, PageContext pages) {
        super(CODEC, Kind.PAGED_HASH, layout, root, pages);
    }

    /** Creates an empty hash. */
    public static HashFields empty(PageContext pages) {
        return new HashFields(new FlatTable<>(CODEC), null, pages);
    }

    /** Decodes a cell, as specified by {@link StoredCollection.Decoder#of}. */
    public static HashFields of(Cell.@Nullable Live cell, long nowMillis, PageContext pages) {
        if (cell == null) {
            return empty(pages);
        }
        long timeMillis = ExpiringValue.elementTime(cell, nowMillis);
        if (hasKind(cell, Kind.PAGED_HASH)) {
            Root root = Root.decode(cell.value(), pages);
            return new HashFields(new PagedTable<>(root, CODEC, timeMillis), root, pages);
        }
        FlatTable<Field> table = new FlatTable<>(CODEC);
        WireReader in = flatContent(cell, Kind.HASH);
        ExpiringValue.skipHeader(in);
        while (in.remaining() > 0) {
            boolean expires = in.readBoolean();
            BinaryString name = new BinaryString(in.readBytes(Limits.VALUE_CEILING_BYTES));
            byte[] value = in.readBytes(Limits.VALUE_CEILING_BYTES);
            table.addDecoded(name, new Field(value, expires ? in.readLong() : Cell.NEVER), timeMillis);
        }
        return new HashFields(table, null, pages);
    }

    /** Returns whether the cell stores a hash, in either layout. */
    public static boolean isHash(Cell.@Nullable Live cell) {
        return hasKind(cell, Kind.HASH) || hasKind(cell, Kind.PAGED_HASH);
    }

    @Override
    Kind flatKind() {
        return Kind.HASH;
    }

    @Override
    void writeFlat(WireWriter out) {
        ExpiringValue.writeHeader(out, layout().header());
        forEach((name, field) -> {
            boolean expires = field.expiresAtMillis != Cell.NEVER;
            out.writeByte(expires ? 1 : 0);
            out.writeBytes(name.bytes(), Limits.VALUE_CEILING_BYTES);
            out.writeBytes(field.value, Limits.VALUE_CEILING_BYTES);
            if (expires) {
                out.writeLong(field.expiresAtMillis);
            }
        });
    }

    /** Returns the value of a field, or null if the field does not exist. */
    public byte @Nullable [] value(BinaryString name) {
        Field field = get(name);
        return field == null ? null : field.value;
    }

    /** Sets a field, and returns whether it is new. */
    public boolean put(BinaryString name, byte[] value, long expiresAtMillis) {
        return put(name, new Field(value, expiresAtMillis));
    }
}
