package io.murmur.datatypes.tree;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Restores the size limits of a tree: moves buffered changes down, splits large nodes and merges small ones. It skips
 * the steps whose pages are not in memory, so that one {@link MissingPages} can name them all.
 */
final class Balancer {

    private final PageTable pages;
    private final Set<PageName> missing = new LinkedHashSet<>();

    Balancer(PageTable pages) {
        this.pages = pages;
    }

    /**
     * Throws {@link MissingPages} if any step was skipped. This ensures that the encoding of a tree never depends on
     * which pages were in memory.
     */
    void checkComplete() {
        MissingPages.throwIfAny(missing);
    }

    /**
     * Balances the changed descendants of a branch.
     *
     * @param bufferBytes the maximum total size of the patches that stay in the branch
     * @param mergesLeaves whether underfull leaves among the branch's own children are merged
     */
    void balance(Branch parent, int bufferBytes, boolean mergesLeaves) {
        List<Subtree> children = parent.children();
        flushLargestPatches(children, bufferBytes);
        int index = 0;
        while (index < children.size()) {
            index = children.get(index).isBalanced() ? index + 1 : balanceChild(parent, index, mergesLeaves);
        }
    }

    private void flushLargestPatches(List<Subtree> children, int bufferBytes) {
        long excess = -bufferBytes;
        for (Subtree child : children) {
            excess += child.patchBytes();
        }
        if (excess <= 0) {
            return;
        }
        List<Subtree> bySize = new ArrayList<>(children);
        bySize.sort(Comparator.comparingLong(Subtree::patchBytes));
        while (excess > 0) {
            Subtree largest = bySize.removeLast();
            excess -= largest.patchBytes();
            flush(largest);
        }
    }

    private void flush(Subtree child) {
        if (child.tryOpen(pages, missing)) {
            child.makeDirty(pages);
        }
    }

    /** Balances one child, and returns the index at which to continue. */
    private int balanceChild(Branch parent, int index, boolean mergesLeaves) {
        TreeShape shape = pages.shape();
        Subtree child = parent.children().get(index);
        if (child.hasExcessGarbage(shape)) {
            flush(child);
        }
        child.markBalanced();
        TreeNode node = child.dirtyNode();
        if (node == null) {
            return index;
        }
        if (node instanceof Branch branch) {
            balance(branch, shape.branchBufferBytes(), true);
        }
        if (node.isOverfull(shape)) {
            parent.children().remove(index);
            parent.children().addAll(index, node.split(child.separator(), shape));
        } else if ((mergesLeaves || node instanceof Branch) && node.isUnderfull(shape)) {
            int left = hasEqualHeights(parent.children(), index) ? index : index - 1;
            if (hasEqualHeights(parent.children(), left)) {
                mergeWithNext(parent, left);
                return left;
            }
        }
        return index;
    }

    private static boolean hasEqualHeights(List<Subtree> children, int left) {
        return left >= 0
                && left + 1 < children.size()
                && children.get(left).height() == children.get(left + 1).height();
    }

    private void mergeWithNext(Branch parent, int index) {
        Subtree left = parent.children().get(index);
        Subtree right = parent.children().get(index + 1);
        if (left.tryOpen(pages, missing) && right.tryOpen(pages, missing)) {
            left.merge(right, pages);
            parent.removeChild(index + 1);
        }
    }
}
