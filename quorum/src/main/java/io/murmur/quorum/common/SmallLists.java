package io.murmur.quorum.common;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/** Operations on lists that usually have at most one element, which then need no array or iterator. */
public final class SmallLists {

    private SmallLists() {}

    /**
     * Returns a list with one more element. Pass only an empty list or a result of this method, and do not use it
     * again.
     */
    public static <T> List<T> add(List<T> list, T element) {
        if (list.isEmpty()) {
            return List.of(element);
        }
        List<T> mutable = list.size() == 1 ? new ArrayList<>(list) : list;
        mutable.add(element);
        return mutable;
    }

    /** Returns whether any element passes a test. */
    public static <T> boolean any(List<T> list, Predicate<T> test) {
        for (int i = 0; i < list.size(); i++) {
            if (test.test(list.get(i))) {
                return true;
            }
        }
        return false;
    }
}
