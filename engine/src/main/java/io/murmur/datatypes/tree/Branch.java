package io.murmur.datatypes.tree;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/** A node that contains non-empty subtrees. They have equal heights, except in the {@link TopLevel}. */
final class Branch implements TreeNode {

    private final int height;
    private final List<Subtree> children;
    private boolean hasShrunk;

    Branch(int height, List<Subtree> children) {
        this.height = height;
        this.children = children;
    }

    static Branch read(PageReader in, int height) {
        return new Branch(height, in.readList(Subtree::read));
    }

    @Override
    public void write(PageWriter out, PageTable pages) {
        out.writeNumber(Page.BRANCH);
        out.writeNumber(height);
        children.forEach(child -> child.store(pages));
        writeChildren(out, pages);
    }

    void writeChildren(PageWriter out, PageTable pages) {
        setFirstSeparator(Element.EMPTY);
        out.writeList(children, child -> child.write(out, pages));
    }

    /** Sets the separator of the first child, which has no meaning until another child precedes it. */
    void setFirstSeparator(byte[] separator) {
        if (!children.isEmpty()) {
            children.getFirst().setSeparator(separator);
        }
    }

    /** Returns the modifiable list of children. */
    List<Subtree> children() {
        return children;
    }

    @Override
    public int height() {
        return height;
    }

    @Override
    public long count() {
        long count = 0;
        for (Subtree child : children) {
            count += child.count();
        }
        return count;
    }

    @Override
    public long rank(byte[] key, PageTable pages) {
        if (children.isEmpty()) {
            return -1;
        }
        int index = 0;
        long offset = 0;
        while (belongsAfter(index, key)) {
            offset += children.get(index++).count();
        }
        long rank = children.get(index).rank(key, pages);
        return rank >= 0 ? rank + offset : rank - offset;
    }

    private boolean belongsAfter(int index, byte[] key) {
        return index + 1 < children.size()
                && Arrays.compareUnsigned(key, children.get(index + 1).separator()) >= 0;
    }

    @Override
    public Element get(long rank, PageTable pages) {
        int index = 0;
        long rest = rank;
        while (rest >= children.get(index).count()) {
            rest -= children.get(index++).count();
        }
        return children.get(index).get(rest, pages);
    }

    @Override
    public void forEach(long from, long to, PageTable pages, Set<PageName> missing, Consumer<Element> action) {
        long offset = 0;
        for (Subtree child : children) {
            long start = Math.max(from - offset, 0);
            long end = Math.min(to - offset, child.count());
            if (start < end && child.tryOpen(pages, missing)) {
                child.open(pages).forEach(start, end, pages, missing, action);
            }
            offset += child.count();
        }
    }

    @Override
    public void addRuns(long firstRank, List<TreeDifference.Run> runs) {
        long rank = firstRank;
        for (Subtree child : children) {
            child.addRuns(rank, runs);
            rank += child.count();
        }
    }

    @Override
    public void insert(long rank, Element element) {
        if (children.isEmpty()) {
            children.add(Subtree.empty(Element.EMPTY, height - 1));
        }
        int index = 0;
        long rest = rank;
        while (rest > children.get(index).count()
                || (rest == children.get(index).count() && belongsAfter(index, element.key()))) {
            rest -= children.get(index++).count();
        }
        children.get(index).insert(rest, element);
    }

    @Override
    public void remove(long from, long to) {
        int index = 0;
        long offset = 0;
        while (Math.max(from, offset) < to) {
            Subtree child = children.get(index);
            long start = Math.max(from - offset, 0);
            long end = Math.min(to - offset, child.count());
            offset += child.count();
            if (end - start == child.count()) {
                removeChild(index);
            } else {
                if (start < end) {
                    child.remove(start, end);
                }
                index++;
            }
        }
    }

    void removeChild(int index) {
        children.remove(index);
        hasShrunk = true;
    }

    @Override
    public boolean isUnderfull(TreeShape shape) {
        return hasShrunk && children.size() <= shape.maxChildren() / 4;
    }

    @Override
    public boolean isOverfull(TreeShape shape) {
        return children.size() > shape.maxChildren();
    }

    @Override
    public void merge(TreeNode next, byte[] separator) {
        Branch sibling = (Branch) next;
        sibling.setFirstSeparator(separator);
        children.addAll(sibling.children);
    }

    @Override
    public List<Subtree> split(byte[] separator, TreeShape shape) {
        setFirstSeparator(separator);
        List<Subtree> parts = new ArrayList<>();
        int from = 0;
        for (int left = Math.ceilDiv(children.size(), shape.maxChildren()); left > 0; left--) {
            int to = from + (children.size() - from) / left;
            parts.add(Subtree.parentOf(children.subList(from, to)));
            from = to;
        }
        return parts;
    }
}
