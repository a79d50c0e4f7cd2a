package io.murmur.antientropy;

import static io.murmur.model.KeyHash.finish;
import static io.murmur.model.KeyHash.mix;

import io.murmur.model.Digest;
import io.murmur.model.Key;
import io.murmur.model.KeyHash;
import io.murmur.model.Version;

/**
 * Computes a 64-bit hash of a key and its cell's digest. The hash sums of two different entry sets collide with
 * probability 2^-64. The hash is not cryptographic, but deliberate collisions can only hide a difference in the
 * colliding keys until their next write.
 *
 * <p>Nodes compare these hashes, so changing the function changes the protocol.
 */
final class EntryHash {

    private EntryHash() {}

    static long of(Key key, Digest digest) {
        return of(KeyHash.of(key), digest.version(), digest.checksum());
    }

    /**
     * Returns the hash of one entry.
     *
     * @param keyHash the precomputed {@link KeyHash}, so that an overwrite hashes its key only once
     */
    static long of(long keyHash, Version version, int checksum) {
        long hash = mix(keyHash, checksum);
        hash = mix(hash, version.timestamp());
        hash = mix(hash, version.node().high());
        return finish(mix(hash, version.node().low()));
    }
}
