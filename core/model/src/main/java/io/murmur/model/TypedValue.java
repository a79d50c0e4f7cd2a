package io.murmur.model;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Marks values that are not plain strings, such as Redis collections and transaction locks. They start with an 8-byte
 * prefix that clients cannot write, followed by a type byte. Storage and replication treat them as opaque bytes.
 */
public final class TypedValue {

    /** The type of a value, with its stored code. */
    public enum Kind {
        /** A transaction's lock on a key. */
        LOCK(0),
        /** A transaction's commit or abort decision. */
        DECISION(1),
        HASH(2),
        SET(3),
        SORTED_SET(4),
        LIST(5),
        /** A set whose members can expire. */
        EXPIRING_SET(6),
        /** A string together with its invalidation tags. */
        TAG_ENVELOPE(7),
        PAGED_HASH(8),
        PAGED_SET(9),
        PAGED_SORTED_SET(10),
        PAGED_LIST(11),
        /** A stream, which is always paged. */
        STREAM(12);

        private static final Map<Byte, Kind> BY_CODE =
                Arrays.stream(values()).collect(Collectors.toMap(kind -> kind.code, kind -> kind));

        private final byte code;

        Kind(int code) {
            this.code = (byte) code;
        }

        /** Returns whether values of this type are roots that may refer to pages. */
        public boolean isPaged() {
            return code >= PAGED_HASH.code && code <= STREAM.code;
        }
    }

    /** A prefix that is invalid UTF-8 and that no serialization format uses. */
    private static final byte[] PREFIX = {(byte) 0xC1, 'm', 'u', 'r', (byte) 0xFE, 0x1D, (byte) 0xA7, 0x5B};

    /** The size of the prefix and the type byte. */
    public static final int HEADER_BYTES = PREFIX.length + 1;

    private TypedValue() {}

    /** Returns a value's type, or null for a plain string. */
    public static @Nullable Kind kindOf(byte[] value) {
        if (value.length < HEADER_BYTES || value[0] != PREFIX[0] || !hasPrefix(value)) {
            return null;
        }
        return Kind.BY_CODE.get(value[PREFIX.length]);
    }

    /** Returns whether the value is the root of a paged collection or stream. */
    public static boolean isPaged(byte[] value) {
        Kind kind = kindOf(value);
        return kind != null && kind.isPaged();
    }

    /** Returns the size of a value in bytes, including the pages that it refers to if it is a root. */
    public static long totalBytes(byte[] value) {
        return isPaged(value) && value.length >= HEADER_BYTES + Long.BYTES
                ? ByteBuffer.wrap(value).getLong(HEADER_BYTES)
                : value.length;
    }

    /** Returns whether the value is a Redis collection. A backup restore may write these unmodified. */
    public static boolean isCollection(byte[] value) {
        Kind kind = kindOf(value);
        return kind != null && kind != Kind.LOCK && kind != Kind.DECISION && kind != Kind.TAG_ENVELOPE;
    }

    /**
     * Returns whether the cell is a transaction's lock or has tags. Other keys then determine whether it has a value.
     */
    public static boolean dependsOnOtherKeys(@Nullable Cell cell) {
        Kind kind = cell instanceof Cell.Live live ? kindOf(live.value()) : null;
        return kind == Kind.LOCK || kind == Kind.TAG_ENVELOPE;
    }

    /** Returns whether the value starts with the reserved prefix, so that clients may not write it as a string. */
    public static boolean isReserved(byte[] value) {
        return value.length >= PREFIX.length && value[0] == PREFIX[0] && hasPrefix(value);
    }

    private static boolean hasPrefix(byte[] value) {
        return Arrays.equals(value, 0, PREFIX.length, PREFIX, 0, PREFIX.length);
    }

    /** Returns the header for a value of the given type. */
    public static byte[] header(Kind kind) {
        byte[] header = Arrays.copyOf(PREFIX, HEADER_BYTES);
        header[PREFIX.length] = kind.code;
        return header;
    }
}
