package io.murmur.protocol.wire;

import io.murmur.model.CacheSettings;
import io.murmur.model.Cell;
import io.murmur.model.Digest;
import io.murmur.model.Key;
import io.murmur.model.KeyKind;
import io.murmur.model.Limits;
import io.murmur.model.MessageStamps;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.model.Units;
import io.murmur.model.Version;
import io.murmur.protocol.schema.Wire;
import org.jspecify.annotations.Nullable;

/** Encodes and decodes versions, digests, keys and cells. Messages, the commit log and SSTables share this format. */
public final class CellCodec {

    /** The number of bytes that {@link #writeVersion} writes. */
    public static final int VERSION_BYTES = 3 * Long.BYTES;

    private static final int TOMBSTONE = 0;
    private static final int LIVE = 1;
    private static final int LIVE_WITH_EXPIRY = 2;

    /** The only byte of a null cell. */
    public static final int ABSENT = 3;

    /** Tag that precedes an internally rewritten cell. The version of the key's last change follows the tag. */
    private static final int REWRITE = 4;

    /** Tag that precedes a value other than an uncompressed string. Its {@link TypedValue#storedCode} follows. */
    private static final int TYPED = 5;

    /** Tag that precedes an {@linkplain Cell#isUnsettled unsettled} cell. Only in files. */
    private static final int UNSETTLED = 6;

    /** Precedes a cell, and is followed by its {@link Cell#messageStamp}. */
    private static final int STAMPED = 7;

    /** Includes the suffixes of a system cache and a range tombstone. */
    private static final int MAX_CACHE_BYTES = CacheSettings.MAX_NAME_LENGTH + 2;

    /** The position of a key's kind in the varint that holds its length. An entry's kind thus takes no space. */
    private static final int KEY_KIND_SHIFT = 17;

    private static final int MAX_KEY_HEADER = (KeyKind.values().length << KEY_KIND_SHIFT) - 1;

    private static final @Nullable String[] RECENT_NAMES = new String[256];
    private static final @Nullable NodeId[] RECENT_NODES = new NodeId[256];

    private CellCodec() {}

    public static void writeNode(WireWriter out, NodeId node) {
        out.writeLong(node.high());
        out.writeLong(node.low());
    }

    /** Reads and interns a node id, because millions of cell versions refer to the same few ids. */
    @Wire.Reader
    public static NodeId readNode(WireReader in) {
        long high = in.readLong();
        long low = in.readLong();
        int index = Long.hashCode(high ^ low) & (RECENT_NODES.length - 1);
        NodeId recent = RECENT_NODES[index];
        if (recent != null && recent.high() == high && recent.low() == low) {
            return recent;
        }
        NodeId read = new NodeId(high, low);
        RECENT_NODES[index] = read;
        return read;
    }

    public static void writeVersion(WireWriter out, Version version) {
        out.writeLong(version.timestamp());
        writeNode(out, version.node());
    }

    @Wire.Reader
    public static Version readVersion(WireReader in) {
        return new Version(in.readLong(), readNode(in));
    }

    public static void writeDigest(WireWriter out, Digest digest) {
        writeVersion(out, digest.version());
        out.writeInt(digest.checksum());
    }

    @Wire.Reader
    public static Digest readDigest(WireReader in) {
        return new Digest(readVersion(in), in.readInt());
    }

    public static void writeCache(WireWriter out, String name) {
        out.writeText(name, MAX_CACHE_BYTES);
    }

    @Wire.Reader("cache")
    public static String readCache(WireReader in) {
        return internCacheName(in.readText(MAX_CACHE_BYTES));
    }

    public static void writeKey(WireWriter out, Key key) {
        writeCache(out, key.cache());
        writeKeyInCache(out, key);
    }

    /** Writes a key without the name of its cache. */
    public static void writeKeyInCache(WireWriter out, Key key) {
        out.writeVarint(headerOf(key));
        out.writeRaw(key.bytes());
    }

    private static int headerOf(Key key) {
        return (key.kind().code() << KEY_KIND_SHIFT) | key.bytes().length;
    }

    /** Returns the number of bytes that {@link #writeKey} writes. */
    public static int sizeOf(Key key) {
        int name = key.cache().length();
        return WireWriter.varintBytes(name) + name + WireWriter.varintBytes(headerOf(key)) + key.bytes().length;
    }

    /** Returns the number of bytes that {@link #writeCell} writes. */
    public static int sizeOf(@Nullable Cell cell) {
        int size = cell == null ? 1 : (cell.isRewrite() ? 2 : 1) * (1 + VERSION_BYTES);
        size += cell == null || cell.messageStamp() == MessageStamps.NONE ? 0 : 1 + Long.BYTES;
        if (cell instanceof Cell.Live live) {
            int length = live.value().storedBytes().length;
            size += (live.value().storedCode() == 0 ? 0 : 2) + (live.expiresAtMillis() == Cell.NEVER ? 0 : Long.BYTES);
            size += WireWriter.varintBytes(length) + length;
        }
        return size;
    }

    @Wire.Reader
    public static Key readKey(WireReader in) {
        return readKeyInCache(in, readCache(in));
    }

    /** Skips the output of {@link #writeKey}. */
    public static void skipKey(WireReader in) {
        in.skip(in.readCount(MAX_CACHE_BYTES));
        in.skip(in.readCount(MAX_KEY_HEADER) & ((1 << KEY_KIND_SHIFT) - 1));
    }

    /** Reads the output of {@link #writeKeyInCache}. */
    public static Key readKeyInCache(WireReader in, String cache) {
        int header = in.readCount(MAX_KEY_HEADER);
        int length = header & ((1 << KEY_KIND_SHIFT) - 1);
        if (length > Limits.KEY_CEILING_BYTES) {
            throw new MalformedException("key is too long: " + Units.exactBytes(length));
        }
        return new Key(cache, KeyKind.of(header >>> KEY_KIND_SHIFT), in.readRaw(length));
    }

    /**
     * Validates and interns a cache name, so that millions of keys share one string. A race between threads only causes
     * an extra lookup.
     */
    public static String internCacheName(String read) {
        int index = read.hashCode() & (RECENT_NAMES.length - 1);
        String recent = RECENT_NAMES[index];
        if (recent != null && recent.equals(read)) {
            return recent;
        }
        MalformedException.check(Key.isValidCache(read), "invalid cache name");
        String interned = read.intern();
        RECENT_NAMES[index] = interned;
        return interned;
    }

    /** Writes a cell with its value in the stored form, which clients cannot read if it is compressed. */
    public static void writeCell(WireWriter out, @Nullable Cell cell) {
        if (cell != null && cell.messageStamp() != MessageStamps.NONE) {
            out.writeByte(STAMPED);
            out.writeLong(cell.messageStamp());
        }
        if (cell != null && cell.isRewrite()) {
            out.writeByte(REWRITE);
            writeVersion(out, cell.lastChange());
        }
        if (cell == null) {
            out.writeByte(ABSENT);
        } else if (cell instanceof Cell.Live live) {
            writeLiveHeader(out, live.version(), live.value().storedCode(), live.expiresAtMillis());
            out.writeBytes(live.value().storedBytes(), maxBytes(live.value().storedCode()));
        } else {
            out.writeByte(TOMBSTONE);
            writeVersion(out, cell.version());
        }
    }

    /** Writes the part of a live cell that precedes the length and bytes of its value. */
    public static void writeLiveHeader(WireWriter out, Version version, int storedCode, long expiresAtMillis) {
        if (storedCode != 0) {
            out.writeByte(TYPED);
            out.writeByte(storedCode);
        }
        boolean expires = expiresAtMillis != Cell.NEVER;
        out.writeByte(expires ? LIVE_WITH_EXPIRY : LIVE);
        writeVersion(out, version);
        if (expires) {
            out.writeLong(expiresAtMillis);
        }
    }

    /** Writes a cell for the replica's own files, including its {@link Cell#isUnsettled} flag. */
    public static void writeStoredCell(WireWriter out, Cell cell) {
        if (cell.isUnsettled()) {
            out.writeByte(UNSETTLED);
        }
        writeCell(out, cell);
    }

    /** Reads a cell that {@link #writeStoredCell} wrote. */
    public static Cell readStoredCell(WireReader in) {
        int tag = in.readByte();
        return tag == UNSETTLED ? readCell(in).withUnsettled(true) : readCellAfter(tag, in);
    }

    /** Reads a cell, treating an absent cell as malformed. */
    @Wire.Reader
    public static Cell readCell(WireReader in) {
        Cell cell = readOptionalCell(in);
        if (cell == null) {
            throw new MalformedException("required cell is missing");
        }
        return cell;
    }

    @Wire.Reader
    public static @Nullable Cell readOptionalCell(WireReader in) {
        int tag = in.readByte();
        return tag == ABSENT ? null : readCellAfter(tag, in);
    }

    private static Cell readCellAfter(int firstTag, WireReader in) {
        long stamp = firstTag == STAMPED ? in.readLong() : MessageStamps.NONE;
        int tag = stamp == MessageStamps.NONE ? firstTag : in.readByte();
        Version rewritten = null;
        if (tag == REWRITE) {
            rewritten = readVersion(in);
            tag = in.readByte();
        }
        int code = 0;
        if (tag == TYPED) {
            code = in.readByte();
            tag = in.readByte();
        }
        if (tag != LIVE && tag != LIVE_WITH_EXPIRY && (tag != TOMBSTONE || code != 0)) {
            throw new MalformedException("unknown kind of cell: " + tag);
        }
        Version version = readVersion(in);
        MalformedException.check(!version.equals(rewritten), "rewritten cell has the same version as its last change");
        Version lastChange = rewritten == null ? version : rewritten;
        if (tag == TOMBSTONE) {
            return new Cell.Tombstone(version, lastChange, stamp, false);
        }
        long expiresAtMillis = tag == LIVE ? Cell.NEVER : in.readLong();
        byte[] stored = in.readBytes(maxBytes(code));
        return new Cell.Live(version, expiresAtMillis, storedValue(code, stored), lastChange, stamp, false);
    }

    /** Like {@link TypedValue#ofStored}, but throws {@link MalformedException}. */
    public static TypedValue storedValue(int code, byte[] stored) {
        try {
            return TypedValue.ofStored(code, stored);
        } catch (IllegalArgumentException e) {
            throw new MalformedException(String.valueOf(e.getMessage()));
        }
    }

    /** Returns the maximum length of a value with this {@link TypedValue#storedCode}. */
    public static int maxBytes(int code) {
        TypedValue.Kind kind = kindOf(code & ~TypedValue.COMPRESSED_FLAG);
        return kind == TypedValue.Kind.LOCK ? Limits.CELL_CEILING_BYTES : Limits.VALUE_CEILING_BYTES;
    }

    /** Writes a value that is not part of a cell, in uncompressed form. */
    public static void writeValue(WireWriter out, TypedValue value) {
        out.writeByte(value.kindCode());
        out.writeBytes(value.bytes(), Limits.VALUE_CEILING_BYTES);
    }

    @Wire.Reader
    public static TypedValue readValue(WireReader in) {
        return new TypedValue(kindOf(in.readByte()), in.readBytes(Limits.VALUE_CEILING_BYTES));
    }

    private static TypedValue.Kind kindOf(int code) {
        try {
            return TypedValue.Kind.of(code);
        } catch (IllegalArgumentException e) {
            throw new MalformedException(String.valueOf(e.getMessage()));
        }
    }
}
