package io.murmur.model;

import static io.murmur.model.Checks.checkArgument;

import java.lang.ref.WeakReference;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The bytes of a value together with its kind. Only the kind determines how the bytes are interpreted, so every byte
 * string is a valid {@link Kind#STRING}. To copy a value, pass on this object and not its bytes.
 *
 * <p>A node may hold a value in {@linkplain #compress compressed} form. That affects only {@link #isCompressed},
 * {@link #storedCode} and {@link #storedBytes}; all other methods, including comparisons, describe the original bytes
 * (docs/design/storage.md#compression). Immutable and thread-safe. Arrays are not copied, and must not be modified.
 */
public final class TypedValue implements Comparable<TypedValue> {

    /** The number of bits that suffice for the {@linkplain #kindCode code} of any kind. */
    public static final int KIND_BITS = 5;

    /** The placeholder for a key for which a loader found no value. */
    public static final TypedValue CACHED_MISS = new TypedValue(Kind.CACHED_MISS, new byte[0]);

    /** The value of an eviction tombstone. */
    public static final TypedValue EVICTED = new TypedValue(Kind.EVICTED, new byte[0]);

    /** The position in a root of the unique part of its collection id, after the total size and the slot. */
    private static final int ROOT_ID_OFFSET = Long.BYTES + Short.BYTES;

    /** The length of the total size and the collection id, with which every root starts. */
    public static final int ROOT_FIXED_BYTES = ROOT_ID_OFFSET + 2 * Long.BYTES;

    /** The flag in the {@link #storedCode} of a compressed value. */
    public static final int COMPRESSED_FLAG = 0x40;

    private final Kind kind;
    private final byte[] stored;
    private final Form form;

    /** Lets readers share the decompressed bytes until they are garbage collected. */
    private volatile @Nullable WeakReference<byte[]> decompressed;

    private enum Form {
        PLAIN,
        /** Plain, and not worth compressing. Messages and files do not record the difference. */
        KEEP_PLAIN,
        COMPRESSED
    }

    /** The kind of a value, with its code in messages and files. */
    public enum Kind {
        /** Bytes that an application chose. */
        STRING(0, Group.STRING),
        HASH(1, Group.FLAT_COLLECTION),
        SET(2, Group.FLAT_COLLECTION),
        /** A set whose members can expire. */
        EXPIRING_SET(3, Group.FLAT_COLLECTION),
        SORTED_SET(4, Group.FLAT_COLLECTION),
        LIST(5, Group.FLAT_COLLECTION),
        PAGED_HASH(6, Group.ROOT),
        PAGED_SET(7, Group.ROOT),
        PAGED_SORTED_SET(8, Group.ROOT),
        PAGED_LIST(9, Group.ROOT),
        /** A stream, which is always paged. */
        STREAM(10, Group.ROOT),
        /** A loader found no value. */
        CACHED_MISS(11, Group.PLACEHOLDER),
        /** A client is loading the value. The bytes are a unique id. */
        LOAD_LEASE(12, Group.PLACEHOLDER),
        /** A deletion that write-behind has not yet applied. The bytes are a unique id. */
        PENDING_DELETION(13, Group.PLACEHOLDER),
        /** A string or a placeholder together with its invalidation tags. */
        TAG_ENVELOPE(14, Group.INTERNAL),
        /** The intent of an unfinished transaction. Only cluster versions 6 and 7 have written it. */
        LOCK(15, Group.INTERNAL),
        /** A transaction's commit or abort decision. */
        DECISION(16, Group.INTERNAL),
        /** An {@link ExpiredStub}. */
        EXPIRED_STUB(17, Group.INTERNAL),
        /** An {@linkplain Cell#evictionTombstoneExpiry eviction tombstone}. */
        EVICTED(18, Group.INTERNAL),
        /** A large string. */
        PAGED_STRING(19, Group.ROOT),
        /** A proposed value, encoded as a delta from the previous one. It occurs only in messages. */
        DELTA(31, Group.INTERNAL);

        private static final @Nullable Kind[] BY_CODE = new @Nullable Kind[1 << KIND_BITS];

        static {
            for (Kind kind : values()) {
                BY_CODE[kind.code] = kind;
            }
        }

        private final int code;
        private final Group group;

        Kind(int code, Group group) {
            this.code = code;
            this.group = group;
        }

        public Group group() {
            return group;
        }

        /**
         * Returns the kind with this code.
         *
         * @throws IllegalArgumentException if there is none
         */
        public static Kind of(int code) {
            Kind kind = code >= 0 && code < BY_CODE.length ? BY_CODE[code] : null;
            if (kind == null) {
                throw new IllegalArgumentException("unknown kind of value: " + code);
            }
            return kind;
        }
    }

    /** The kinds that share their rules for reading and writing. */
    public enum Group {
        STRING,
        /** A collection whose value contains all its elements. */
        FLAT_COLLECTION,
        /** The root of a collection, stream or large string, which may refer to pages. */
        ROOT,
        /** Stored by the Java client instead of a value. Applications see the key as absent. */
        PLACEHOLDER,
        /** Written and read only by nodes. */
        INTERNAL
    }

    public TypedValue(Kind kind, byte[] bytes) {
        this(kind, bytes, Form.PLAIN);
    }

    private TypedValue(Kind kind, byte[] stored, Form form) {
        this.kind = kind;
        this.stored = stored;
        this.form = form;
    }

    /**
     * Returns the value with this {@link #storedCode} and these {@link #storedBytes}. Never use it for client input.
     *
     * @throws IllegalArgumentException if the code or the header of a compressed value is invalid
     */
    public static TypedValue ofStored(int code, byte[] stored) {
        if ((code & COMPRESSED_FLAG) == 0) {
            return of(code, stored);
        }
        checkArgument(Compression.hasValidHeader(stored), "a compressed value has an invalid length");
        return new TypedValue(Kind.of(code & ~COMPRESSED_FLAG), stored, Form.COMPRESSED);
    }

    /** Returns a string of which a command has changed a part. It stays uncompressed for further changes. */
    public static TypedValue editedString(byte[] bytes) {
        return new TypedValue(Kind.STRING, bytes, Form.KEEP_PLAIN);
    }

    /** Returns the string with these bytes, which are not copied. */
    public static TypedValue string(byte[] bytes) {
        return new TypedValue(Kind.STRING, bytes);
    }

    /**
     * Returns the value with this {@link #kindCode}.
     *
     * @throws IllegalArgumentException if no kind has that code
     */
    public static TypedValue of(int kindCode, byte[] bytes) {
        return new TypedValue(Kind.of(kindCode), bytes);
    }

    /** Returns a placeholder of this kind that equals only those with the same id. */
    public static TypedValue placeholder(Kind kind, UUID id) {
        ByteBuffer bytes = ByteBuffer.allocate(2 * Long.BYTES)
                .putLong(id.getMostSignificantBits())
                .putLong(id.getLeastSignificantBits());
        return new TypedValue(kind, bytes.array());
    }

    public Kind kind() {
        return kind;
    }

    /**
     * Returns the original bytes, and decompresses them if necessary.
     *
     * @throws IllegalStateException if the compressed form is damaged
     */
    public byte[] bytes() {
        if (!isCompressed()) {
            return stored;
        }
        WeakReference<byte[]> shared = decompressed;
        byte[] bytes = shared == null ? null : shared.get();
        if (bytes == null) {
            bytes = Compression.decompress(stored);
            decompressed = new WeakReference<>(bytes);
        }
        return bytes;
    }

    /** Returns the bytes that nodes store and send to each other. Equal values may differ in them. */
    public byte[] storedBytes() {
        return stored;
    }

    /** Returns the code that determines how {@link #storedBytes} are read. It is 0 for an uncompressed string. */
    public int storedCode() {
        return isCompressed() ? kind.code | COMPRESSED_FLAG : kind.code;
    }

    public boolean isCompressed() {
        return form == Form.COMPRESSED;
    }

    /** Returns whether {@link #compress} would try to compress this value. */
    public boolean isCompressionCandidate() {
        return stored.length >= Compression.MIN_BYTES
                && stored.length <= Compression.MAX_BYTES
                && form == Form.PLAIN
                && (isString() || kind == Kind.TAG_ENVELOPE);
    }

    /** Returns an equal value, which is compressed if that is worthwhile. Compressing the result again does nothing. */
    public TypedValue compress() {
        if (!isCompressionCandidate()) {
            return this;
        }
        byte[] compressed = Compression.compress(this);
        return compressed == null
                ? new TypedValue(kind, stored, Form.KEEP_PLAIN)
                : new TypedValue(kind, compressed, Form.COMPRESSED);
    }

    /** Returns the CRC32C of the original bytes, without decompressing them. */
    int checksum() {
        return isCompressed() ? Compression.checksum(stored) : Checksums.crc32c(stored);
    }

    /** Returns the code of this value's kind in messages and files. */
    public int kindCode() {
        return kind.code;
    }

    /** Returns a value of the same kind with other bytes. */
    public TypedValue withBytes(byte[] newBytes) {
        return new TypedValue(kind, newBytes);
    }

    /** Returns the number of original bytes, without decompressing them. */
    public int length() {
        return isCompressed() ? Compression.length(stored) : stored.length;
    }

    /** Returns the size in bytes, including the pages that this value refers to if it is a root. */
    public long totalBytes() {
        return isPaged() && length() >= Long.BYTES ? ByteBuffer.wrap(bytes()).getLong() : length();
    }

    /**
     * Returns this root with a collection id in the same slot, which is a hash of its present id and a version. The
     * root must have all its pages inline.
     */
    public TypedValue withCollectionIdFor(Version version) {
        ByteBuffer name = ByteBuffer.allocate(5 * Long.BYTES)
                .put(bytes(), ROOT_ID_OFFSET, 2 * Long.BYTES)
                .putLong(version.timestamp())
                .putLong(version.node().high())
                .putLong(version.node().low());
        UUID id = UUID.nameUUIDFromBytes(name.array());
        return withBytes(ByteBuffer.wrap(bytes().clone())
                .putLong(ROOT_ID_OFFSET, id.getMostSignificantBits())
                .putLong(ROOT_ID_OFFSET + Long.BYTES, id.getLeastSignificantBits())
                .array());
    }

    /** Returns whether this value's bytes are a string, which is not the case for a {@link Kind#PAGED_STRING}. */
    public boolean isString() {
        return kind == Kind.STRING;
    }

    public boolean isPagedString() {
        return kind == Kind.PAGED_STRING;
    }

    /** Returns whether this is a collection or a stream, whether flat or paged. */
    public boolean isCollection() {
        return kind.group == Group.FLAT_COLLECTION || (isPaged() && !isPagedString());
    }

    /** Returns whether this is the root of a paged collection, stream or string. */
    public boolean isPaged() {
        return kind.group == Group.ROOT;
    }

    public boolean isPlaceholder() {
        return kind.group == Group.PLACEHOLDER;
    }

    /** Compares the codes of the kinds, and then the unsigned bytes. */
    @Override
    public int compareTo(TypedValue other) {
        if (kind != other.kind) {
            return Integer.compare(kind.code, other.kind.code);
        }
        return isCompressed() && other.isCompressed() && Arrays.equals(stored, other.stored)
                ? 0
                : Arrays.compareUnsigned(bytes(), other.bytes());
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof TypedValue that
                && length() == that.length()
                && (!(isCompressed() || that.isCompressed()) || checksum() == that.checksum())
                && compareTo(that) == 0;
    }

    @Override
    public int hashCode() {
        return 31 * kind.code + Arrays.hashCode(bytes());
    }

    @Override
    public String toString() {
        return (isString() ? "" : kind + " of ") + length() + " bytes";
    }
}
