package io.murmur.antientropy;

import static io.murmur.model.KeyHash.finish;
import static io.murmur.model.KeyHash.mix;

import io.murmur.model.Digest;
import io.murmur.model.Key;
import io.murmur.model.KeyHash;
import io.murmur.model.Version;

/**
 * 64 bits of a key and its cell's fingerprint, to be summed up. The sums of different sets of entries are equal by chance only, one time in 2^64.
 * Nothing is proof against one who chooses keys so that they collide; but what such keys could hide is that one node lacks the other's
 * version of them, until the next write.
 *
 * <p>Nodes compare what they computed: a change of this function is a change of the protocol.
 */
final class EntryHash {

    private EntryHash() {}

    static long of(Key key, Digest digest) {
        return of(KeyHash.of(key), digest);
    }

    /**
     * @param keyHash the {@link KeyHash}, which need not be taken twice when a cell takes another's place
     */
    static long of(long keyHash, Digest digest) {
        Version version = digest.version();
        long hash = mix(keyHash, digest.checksum());
        hash = mix(hash, version.timestamp());
        hash = mix(hash, version.node().high());
        return finish(mix(hash, version.node().low()));
    }
}
