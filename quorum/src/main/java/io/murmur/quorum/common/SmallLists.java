package io.murmur.quorum.common;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/** Operations on lists that usually have at most one element. Such a list needs no array or iterator. */
public final class SmallLists {

    private SmallLists() {}

    /**
     * Returns a list with one more element. The argument must be empty or a result of this method. It may be modified,
     * so use only the result afterwards.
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
