package io.murmur.redis.command.data;

import java.util.ArrayList;
import java.util.List;

/**
 * The longest common subsequence of two strings, computed by dynamic programming. Immutable.
 *
 * @param matches the matches from last to first
 */
record CommonSubsequence(byte[] bytes, List<Match> matches) {

    static final String TOO_LONG = "ERR Insufficient memory, transient memory for LCS exceeds proto-max-bulk-len";

    /** Limits the table to 32 MiB, which takes about 20 ms of event-loop time to fill. */
    private static final long MAX_CELLS = 8 << 20;

    /** The inclusive positions of one contiguous match in both strings. */
    record Match(int firstStart, int firstEnd, int secondStart, int secondEnd) {
        int length() {
            return firstEnd - firstStart + 1;
        }
    }

    /** Returns whether the table for these strings would exceed the size limit. */
    static boolean isTooLarge(int firstLength, int secondLength) {
        return (firstLength + 1L) * (secondLength + 1L) > MAX_CELLS;
    }

    static CommonSubsequence of(byte[] first, byte[] second) {
        int width = second.length + 1;
        int[] lengths = new int[(first.length + 1) * width];
        for (int i = 1; i <= first.length; i++) {
            for (int j = 1; j <= second.length; j++) {
                lengths[i * width + j] = first[i - 1] == second[j - 1]
                        ? lengths[(i - 1) * width + j - 1] + 1
                        : Math.max(lengths[(i - 1) * width + j], lengths[i * width + j - 1]);
            }
        }
        int left = lengths[lengths.length - 1];
        byte[] bytes = new byte[left];
        List<Match> matches = new ArrayList<>();
        int i = first.length;
        int j = second.length;
        int run = 0;
        while (i > 0 && j > 0) {
            if (first[i - 1] == second[j - 1]) {
                bytes[--left] = first[i - 1];
                i--;
                j--;
                run++;
            } else {
                addMatch(matches, i, j, run);
                run = 0;
                if (lengths[(i - 1) * width + j] > lengths[i * width + j - 1]) {
                    i--;
                } else {
                    j--;
                }
            }
        }
        addMatch(matches, i, j, run);
        return new CommonSubsequence(bytes, matches);
    }

    private static void addMatch(List<Match> matches, int i, int j, int run) {
        if (run > 0) {
            matches.add(new Match(i, i + run - 1, j, j + run - 1));
        }
    }

    int length() {
        return bytes.length;
    }
}
