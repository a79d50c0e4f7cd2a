package io.murmur.model;

import java.util.Arrays;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Value that is no plain string of a client: it begins with eight bytes that clients cannot write, and one that says what it is. So replicas, tables
 * and messages know nothing of it, and whoever answers a client does.
 */
public final class TaggedValue {

    /** What a value is; in the order of the numbers that are written. */
    public enum Kind {
        /** A key that a change of several keys has taken. */
        LOCK(0),
        /** What has become of a change of several keys. */
        DECISION(1),
        HASH(2),
        SET(3),
        SORTED_SET(4),
        LIST(5),
        /** A set of which members expire. */
        EXPIRING_SET(6);

        private static final Map<Byte, Kind> BY_CODE =
                Arrays.stream(values()).collect(Collectors.toMap(kind -> kind.code, kind -> kind));

        private final byte code;

        Kind(int code) {
            this.code = (byte) code;
        }
    }

    /** No text in UTF-8 and no format of serialized objects begins so. */
    private static final byte[] MARK = {(byte) 0xC1, 'm', 'u', 'r', (byte) 0xFE, 0x1D, (byte) 0xA7, 0x5B};

    /** Bytes before the content. */
    public static final int HEADER_BYTES = MARK.length + 1;

    private TaggedValue() {}

    /** Returns what a value is; null for a plain string. */
    public static @Nullable Kind kindOf(byte[] value) {
        if (value.length < HEADER_BYTES || value[0] != MARK[0] || !startsWithMark(value)) {
            return null;
        }
        return Kind.BY_CODE.get(value[MARK.length]);
    }

    /** Returns whether this is a hash, a set or a list, which a client that restores a backup writes as it was. */
    public static boolean isCollection(byte[] value) {
        Kind kind = kindOf(value);
        return kind != null && kind != Kind.LOCK && kind != Kind.DECISION;
    }

    /** Returns whether no client writes this as a string. */
    public static boolean isReserved(byte[] value) {
        return value.length >= MARK.length && value[0] == MARK[0] && startsWithMark(value);
    }

    private static boolean startsWithMark(byte[] value) {
        return Arrays.equals(value, 0, MARK.length, MARK, 0, MARK.length);
    }

    /** Returns the bytes before the content, {@link #HEADER_BYTES} of them. */
    public static byte[] header(Kind kind) {
        byte[] header = Arrays.copyOf(MARK, HEADER_BYTES);
        header[MARK.length] = kind.code;
        return header;
    }
}
