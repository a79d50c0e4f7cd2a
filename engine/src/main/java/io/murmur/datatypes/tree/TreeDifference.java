package io.murmur.datatypes.tree;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Compares two versions of a tree without reading the pages that they share.
 *
 * <p>Each version is a sequence of elements and of slices of pages. From the top level down, the ranges of a page that
 * both versions use are dropped, and the other slices are replaced with their content. Only the elements near a change
 * remain. This relies on the fact that no change reorders or repeats the elements of a page.
 *
 * <p>Both trees must be unmodified since they were decoded. All methods may throw {@link MissingPages}.
 */
public final class TreeDifference {
    private final PagedTree after;

    /** The elements that are not in a shared slice, in ascending order of rank. */
    private final List<Single> oldElements;

    private final List<Single> newElements;

    /**
     * The changes of a keyed tree, each in key order.
     *
     * @param replaced the new values of the keys that exist in both versions
     */
    public record EntryChanges(List<byte[]> removed, List<TreeEntry> added, List<TreeEntry> replaced) {
        /** Returns the added and the replaced entries. */
        public List<TreeEntry> written() {
            return Stream.concat(added.stream(), replaced.stream()).toList();
        }
    }

    /**
     * Replaces a range of a positional tree.
     *
     * @param rank the start of the range in the earlier version
     */
    public record Splice(long rank, long removedCount, List<byte[]> added) {}

    /** A sequence of consecutive elements of a tree. Its rank is that of its first element. */
    sealed interface Run permits Single, PageSlice {
        long rank();

        long count();

        default long endRank() {
            return rank() + count();
        }
    }

    record Single(long rank, Element element) implements Run {
        @Override
        public long count() {
            return 1;
        }
    }

    /** The {@code count} elements of the subtree in a page, starting at the index {@code from} within that subtree. */
    record PageSlice(long rank, long count, PageName page, int height, long from) implements Run {
        long to() {
            return from + count;
        }

        /** Returns the part between two indexes of the page. */
        PageSlice part(long start, long end) {
            return new PageSlice(rank + start - from, end - start, page, height, start);
        }
    }

    /** Compares two trees. Needs at most one fetch per level. */
    public TreeDifference(PagedTree before, PagedTree after) {
        this.after = after;
        List<Run> older = runsOf(before.top());
        List<Run> newer = runsOf(after.top());
        for (int height = Math.max(maxHeight(older), maxHeight(newer)); height >= 0; height--) {
            Set<PageName> missing = new LinkedHashSet<>();
            List<Run> onlyOlder = descend(older, newer, height, before.pages(), missing);
            newer = descend(newer, older, height, after.pages(), missing);
            older = onlyOlder;
            MissingPages.throwIfAny(missing);
        }
        oldElements = older.stream().map(Single.class::cast).toList();
        newElements = newer.stream().map(Single.class::cast).toList();
    }

    private static List<Run> runsOf(TreeNode node) {
        List<Run> runs = new ArrayList<>();
        node.addRuns(0, runs);
        return runs;
    }

    private static int maxHeight(List<Run> runs) {
        return slices(runs).mapToInt(PageSlice::height).max().orElse(-1);
    }

    private static Stream<PageSlice> slices(List<Run> runs) {
        return runs.stream().filter(PageSlice.class::isInstance).map(PageSlice.class::cast);
    }

    /** Replaces the slices of one height with their content, apart from the ranges that the other version uses too. */
    private static List<Run> descend(
            List<Run> runs, List<Run> others, int height, PageTable pages, Set<PageName> missing) {
        Map<PageName, List<PageSlice>> otherSlices = slices(others).collect(Collectors.groupingBy(PageSlice::page));
        Map<PageName, List<Run>> contents = new HashMap<>();
        List<Run> lower = new ArrayList<>();
        for (Run run : runs) {
            if (!(run instanceof PageSlice slice) || slice.height() != height) {
                lower.add(run);
                continue;
            }
            for (PageSlice part : subtract(slice, otherSlices.getOrDefault(slice.page(), List.of()))) {
                if (pages.isInMemory(part.page())) {
                    expand(
                            part,
                            contents.computeIfAbsent(
                                    part.page(), name -> runsOf(pages.get(name).node())),
                            lower);
                } else {
                    missing.add(part.page());
                }
            }
        }
        return lower;
    }

    /**
     * Returns the parts of a slice that none of {@code others} overlaps. The other slices must be of the same page, and
     * in ascending order.
     */
    private static List<PageSlice> subtract(PageSlice slice, List<PageSlice> others) {
        List<PageSlice> parts = new ArrayList<>();
        long from = slice.from();
        for (PageSlice other : others) {
            long to = Math.min(other.from(), slice.to());
            if (from < to) {
                parts.add(slice.part(from, to));
            }
            from = Math.max(from, other.to());
        }
        if (from < slice.to()) {
            parts.add(slice.part(from, slice.to()));
        }
        return parts;
    }

    /** Adds the runs of a page that are within a slice of it, with their ranks in the tree. */
    private static void expand(PageSlice slice, List<Run> content, List<Run> out) {
        for (Run run : content) {
            long start = Math.max(run.rank(), slice.from());
            long count = Math.min(run.endRank(), slice.to()) - start;
            long rank = slice.rank() + start - slice.from();
            if (count > 0) {
                out.add(
                        switch (run) {
                            case Single single -> new Single(rank, single.element());
                            case PageSlice child ->
                                new PageSlice(
                                        rank, count, child.page(), child.height(), child.from() + start - child.rank());
                        });
            }
        }
    }

    /** Returns the changes of a keyed tree. */
    public EntryChanges entries() {
        List<byte[]> removed = new ArrayList<>();
        List<Single> added = new ArrayList<>();
        List<Single> replaced = new ArrayList<>();
        int next = 0;
        for (Single old : oldElements) {
            byte[] key = old.element().key();
            while (next < newElements.size() && newElements.get(next).element().compareKey(key) < 0) {
                added.add(newElements.get(next++));
            }
            if (next == newElements.size() || newElements.get(next).element().compareKey(key) > 0) {
                removed.add(key);
            } else if (!isSame(old, newElements.get(next++))) {
                replaced.add(newElements.get(next - 1));
            }
        }
        added.addAll(newElements.subList(next, newElements.size()));
        prefetch(Stream.concat(added.stream(), replaced.stream()));
        return new EntryChanges(removed, entriesOf(added), entriesOf(replaced));
    }

    /**
     * Returns the changes of a positional tree, in ascending order. A splice may include unchanged elements that lie
     * between two changes.
     */
    public List<Splice> splices() {
        record Gap(long rank, int removedCount, List<Single> added) {}
        List<Gap> gaps = new ArrayList<>();
        int oldEnd = 0;
        int newEnd = 0;
        while (oldEnd < oldElements.size() || newEnd < newElements.size()) {
            int oldStart = oldEnd;
            int newStart = newEnd;
            long shared = Math.min(sharedBefore(oldElements, oldStart), sharedBefore(newElements, newStart));
            while (sharedBefore(oldElements, oldEnd) == shared) {
                oldEnd++;
            }
            while (sharedBefore(newElements, newEnd) == shared) {
                newEnd++;
            }
            List<Single> removed = oldElements.subList(oldStart, oldEnd);
            List<Single> added = newElements.subList(newStart, newEnd);
            int prefix = equalPrefix(removed, added);
            removed = removed.subList(prefix, removed.size());
            added = added.subList(prefix, added.size());
            int suffix = equalPrefix(removed.reversed(), added.reversed());
            if (suffix < Math.max(removed.size(), added.size())) {
                gaps.add(new Gap(
                        shared + oldStart + prefix, removed.size() - suffix, added.subList(0, added.size() - suffix)));
            }
        }
        prefetch(gaps.stream().flatMap(gap -> gap.added().stream()));
        return gaps.stream()
                .map(gap -> new Splice(
                        gap.rank(),
                        gap.removedCount(),
                        gap.added().stream().map(this::valueOf).toList()))
                .toList();
    }

    /**
     * Returns the number of shared elements that precede the unshared element at an index, or {@link Long#MAX_VALUE} if
     * the index is past the end.
     */
    private static long sharedBefore(List<Single> elements, int index) {
        return index < elements.size() ? elements.get(index).rank() - index : Long.MAX_VALUE;
    }

    private static int equalPrefix(List<Single> older, List<Single> newer) {
        int length = 0;
        while (length < Math.min(older.size(), newer.size()) && isSame(older.get(length), newer.get(length))) {
            length++;
        }
        return length;
    }

    private static boolean isSame(Single older, Single newer) {
        return older.element().hasSameStoredValue(newer.element());
    }

    private void prefetch(Stream<Single> elements) {
        Set<PageName> missing = new LinkedHashSet<>();
        elements.forEach(single -> single.element().probeValue(after.pages(), missing));
        MissingPages.throwIfAny(missing);
    }

    private List<TreeEntry> entriesOf(List<Single> elements) {
        return elements.stream()
                .map(single -> new TreeEntry(single.element().key(), valueOf(single)))
                .toList();
    }

    private byte[] valueOf(Single single) {
        return single.element().value(after.pages()).toArray();
    }
}
