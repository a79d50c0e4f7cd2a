package io.murmur.storage.sstable;

import com.google.common.primitives.Shorts;
import io.murmur.model.Key;
import io.murmur.model.KeyKind;
import io.murmur.protocol.wire.CellCodec;
import io.murmur.protocol.wire.WireWriter;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * Encodes a key for an SSTable: slot (2 bytes), cache name, kind (1 byte), key bytes. Unsigned byte order matches the
 * order of {@link Key}, because every kind is below the printable ASCII characters of a cache name.
 */
public final class SsTableKey {

    private SsTableKey() {}

    static void write(WireWriter out, Key key) {
        write(out, key.slot(), key.cache(), key.kind()).writeRaw(key.bytes());
    }

    private static WireWriter write(WireWriter out, int slot, String cache, KeyKind kind) {
        out.writeByte(slot >>> 8);
        out.writeByte(slot);
        for (int index = 0; index < cache.length(); index++) {
            out.writeByte(cache.charAt(index));
        }
        out.writeByte(kind.code());
        return out;
    }

    static byte[] of(Key key) {
        WireWriter out = new WireWriter(3 + key.cache().length() + key.bytes().length);
        write(out, key);
        return out.array();
    }

    /** Returns the slot of an encoded key or bound. */
    static int slotOf(byte[] encoded) {
        return Shorts.fromByteArray(encoded);
    }

    /** Returns the lowest bound that sorts after the key. */
    static byte[] after(Key key) {
        byte[] encoded = of(key);
        return Arrays.copyOf(encoded, encoded.length + 1);
    }

    /** Returns a bound that sorts before all keys of the slot, and after all keys of earlier slots. */
    public static byte[] startOf(int slot) {
        return new byte[] {(byte) (slot >>> 8), (byte) slot};
    }

    /** Returns the inclusive lower bound of a cache's keys in a slot. */
    static byte[] startOf(int slot, String cache) {
        return write(new WireWriter(), slot, cache, KeyKind.ENTRY).toByteArray();
    }

    /**
     * Decodes the keys of one iteration. Interns their cache names, so that comparing or hashing a key need not read
     * the name. Not thread-safe.
     */
    static final class Decoder {
        private byte[] cacheBytes = {};
        private String cache = "";

        Key keyOf(byte[] encoded, int from, int to) {
            int cacheAt = from + 2;
            int kindAt = cacheAt;
            while (encoded[kindAt] > ' ') {
                kindAt++;
            }
            if (!Arrays.equals(encoded, cacheAt, kindAt, cacheBytes, 0, cacheBytes.length)) {
                cacheBytes = Arrays.copyOfRange(encoded, cacheAt, kindAt);
                cache = CellCodec.internCacheName(new String(cacheBytes, StandardCharsets.US_ASCII));
            }
            byte[] bytes = Arrays.copyOfRange(encoded, kindAt + 1, to);
            return new Key(cache, KeyKind.of(encoded[kindAt]), bytes);
        }
    }
}
