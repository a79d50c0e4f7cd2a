package io.murmur.storage.sstable;

import io.murmur.model.KeyHash;
import java.nio.ByteBuffer;

/**
 * A Bloom filter that puts all bits of a key in one 32-byte block, so that a lookup costs one CPU cache miss (Putze,
 * Sanders and Singler 2007). A key sets one bit in each of the block's eight words. One thread fills it, after which
 * any thread may read it.
 */
final class BlockedBloomFilter {

    /** Gives a false positive rate below 1 %. */
    private static final int BITS_PER_KEY = 11;

    private static final int WORDS_PER_BLOCK = 8;

    /** Number of hash bits that select one of a word's 32 bits. */
    private static final int CHOICE_BITS = 5;

    private final int[] words;

    private BlockedBloomFilter(int[] words) {
        this.words = words;
    }

    /** Returns an empty filter sized for {@code count} keys. Adding more raises the false positive rate. */
    static BlockedBloomFilter forKeys(long count) {
        long blocks = count * BITS_PER_KEY / (WORDS_PER_BLOCK * Integer.SIZE) + 1;
        return new BlockedBloomFilter(new int[Math.toIntExact(blocks * WORDS_PER_BLOCK)]);
    }

    /** Reads a filter serialized by {@link #write} from the rest of the buffer. */
    static BlockedBloomFilter read(ByteBuffer in) {
        int[] words = new int[in.remaining() / Integer.BYTES];
        in.asIntBuffer().get(words);
        return new BlockedBloomFilter(words);
    }

    int bytes() {
        return words.length * Integer.BYTES;
    }

    /** Writes this filter to the rest of the buffer. */
    void write(ByteBuffer out) {
        out.asIntBuffer().put(words);
    }

    /** Adds a key by its {@link KeyHash}. */
    void add(long hash) {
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
    boolean mightContain(long hash) {
        int first = firstWord(hash);
        int missing = 0;
        // Branch-free, so that the CPU can fetch the blocks of several SSTables in parallel.
        for (int word = 0; word < WORDS_PER_BLOCK; word++) {
            missing |= ~words[first + word] & bit(hash, word);
        }
        return missing == 0;
    }

    /** Prefetches the block of a {@link KeyHash} into the CPU cache. The result has no meaning. */
    int prefetch(long hash) {
        int first = firstWord(hash);
        return words[first] + words[first + WORDS_PER_BLOCK - 1];
    }

    /** Selects the block by the hash's high bits. The low 40 bits select the bits within it. */
    private int firstWord(long hash) {
        return (int) Math.unsignedMultiplyHigh(hash, words.length / WORDS_PER_BLOCK) * WORDS_PER_BLOCK;
    }

    private static int bit(long hash, int word) {
        return 1 << (hash >>> (word * CHOICE_BITS) & (Integer.SIZE - 1));
    }
}
