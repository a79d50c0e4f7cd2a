package io.murmur.redis.value;

import io.murmur.model.Cell;
import io.murmur.model.Limits;
import io.murmur.model.TypedValue;
import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;
import org.jspecify.annotations.Nullable;

/** A decoded Redis hash. Each field has a value and an optional expiry time. */
public final class HashFields extends ExpiringElements<HashFields.Field> {

    /**
     * The value and expiry time of a field.
     *
     * @param expiresAtMillis {@link Cell#NEVER} for no expiry
     */
    public record Field(byte[] value, long expiresAtMillis) {}

    /** Decodes a cell, omitting expired fields. Returns an empty hash if the cell is null. */
    public static HashFields of(Cell.@Nullable Live cell, long nowMillis) {
        HashFields hash = new HashFields();
        WireReader in = content(cell, TypedValue.Kind.HASH);
        if (in != null) {
            ExpiringValue.skipHeader(in);
        }
        while (in != null && in.remaining() > 0) {
            boolean expires = in.readBoolean();
            BinaryString name = new BinaryString(in.readBytes(Limits.VALUE_CEILING_BYTES));
            byte[] value = in.readBytes(Limits.VALUE_CEILING_BYTES);
            hash.addDecoded(name, new Field(value, expires ? in.readLong() : Cell.NEVER), nowMillis);
        }
        return hash;
    }

    /**
     * Checks that a cell is null or stores a hash.
     *
     * @throws io.murmur.redis.resp.CommandException if the value has another type
     */
    public static void checkKind(Cell.@Nullable Live cell) {
        content(cell, TypedValue.Kind.HASH);
    }

    @Override
    TypedValue.Kind kind() {
        return TypedValue.Kind.HASH;
    }

    @Override
    void write(WireWriter out) {
        ExpiringValue.writeHeader(out, lastExpiresAtMillis());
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

    @Override
    long expiry(Field field) {
        return field.expiresAtMillis;
    }

    @Override
    Field expiringAt(Field field, long millis) {
        return new Field(field.value, millis);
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
