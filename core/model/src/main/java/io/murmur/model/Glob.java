package io.murmur.model;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Matches Redis glob patterns byte by byte: {@code *}, {@code ?}, {@code [abc]}, {@code [^a-z]} and backslash escapes.
 * Edge cases follow Redis: an unclosed class ends with the pattern, a range may be reversed, and the empty key matches
 * only the empty pattern and a single star.
 *
 * <p>Matching never backtracks, so a hostile pattern cannot stall an event loop: a byte of the key costs one step per 64
 * bytes of the pattern. Not thread-safe.
 */
public final class Glob {

    /** Maximum pattern length, in bytes. */
    public static final int MAX_BYTES = 1024;

    private final byte[] pattern;
    private @Nullable Automaton automaton;

    /**
     * Creates a matcher. The array is not copied.
     *
     * @throws IllegalArgumentException if the pattern is longer than {@link #MAX_BYTES}
     */
    public Glob(byte[] pattern) {
        if (pattern.length > MAX_BYTES) {
            throw new IllegalArgumentException("pattern too long: " + Units.exactBytes(pattern.length) + "; at most "
                    + Units.bytes(MAX_BYTES) + " are allowed");
        }
        this.pattern = pattern;
    }

    /** Returns a pattern for the keys that start with a prefix. Only the first 511 bytes of the prefix are used. */
    public static byte[] prefixPattern(byte[] prefix) {
        int length = Math.min(prefix.length, (MAX_BYTES - 1) / 2);
        byte[] pattern = new byte[2 * length + 1];
        for (int i = 0; i < length; i++) {
            pattern[2 * i] = '\\';
            pattern[2 * i + 1] = prefix[i];
        }
        pattern[2 * length] = '*';
        return pattern;
    }

    /** Returns the bytes before the first special character of a pattern. All matching keys start with them. */
    public static byte[] literalPrefix(byte[] pattern) {
        int length = 0;
        while (length < pattern.length && "*?[\\".indexOf(pattern[length]) < 0) {
            length++;
        }
        return Arrays.copyOf(pattern, length);
    }

    /** Returns the pattern, which must not be modified. */
    public byte[] pattern() {
        return pattern;
    }

    /** Returns whether the pattern matches the whole key. */
    public boolean matches(byte[] key) {
        if (key.length == 0) {
            return pattern.length == 0 || (pattern.length == 1 && pattern[0] == '*');
        }
        int patternIndex = 0;
        int keyIndex = 0;
        while (patternIndex < pattern.length && pattern[patternIndex] != '*') {
            patternIndex = keyIndex < key.length ? step(patternIndex, key[keyIndex++]) : -1;
            if (patternIndex < 0) {
                return false;
            }
        }
        if (patternIndex == pattern.length) {
            return keyIndex == key.length;
        }
        if (patternIndex == pattern.length - 1) {
            return true;
        }
        if (automaton == null) {
            automaton = new Automaton(patternIndex);
        }
        return automaton.matches(key, keyIndex);
    }

    /**
     * Matches the pattern from its first star with the Shift-And algorithm (Baeza-Yates and Gonnet, 1992). Bit n of a
     * state set means that n elements other than stars have matched.
     */
    private final class Automaton {
        private final int[] elementStarts = new int[pattern.length];
        private final long[] states = new long[pattern.length / Long.SIZE + 1];
        /** The states that a star follows, which remain active on any byte. */
        private final long[] starStates = new long[states.length];
        /** The states that advance on each byte value, computed on first use. */
        private final long[] @Nullable [] advancingStates = new long[256][];

        private int elements;

        Automaton(int firstStar) {
            for (int index = firstStar; index < pattern.length; ) {
                if (pattern[index] == '*') {
                    starStates[elements / Long.SIZE] |= 1L << elements;
                    index++;
                } else {
                    elementStarts[elements++] = index;
                    index = Math.abs(step(index, (byte) 0));
                }
            }
        }

        boolean matches(byte[] key, int from) {
            Arrays.fill(states, 0);
            states[0] = 1;
            for (int index = from; index < key.length; index++) {
                long[] advancing = advancingOn(key[index]);
                long carry = 0;
                for (int word = 0; word < states.length; word++) {
                    long advanced = states[word] & advancing[word];
                    states[word] = (states[word] & starStates[word]) | (advanced << 1) | carry;
                    carry = advanced >>> (Long.SIZE - 1);
                }
            }
            return (states[elements / Long.SIZE] & (1L << elements)) != 0;
        }

        private long[] advancingOn(byte given) {
            long[] advancing = advancingStates[given & 0xFF];
            if (advancing == null) {
                advancing = new long[states.length];
                for (int element = 0; element < elements; element++) {
                    if (step(elementStarts[element], given) > 0) {
                        advancing[element / Long.SIZE] |= 1L << element;
                    }
                }
                advancingStates[given & 0xFF] = advancing;
            }
            return advancing;
        }
    }

    /** Matches one pattern element against a byte. Returns the index of the next element, negated on a mismatch. */
    private int step(int patternIndex, byte given) {
        return switch (pattern[patternIndex]) {
            case '?' -> patternIndex + 1;
            case '[' -> stepClass(patternIndex + 1, given);
            case '\\' -> {
                int literal = patternIndex + 1 < pattern.length ? patternIndex + 1 : patternIndex;
                yield pattern[literal] == given ? literal + 1 : -(literal + 1);
            }
            default -> pattern[patternIndex] == given ? patternIndex + 1 : -(patternIndex + 1);
        };
    }

    private int stepClass(int from, byte given) {
        int patternIndex = from;
        boolean isNegated = patternIndex < pattern.length && pattern[patternIndex] == '^';
        if (isNegated) {
            patternIndex++;
        }
        boolean found = false;
        while (patternIndex < pattern.length && pattern[patternIndex] != ']') {
            if (pattern[patternIndex] == '\\' && patternIndex + 1 < pattern.length) {
                found |= pattern[patternIndex + 1] == given;
                patternIndex += 2;
            } else if (patternIndex + 2 < pattern.length && pattern[patternIndex + 1] == '-') {
                int low = Math.min(pattern[patternIndex], pattern[patternIndex + 2]);
                int high = Math.max(pattern[patternIndex], pattern[patternIndex + 2]);
                found |= low <= given && given <= high;
                patternIndex += 3;
            } else {
                found |= pattern[patternIndex] == given;
                patternIndex++;
            }
        }
        int next = Math.min(patternIndex + 1, pattern.length);
        return found == isNegated ? -next : next;
    }
}
