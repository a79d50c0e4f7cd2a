package io.murmur.datatypes.collection;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;

/** Holds all elements of a list in memory. */
record FlatList(List<BinaryString> elements) implements ListLayout {

    @Override
    public int size() {
        return elements.size();
    }

    @Override
    public List<BinaryString> range(int from, int to) {
        return new ArrayList<>(elements.subList(from, to));
    }

    @Override
    public void set(int index, BinaryString element) {
        elements.set(index, element);
    }

    @Override
    public void insertAll(int index, List<BinaryString> added) {
        elements.addAll(index, added);
    }

    @Override
    public void removeRange(int from, int to) {
        elements.subList(from, to).clear();
    }

    @Override
    public Matches matches(BinaryString element, boolean isFromEnd) {
        Iterator<BinaryString> each = (isFromEnd ? elements.reversed() : elements).iterator();
        return () -> each.next().equals(element);
    }
}
