package io.murmur.datatypes.collection;

import com.google.common.hash.Hashing;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;

/**
 * Encodes the tree keys by which fields and members are looked up: a 48-bit hash of the name, then the name. The hash
 * serves as a scan cursor, and keeps the separators in branch pages short even if names share a long prefix.
 */
final class NameKey {

    private static final int HASH_BYTES = 6;

    /** The exclusive upper bound of hashes. */
    static final long HASH_LIMIT = 1L << (Byte.SIZE * HASH_BYTES);

    private NameKey() {}

    static byte[] of(BinaryString name) {
        return of(Hashing.sipHash24().hashBytes(name.bytes()).asLong(), name.bytes());
    }

    private static byte[] of(long hash, byte[] name) {
        return ByteBuffer.allocate(HASH_BYTES + name.length)
                .putShort((short) (hash >>> Integer.SIZE))
                .putInt((int) hash)
                .put(name)
                .array();
    }

    static List<byte[]> ofAll(Collection<BinaryString> names) {
        return names.stream().map(NameKey::of).toList();
    }

    /** Returns the smallest key that has the given hash. */
    static byte[] first(long hash) {
        return of(hash, new byte[0]);
    }

    static long hash(byte[] key) {
        ByteBuffer in = ByteBuffer.wrap(key);
        return (Short.toUnsignedLong(in.getShort()) << Integer.SIZE) | Integer.toUnsignedLong(in.getInt());
    }

    static BinaryString name(byte[] key) {
        return new BinaryString(Arrays.copyOfRange(key, HASH_BYTES, key.length));
    }
}
