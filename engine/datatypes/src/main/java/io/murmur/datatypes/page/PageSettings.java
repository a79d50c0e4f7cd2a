package io.murmur.datatypes.page;

import io.murmur.datatypes.tree.TreeShape;
import io.murmur.model.Limits;
import java.time.Duration;

/**
 * Settings of a {@link PageStore}.
 *
 * @param cacheBytes the memory for cached pages on this node
 * @param maxInlineBytes the size of new pages above which a change stores them before it commits
 * @param grace the minimum time for which an unreachable page remains readable
 * @param uploadLease the maximum time between two steps of an upload
 */
public record PageSettings(TreeShape shape, long cacheBytes, int maxInlineBytes, Duration grace, Duration uploadLease) {
    private static final long MIN_BUDGET_BYTES = 64 << 20;

    /** Returns the production settings for a page shape and a cache size. */
    public static PageSettings of(TreeShape shape, long cacheBytes) {
        return new PageSettings(shape, cacheBytes, 1 << 20, Duration.ofSeconds(30), Duration.ofMinutes(10));
    }

    /**
     * Returns how many elements one command may read. Once decoded, small elements need far more heap than their pages.
     */
    long maxElementsRead() {
        return Math.max(1 << 20, cacheBytes / 64);
    }

    /** Returns the memory for the pages that all running commands hold. One command may read all of it. */
    long budgetBytes() {
        return Math.max(MIN_BUDGET_BYTES, cacheBytes);
    }

    /** Returns the memory for the uncommitted changes that a node keeps between the requests of Java transactions. */
    public long previewBytes() {
        return budgetBytes() / 2;
    }

    /** Returns how many large fetches may be in flight. Their replies need at most about {@link #budgetBytes}. */
    int maxLargeFetches() {
        return (int) (budgetBytes() / Limits.VALUE_CEILING_BYTES);
    }

    /** Returns the limit on inline pages for a change that did not reproduce the pages that it had stored ahead. */
    int maxRerunInlineBytes() {
        return 7 * maxInlineBytes;
    }

    /** Returns the size of the stored pages up to which the copy of a collection carries them inline. */
    int maxInlineCopyBytes() {
        return 2 * maxInlineBytes;
    }

    /** Returns the size of a root's inline pages above which changes that add pages wait for a flush. */
    int maxBacklogBytes() {
        return maxInlineBytes / 4;
    }
}
