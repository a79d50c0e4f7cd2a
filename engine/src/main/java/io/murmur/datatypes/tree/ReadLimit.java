package io.murmur.datatypes.tree;

import java.util.HashSet;
import java.util.Set;

/** Limits the total size of the pages that one read uses. Not thread-safe. */
final class ReadLimit {
    private final Set<PageName> counted = new HashSet<>();
    private long remainingBytes;

    /** Ends a read that exceeds its limit. This is normal control flow, so there is no stack trace. */
    static final class Exceeded extends RuntimeException {

        Exceeded() {
            super("the read exceeds its limit", null, false, false);
        }
    }

    ReadLimit(long maxBytes) {
        this.remainingBytes = maxBytes;
    }

    /** Counts a page unless it was counted before, and throws {@link Exceeded} if it does not fit. */
    void count(PageName name, long bytes) {
        if (counted.add(name)) {
            remainingBytes -= bytes;
            if (remainingBytes < 0) {
                throw new Exceeded();
            }
        }
    }
}
