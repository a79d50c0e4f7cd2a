package io.murmur.datatypes.page;

import io.murmur.datatypes.tree.Page;
import io.murmur.datatypes.tree.PageName;
import io.murmur.datatypes.tree.StoredRoot;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/**
 * Determines which pages were garbage when a root was current. These pages remain garbage, because a later root can add
 * only pages with higher numbers. Given an earlier root, only the subtrees that differ are read. Not thread-safe.
 */
final class Reachability {
    private final StoredRoot root;
    private final long firstNumber;

    /** The reachable pages from {@link #firstNumber} on. */
    private final PageMarks marked = new PageMarks();

    private final List<PageName> replaced = new ArrayList<>();

    /** Reads pages, and fails if any is missing. */
    @FunctionalInterface
    interface Reader {
        CompletableFuture<List<Page>> read(List<PageName> names);
    }

    private Reachability(StoredRoot root, long firstNumber) {
        this.root = root;
        this.firstNumber = firstNumber;
    }

    /** Marks all pages of a root. */
    static CompletableFuture<Reachability> of(StoredRoot root, Reader reader) {
        Reachability all = new Reachability(root, 0);
        return walk(root, reader, all.marked::add).thenApply(done -> all);
    }

    /**
     * Returns the reachability of a later root, by comparing that root with this one. Marks all pages of the later root
     * instead if another sweeper has deleted pages of this root, or if the later root does not derive from this one
     * because two regions have changed the collection concurrently.
     */
    CompletableFuture<Reachability> advanceTo(StoredRoot later, Reader reader) {
        Reachability next = new Reachability(later, root.nextPageNumber());
        Set<PageName> shared = new HashSet<>();
        Predicate<PageName> mark = name -> {
            if (name.number() >= next.firstNumber) {
                return next.marked.add(name);
            }
            shared.add(name);
            return false;
        };
        return walk(later, reader, mark)
                .thenCompose(done -> walk(root, reader, name -> !shared.remove(name) && next.replaced.add(name)))
                .handle((done, failure) ->
                        failure == null && shared.isEmpty() && later.nextPageNumber() >= next.firstNumber)
                .thenCompose(
                        isDescendant -> isDescendant ? CompletableFuture.completedFuture(next) : of(later, reader));
    }

    /** Passes the pages of a root to a visitor, which returns whether to visit their children. */
    private static CompletableFuture<Void> walk(StoredRoot root, Reader reader, Predicate<PageName> visitor) {
        Map<PageName, Page> inline = new HashMap<>();
        root.inlinePages().forEach(page -> inline.put(page.name(), page));
        return walk(new ArrayDeque<>(root.references()), inline, reader, visitor);
    }

    private static CompletableFuture<Void> walk(
            Deque<PageName> pending, Map<PageName, Page> inline, Reader reader, Predicate<PageName> visitor) {
        List<PageName> batch = new ArrayList<>();
        while (!pending.isEmpty() && batch.size() < PageRequests.MAX_BATCH) {
            PageName name = pending.removeLast();
            if (visitor.test(name) && name.hasReferences()) {
                Page page = inline.get(name);
                if (page == null) {
                    batch.add(name);
                } else {
                    pending.addAll(page.references());
                }
            }
        }
        if (batch.isEmpty()) {
            return CompletableFuture.completedFuture(null);
        }
        return reader.read(batch).thenCompose(pages -> {
            pages.forEach(page -> pending.addAll(page.references()));
            return walk(pending, inline, reader, visitor);
        });
    }

    /** Returns the first page number for which {@link #mayUse} is exact. */
    long firstNumber() {
        return firstNumber;
    }

    long nextNumber() {
        return root.nextPageNumber();
    }

    /**
     * Returns the pages that the earlier root used and this root does not. Their numbers are below
     * {@link #firstNumber}.
     */
    List<PageName> replaced() {
        return replaced;
    }

    /** Returns whether the page is reachable from this root, or so new that a later root may use it. */
    boolean mayUse(PageName name) {
        return name.number() >= nextNumber() || marked.contains(name);
    }

    /** Returns whether no page was added or removed since the earlier root. */
    boolean isUnchanged() {
        return firstNumber == nextNumber() && replaced.isEmpty();
    }
}
