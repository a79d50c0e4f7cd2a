package io.murmur.datatypes.tree;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/** A node that contains elements. */
final class Leaf implements TreeNode {

    private final List<Element> elements;
    private boolean hasShrunk;

    Leaf(List<Element> elements) {
        this.elements = elements;
    }

    @Override
    public void write(PageWriter out, PageTable pages) {
        out.writeNumber(Page.LEAF);
        writeElements(out, pages);
    }

    void writeElements(PageWriter out, PageTable pages) {
        out.writeList(elements, element -> element.write(out, pages));
    }

    @Override
    public int height() {
        return 0;
    }

    @Override
    public long count() {
        return elements.size();
    }

    /** Returns the approximate encoded size. */
    long bytes() {
        long bytes = 0;
        for (Element element : elements) {
            bytes += element.bytes();
        }
        return bytes;
    }

    @Override
    public long rank(byte[] key, PageTable pages) {
        return BinarySearch.indexOf(0, elements.size(), at -> elements.get(at).compareKey(key));
    }

    @Override
    public Element get(long rank, PageTable pages) {
        return elements.get((int) rank);
    }

    @Override
    public void forEach(long from, long to, PageTable pages, Set<PageName> missing, Consumer<Element> action) {
        elements.subList((int) from, (int) to).forEach(action);
    }

    @Override
    public void addRuns(long firstRank, List<TreeDifference.Run> runs) {
        for (int i = 0; i < elements.size(); i++) {
            runs.add(new TreeDifference.Single(firstRank + i, elements.get(i)));
        }
    }

    @Override
    public void insert(long rank, Element element) {
        elements.add((int) rank, element);
    }

    @Override
    public void remove(long from, long to) {
        if (from < to) {
            elements.subList((int) from, (int) to).clear();
            hasShrunk = true;
        }
    }

    @Override
    public boolean isUnderfull(TreeShape shape) {
        return hasShrunk && bytes() < shape.pageBytes() / 4;
    }

    @Override
    public boolean isOverfull(TreeShape shape) {
        return elements.size() > 1 && bytes() > shape.pageBytes();
    }

    @Override
    public void merge(TreeNode next, byte[] separator) {
        elements.addAll(((Leaf) next).elements);
    }

    @Override
    public List<Subtree> split(byte[] separator, TreeShape shape) {
        long totalBytes = bytes();
        long targetBytes = Math.ceilDiv(totalBytes, Math.ceilDiv(totalBytes, shape.pageBytes()));
        List<Subtree> parts = new ArrayList<>();
        int to = 0;
        while (to < elements.size()) {
            int from = to;
            long bytes = 0;
            do {
                bytes += elements.get(to++).bytes();
            } while (to < elements.size()
                    && bytes < targetBytes
                    && bytes + elements.get(to).bytes() <= shape.pageBytes());
            byte[] start = from == 0
                    ? separator
                    : elements.get(from).separatorAfter(elements.get(from - 1).key());
            parts.add(new Subtree(start, new Leaf(new ArrayList<>(elements.subList(from, to)))));
        }
        return parts;
    }
}
