package io.murmur.redis.resp;

/**
 * Matches Redis glob patterns byte by byte: {@code *}, {@code ?}, {@code [abc]}, {@code [^a-z]} and backslash escapes.
 * Edge cases follow Redis: an unclosed class ends with the pattern, a range may be reversed, and the empty key matches
 * only the empty pattern and a single star.
 *
 * <p>Matching takes O(pattern length * key length) time. It backtracks only to the most recent star, because retrying
 * an earlier star cannot find an additional match.
 */
public final class Glob {

    /** Maximum pattern length, so that matching a page of maximum-length keys does not stall the event loop. */
    static final int MAX_BYTES = 1024;

    private final byte[] pattern;

    public Glob(byte[] pattern) {
        if (pattern.length > MAX_BYTES) {
            throw new CommandException(
                    "ERR pattern too long: " + pattern.length + " bytes; at most " + MAX_BYTES + " are allowed");
        }
        this.pattern = pattern;
    }

    public boolean matches(byte[] key) {
        if (key.length == 0) {
            return pattern.length == 0 || (pattern.length == 1 && pattern[0] == '*');
        }
        int patternIndex = 0;
        int keyIndex = 0;
        int star = -1;
        int keyIndexAtStar = 0;
        while (keyIndex < key.length) {
            int next = patternIndex < pattern.length && pattern[patternIndex] != '*'
                    ? step(patternIndex, key[keyIndex])
                    : -1;
            if (patternIndex < pattern.length && pattern[patternIndex] == '*') {
                star = ++patternIndex;
                keyIndexAtStar = keyIndex;
            } else if (next >= 0) {
                patternIndex = next;
                keyIndex++;
            } else if (star >= 0) {
                patternIndex = star;
                keyIndex = ++keyIndexAtStar;
            } else {
                return false;
            }
        }
        while (patternIndex < pattern.length && pattern[patternIndex] == '*') {
            patternIndex++;
        }
        return patternIndex == pattern.length;
    }

    /** Matches one pattern element against a byte. Returns the index of the next element, or -1 on a mismatch. */
    private int step(int patternIndex, byte given) {
        return switch (pattern[patternIndex]) {
            case '?' -> patternIndex + 1;
            case '[' -> stepClass(patternIndex + 1, given);
            case '\\' -> {
                int literal = patternIndex + 1 < pattern.length ? patternIndex + 1 : patternIndex;
                yield pattern[literal] == given ? literal + 1 : -1;
            }
            default -> pattern[patternIndex] == given ? patternIndex + 1 : -1;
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
        return found == isNegated ? -1 : next;
    }
}
