package io.murmur.storage.sstable;

import io.murmur.model.Key;
import io.murmur.model.KeyHash;
import java.io.DataOutput;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * Bloom filter in which all bits of a key lie in one block of 32 bytes, so that a key costs one miss of the processor's cache (Putze, Sanders and Singler 2007). A key has one bit in each of
 * its block's eight words. Filled by one thread, and then read by any.
 */
final class BlockedBloomFilter {

    /** For less than one false positive in a hundred. */
    private static final int BITS_PER_KEY = 11;

    private static final int WORDS_PER_BLOCK = 8;

    /** So many bits of a hash choose one of a word's 32. */
    private static final int CHOICE_BITS = 5;

    private final int[] words;

    private BlockedBloomFilter(int[] words) {
        this.words = words;
    }

    /** Returns an empty one for so many keys. More fit, with more false positives. */
    static BlockedBloomFilter forKeys(long count) {
        long blocks = count * BITS_PER_KEY / (WORDS_PER_BLOCK * Integer.SIZE) + 1;
        return new BlockedBloomFilter(new int[Math.toIntExact(blocks * WORDS_PER_BLOCK)]);
    }

    /** Reads what {@link #write} has written, which is all that remains. */
    static BlockedBloomFilter read(ByteBuffer in) {
        int[] words = new int[in.remaining() / Integer.BYTES];
        in.asIntBuffer().get(words);
        return new BlockedBloomFilter(words);
    }

    void write(DataOutput out) throws IOException {
        for (int word : words) {
            out.writeInt(word);
        }
    }

    void add(Key key) {
        long hash = KeyHash.of(key);
        int first = firstWord(hash);
        for (int word = 0; word < WORDS_PER_BLOCK; word++) {
            words[first + word] |= bit(hash, word);
        }
    }

    /**
     * Returns false only if the key was never added.
     *
     * @param hash the key's {@link KeyHash}, which the caller computes once for all tables
     */
    boolean mayHold(long hash) {
        int first = firstWord(hash);
        int missing = 0;
        // Without a branch the processor fetches the blocks of several tables at once.
        for (int word = 0; word < WORDS_PER_BLOCK; word++) {
            missing |= ~words[first + word] & bit(hash, word);
        }
        return missing == 0;
    }

    /** Prefetches the block of a {@link KeyHash} into the CPU cache. The result has no meaning. */
    int touch(long hash) {
        int first = firstWord(hash);
        return words[first] + words[first + WORDS_PER_BLOCK - 1];
    }

    /** The highest bits of a hash choose its block, and the lowest 40 its bits. */
    private int firstWord(long hash) {
        return (int) Math.unsignedMultiplyHigh(hash, words.length / WORDS_PER_BLOCK) * WORDS_PER_BLOCK;
    }

    private static int bit(long hash, int word) {
        return 1 << (hash >>> (word * CHOICE_BITS) & (Integer.SIZE - 1));
    }
}
