package io.murmur.datatypes.tree;

import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The part of a tree that is stored in the root: a short sequence of subtrees whose heights first rise and then fall,
 * as in a finger tree. An element added at either end starts a new leaf, and several adjacent subtrees of equal height
 * get a new parent. Appending therefore never reads or rewrites a page.
 */
final class TopLevel {

    /**
     * The number of changes after which the tree is balanced during a large command. This keeps nodes and patches
     * small, because their operations take linear time.
     */
    private static final int CHANGES_PER_BALANCING = 64;

    private final List<Subtree> children;
    private final Branch branch;
    private final PageTable pages;
    private final Balancer balancer;
    private int unbalancedChanges;

    /**
     * The last key that was looked up since the last change, or null. Its rank is cached, because most changes follow a
     * read of the same key.
     */
    private byte @Nullable [] recentKey;

    private long recentRank;

    TopLevel(List<Subtree> children, PageTable pages) {
        this.children = children;
        this.branch = new Branch(1, children);
        this.pages = pages;
        this.balancer = new Balancer(pages);
    }

    /** Returns the content, for reading. */
    TreeNode node() {
        return branch;
    }

    /** Implements {@link PagedTree#rank}. */
    long rank(byte[] key) {
        if (!Arrays.equals(key, recentKey)) {
            recentRank = branch.rank(key, pages);
            recentKey = key;
        }
        return recentRank;
    }

    /** Adds an element at the start of a positional tree. */
    void prepend(Element element) {
        if (children.isEmpty() || !(children.getFirst().dirtyNode() instanceof Leaf)) {
            children.addFirst(Subtree.empty(Element.EMPTY, 0));
        }
        children.getFirst().insert(0, element);
        onChange();
    }

    void append(Element element, byte[] precedingKey) {
        if (children.isEmpty() || !(children.getLast().dirtyNode() instanceof Leaf)) {
            children.add(Subtree.empty(element.separatorAfter(precedingKey), 0));
        }
        children.getLast().insert(children.getLast().count(), element);
        onChange();
    }

    void insert(long rank, Element element) {
        branch.insert(rank, element);
        onChange();
    }

    void replace(long rank, Element element) {
        branch.remove(rank, rank + 1);
        insert(rank, element);
    }

    void remove(long from, long to) {
        branch.remove(from, to);
        onChange();
    }

    private void onChange() {
        recentKey = null;
        if (++unbalancedChanges == CHANGES_PER_BALANCING) {
            balance();
        }
    }

    /** Writes the top level, after creating pages for the modified nodes that do not stay in the root. */
    void write(PageWriter out) {
        // Even an unchanged tree may exceed the limits, if it was written with another shape.
        balance();
        balancer.checkComplete();
        for (int i = 0; i < children.size(); i++) {
            if (!staysInRoot(i)) {
                children.get(i).store(pages);
            }
        }
        branch.writeChildren(out, pages);
    }

    private boolean staysInRoot(int index) {
        int maxBytes =
                children.size() == 1 ? pages.shape().pageBytes() : pages.shape().edgeBytes();
        return (index == 0 || index == children.size() - 1)
                && children.get(index).dirtyNode() instanceof Leaf leaf
                && leaf.bytes() <= maxBytes;
    }

    private void balance() {
        unbalancedChanges = 0;
        do {
            balancer.balance(branch, pages.shape().rootBufferBytes(), false);
        } while (unwrapOnlyChild() || groupEqualHeights());
    }

    /** Replaces one branch by its only child, unless that would leave a low subtree between two higher ones. */
    private boolean unwrapOnlyChild() {
        for (int i = 0; i < children.size(); i++) {
            Subtree child = children.get(i);
            if (child.dirtyNode() instanceof Branch parent
                    && parent.children().size() == 1
                    && Math.min(heightAt(i - 1), heightAt(i + 1)) < child.height()) {
                parent.setFirstSeparator(child.separator());
                children.set(i, parent.children().getFirst());
                return true;
            }
        }
        return false;
    }

    /** Moves one long run of subtrees with equal heights under a new parent. */
    private boolean groupEqualHeights() {
        int from = 0;
        for (int to = 1; to <= children.size(); to++) {
            if (heightAt(to) != heightAt(from)) {
                if (to - from >= pages.shape().groupSize()) {
                    List<Subtree> run = children.subList(from, to);
                    Subtree parent = Subtree.parentOf(run);
                    run.clear();
                    children.add(from, parent);
                    return true;
                }
                from = to;
            }
        }
        return false;
    }

    /** Returns a subtree's height, or -1 if it does not exist or stays in the root. */
    private int heightAt(int index) {
        return index < 0 || index >= children.size() || staysInRoot(index)
                ? -1
                : children.get(index).height();
    }
}
