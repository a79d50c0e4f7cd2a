package io.murmur.datatypes.tree;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Lists the stored pages of a collection, each once. The caller fetches the pages that have
 * {@linkplain PageName#hasReferences() references} and passes them to {@link #visit}. The traversal is depth first, so
 * its memory is proportional to the batch size and the height of the tree. Not thread-safe.
 */
public final class PageWalk {

    private final Deque<PageName> pending;
    private final Set<PageName> awaitingVisit = new HashSet<>();

    PageWalk(Collection<PageName> subtrees) {
        pending = new ArrayDeque<>(subtrees);
    }

    /** Returns whether all pages have been listed. */
    public boolean isDone() {
        return pending.isEmpty() && awaitingVisit.isEmpty();
    }

    /** Returns up to {@code max} further pages; none if the walk is done or is waiting for {@link #visit}. */
    public List<PageName> next(int max) {
        return next(max, 0);
    }

    /**
     * Like {@link #next(int)}, but skips the pages with numbers below {@code firstNumber}. Their descendants are
     * skipped too, because a child has a lower number than its parent.
     */
    public List<PageName> next(int max, long firstNumber) {
        List<PageName> batch = new ArrayList<>();
        while (batch.size() < max && !pending.isEmpty()) {
            PageName name = pending.removeLast();
            if (name.number() < firstNumber) {
                continue;
            }
            batch.add(name);
            if (name.hasReferences()) {
                awaitingVisit.add(name);
            }
        }
        return batch;
    }

    /**
     * Adds the children of a listed page to the walk.
     *
     * @throws DamagedCollectionException if the content does not match the name
     */
    public void visit(PageName name, byte[] content) {
        List<PageName> children = new Page(name, content).references();
        if (awaitingVisit.remove(name)) {
            pending.addAll(children);
        }
    }
}
