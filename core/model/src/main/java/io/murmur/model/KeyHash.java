package io.murmur.model;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;

/**
 * Computes a platform-independent 64-bit hash of a key, using the x64 mixing step and the finalizer of MurmurHash3. It
 * does not resist deliberate collisions.
 *
 * <p>Nodes compare these hashes and SSTable Bloom filters depend on them, so any change breaks both the protocol and
 * the file format.
 */
public final class KeyHash {

    private static final VarHandle LONGS = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

    private KeyHash() {}

    /** Returns the hash of a key's cache, kind and bytes. */
    public static long of(Key key) {
        return of(key.cache(), key.kind(), key.bytes());
    }

    /** Returns the hash of the key with these parts. */
    public static long of(String cache, KeyKind kind, byte[] bytes) {
        // String.hashCode is platform-independent and cached.
        long hash = mix(((long) kind.code() << Integer.SIZE) | bytes.length, cache.hashCode());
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

    /** Mixes one word into a hash. Call {@link #finish} after the last word. */
    public static long mix(long hash, long word) {
        long mixed = Long.rotateLeft(word * 0x87C37B91114253D5L, 31) * 0x4CF5AD432745937FL;
        return Long.rotateLeft(hash ^ mixed, 27) * 5 + 0x52DCE729;
    }

    /** Finalizes a hash so that every output bit depends on every input bit. */
    public static long finish(long hash) {
        long h = (hash ^ (hash >>> 33)) * 0xFF51AFD7ED558CCDL;
        h = (h ^ (h >>> 33)) * 0xC4CEB9FE1A85EC53L;
        return h ^ (h >>> 33);
    }
}
