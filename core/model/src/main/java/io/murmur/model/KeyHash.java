package io.murmur.model;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;

/**
 * 64-bit hash of a key, the same on all machines. The mixing is that of MurmurHash3 (its x64 half, and its finalizer): every bit of the input turns half of the result's. It is no
 * proof against one who chooses keys so that they collide.
 *
 * <p>Nodes compare what they computed, and tables keep it in their Bloom filters: a change of these functions is a change of the protocol and of the files.
 */
public final class KeyHash {

    private static final VarHandle LONGS = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

    private KeyHash() {}

    /** Returns the hash of a key's cache and bytes. */
    public static long of(Key key) {
        // The hash of a string is the same on all machines, and kept in it.
        long hash = mix(key.bytes().length, key.cache().hashCode());
        byte[] bytes = key.bytes();
        int at = 0;
        for (; at + Long.BYTES <= bytes.length; at += Long.BYTES) {
            hash = mix(hash, (long) LONGS.get(bytes, at));
        }
        long rest = 0;
        for (; at < bytes.length; at++) {
            rest = (rest << 8) | (bytes[at] & 0xFF);
        }
        return finish(mix(hash, rest));
    }

    /** Returns a hash that has taken in one more word. The last one is to be {@linkplain #finish finished}. */
    public static long mix(long hash, long word) {
        long mixed = Long.rotateLeft(word * 0x87C37B91114253D5L, 31) * 0x4CF5AD432745937FL;
        return Long.rotateLeft(hash ^ mixed, 27) * 5 + 0x52DCE729;
    }

    /** Returns a hash in which each bit depends on all of this one. */
    public static long finish(long hash) {
        long h = (hash ^ (hash >>> 33)) * 0xFF51AFD7ED558CCDL;
        h = (h ^ (h >>> 33)) * 0xC4CEB9FE1A85EC53L;
        return h ^ (h >>> 33);
    }
}
