package io.murmur.datatypes.tree;

import io.murmur.protocol.wire.MalformedException;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/**
 * A decoded tree node. Ranks are relative to the node, and ranges exclude their end. Changes read no pages, and may
 * leave the node with any size until the {@link Balancer} runs.
 */
sealed interface TreeNode permits Leaf, Branch {

    static TreeNode read(PageReader in) {
        long type = in.readNumber();
        if (type == Page.LEAF) {
            return new Leaf(in.readList(Element::new));
        }
        if (type == Page.BRANCH) {
            return Branch.read(in, (int) in.readNumber());
        }
        throw new MalformedException("unknown node type " + type);
    }

    /** Writes this node, after creating pages for its modified descendants. */
    void write(PageWriter out, PageTable pages);

    /** Returns the distance to the leaves. */
    int height();

    /** Returns the number of elements. */
    long count();

    /** Implements {@link PagedTree#rank}. */
    long rank(byte[] key, PageTable pages);

    Element get(long rank, PageTable pages);

    /** Visits the elements of a range whose leaves are in memory, and adds the absent pages to {@code missing}. */
    void forEach(long from, long to, PageTable pages, Set<PageName> missing, Consumer<Element> action);

    /** Adds the content of an unmodified node to a list without reading a page, numbered from {@code firstRank}. */
    void addRuns(long firstRank, List<TreeDifference.Run> runs);

    void insert(long rank, Element element);

    void remove(long from, long to);

    /** Returns whether removals have left the node small enough to merge with a sibling. */
    boolean isUnderfull(TreeShape shape);

    boolean isOverfull(TreeShape shape);

    /** Appends the content of the next sibling, which has the given separator. */
    void merge(TreeNode next, byte[] separator);

    /** Distributes the content over nodes that are not overfull. The first gets the given separator. */
    List<Subtree> split(byte[] separator, TreeShape shape);
}
