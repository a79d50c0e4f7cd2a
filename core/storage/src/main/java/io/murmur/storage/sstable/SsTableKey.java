package io.murmur.storage.sstable;

import io.murmur.model.Key;
import io.murmur.model.KeyKind;
import io.murmur.protocol.wire.CellCodec;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * Encodes a key for an SSTable: slot (2 bytes), cache name, kind (1 byte), key bytes. Unsigned byte order matches the
 * order of {@link Key}, because every kind is below the printable ASCII characters of a cache name.
 */
public final class SsTableKey {

    private SsTableKey() {}

    static byte[] of(Key key) {
        return of(key.slot(), key.cache(), key.kind(), key.bytes());
    }

    /** Returns the lowest bound that sorts after the key. */
    static byte[] after(Key key) {
        byte[] encoded = of(key);
        return Arrays.copyOf(encoded, encoded.length + 1);
    }

    private static byte[] of(int slot, String cacheName, KeyKind kind, byte[] bytes) {
        byte[] cache = cacheName.getBytes(StandardCharsets.US_ASCII);
        byte[] encoded = new byte[2 + cache.length + 1 + bytes.length];
        encoded[0] = (byte) (slot >>> 8);
        encoded[1] = (byte) slot;
        System.arraycopy(cache, 0, encoded, 2, cache.length);
        encoded[2 + cache.length] = (byte) kind.code();
        System.arraycopy(bytes, 0, encoded, 2 + cache.length + 1, bytes.length);
        return encoded;
    }

    /** Returns a bound that sorts before all keys of the slot, and after all keys of earlier slots. */
    public static byte[] startOf(int slot) {
        return new byte[] {(byte) (slot >>> 8), (byte) slot};
    }

    /** Returns the inclusive lower bound of a cache's keys in a slot. */
    static byte[] startOf(int slot, String cache) {
        return of(slot, cache, KeyKind.ENTRY, new byte[0]);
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
