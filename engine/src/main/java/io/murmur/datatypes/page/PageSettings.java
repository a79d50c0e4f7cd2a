package io.murmur.datatypes.page;

import io.murmur.datatypes.tree.TreeShape;
import io.murmur.model.Limits;
import io.murmur.spi.HeapShare;
import java.time.Duration;

/**
 * Settings of a {@link PageStore}.
 *
 * @param cacheBytes the memory for cached pages on this node
 * @param maxInlineBytes the size of new pages above which a change stores them before it commits
 * @param grace the minimum time for which an unreachable page remains readable
 * @param uploadLease the maximum time between two steps of an upload
 * @param heapBytes the size of the node's heap, from which each {@link HeapShare} is computed
 */
public record PageSettings(
        TreeShape shape, long cacheBytes, int maxInlineBytes, Duration grace, Duration uploadLease, long heapBytes) {
    /** The heap of a small element in decoded form. */
    static final int ELEMENT_BYTES = 64;

    private static final long MIN_READ_BYTES = 64 << 20;

    /** Returns the production settings for a page shape and a node's heap. */
    public static PageSettings of(TreeShape shape, long heapBytes) {
        return new PageSettings(
                shape,
                HeapShare.PAGE_CACHE.of(heapBytes),
                1 << 20,
                Duration.ofSeconds(30),
                Duration.ofMinutes(10),
                heapBytes);
    }

    /**
     * Returns how many elements one command may read. Once decoded, small elements need far more heap than their pages.
     */
    long maxElementsRead() {
        return maxBytesRead() / ELEMENT_BYTES;
    }

    /** Returns the size of the pages that one command may read. */
    long maxBytesRead() {
        return Math.max(MIN_READ_BYTES, heapBytes / 16);
    }

    /** Returns the memory for the pages that all running commands hold. One command at a time may exceed it. */
    long budgetBytes() {
        return HeapShare.PINNED_PAGES.of(heapBytes);
    }

    /** Returns the memory for tracking the collections that may have unreachable pages. */
    long sweepBytes() {
        return Math.min(cacheBytes, HeapShare.PAGE_SWEEPS.of(heapBytes));
    }

    /** Returns how many large fetches may be in flight.  */
    int maxLargeFetches() {
        return (int) Math.max(1, HeapShare.PAGE_FETCHES.of(heapBytes) / Limits.VALUE_CEILING_BYTES);
    }

    /**
     * Returns the maximum size of inline pages for a change that has written its pages before the commit, but whose
     * next run has produced different ones.
     */
    int maxRerunInlineBytes() {
        return 7 * maxInlineBytes;
    }

    /**
     * Returns the size of a collection's stored pages up to which a copy of it carries them inline instead of uploading
     * them.
     */
    int maxInlineCopyBytes() {
        return 2 * maxInlineBytes;
    }

    /** Returns the size of a root's inline pages above which changes that add pages wait for a flush. */
    int maxBacklogBytes() {
        return maxInlineBytes / 4;
    }
}
