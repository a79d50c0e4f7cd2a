package io.murmur.datatypes.tree;

/**
 * The target sizes of roots and pages. They are not part of the format: a tree can be read and changed with any shape.
 *
 * @param flatBytes the size above which a collection is converted to pages
 * @param pageBytes the maximum size of a leaf with several entries
 * @param rootBufferBytes the maximum size of the changes that the root buffers for one tree
 * @param edgeBytes the size up to which the first and the last leaf stay in the root
 * @param largeValueBytes the size above which a value gets its own page
 * @param maxChildren the maximum number of children of a branch page; at least 4
 * @param flatStringBytes the length above which changing a part of a string converts it to pages
 */
public record TreeShape(
        int flatBytes,
        int pageBytes,
        int rootBufferBytes,
        int edgeBytes,
        int largeValueBytes,
        int maxChildren,
        int flatStringBytes) {

    public static final TreeShape DEFAULT = new TreeShape(4096, 4096, 2048, 768, 1024, 16, 32 << 10);

    /** Gives a few dozen elements a tree of several levels, for tests. */
    public static final TreeShape TINY = new TreeShape(48, 64, 32, 24, 24, 4, 64);

    /** Returns a shape that converts collections above another size. */
    public TreeShape withFlatBytes(int bytes) {
        return new TreeShape(
                bytes, pageBytes, rootBufferBytes, edgeBytes, largeValueBytes, maxChildren, flatStringBytes);
    }

    /** Returns a shape in which no change converts a string to pages. */
    public TreeShape withFlatStrings() {
        return new TreeShape(
                flatBytes, pageBytes, rootBufferBytes, edgeBytes, largeValueBytes, maxChildren, Integer.MAX_VALUE);
    }

    /**
     * Returns the shape for a change that is not the last of its Paxos batch. This shape keeps more data in the root,
     * so usually only the last change creates pages, and no change has to copy the inline pages of an earlier one.
     */
    public TreeShape withLargerRoot() {
        return new TreeShape(
                flatBytes, pageBytes, 4 * rootBufferBytes, pageBytes, largeValueBytes, maxChildren, flatStringBytes);
    }

    /**
     * Returns the maximum size of the changes that a branch page buffers. A larger buffer means fewer page writes. With
     * short keys, a branch of the default shape stays below the 8 KiB up to which writes are batched.
     */
    int branchBufferBytes() {
        return pageBytes * 7 / 4;
    }

    /** Returns how many adjacent subtrees of equal height move from the root to a new branch page. */
    int groupSize() {
        return Math.max(3, maxChildren / 2);
    }
}
