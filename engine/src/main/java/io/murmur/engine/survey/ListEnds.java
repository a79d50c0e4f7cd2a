package io.murmur.engine.survey;

import com.google.common.hash.Hashing;
import io.murmur.datatypes.collection.BinaryString;
import io.murmur.datatypes.collection.ElementList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Estimates the age of a list's oldest element, by remembering since when each end of the list has had the same two
 * elements. A list stores no times, and either end may be its head, but an element that is still there is at least that
 * old. An end whose two outermost elements are equal is ignored, because it could look the same after a pop.
 */
record ListEnds(@Nullable End first, @Nullable End last) {

    static final ListEnds UNKNOWN = new ListEnds(null, null);

    private static final int MAX_READ_BYTES = 64 << 10;

    /** The hash of an end's two elements, and a time at which the list already had them. */
    record End(long hash, long sinceMillis) {}

    /** Returns the ends of a newer version of the list, which was written at {@code changedMillis}. */
    ListEnds update(ElementList list, long changedMillis) {
        int size = list.size();
        return size < 2
                ? UNKNOWN
                : new ListEnds(update(first, list, 0, changedMillis), update(last, list, size - 2, changedMillis));
    }

    private static @Nullable End update(@Nullable End known, ElementList list, int index, long changedMillis) {
        List<BinaryString> pair = list.tryRead(MAX_READ_BYTES, () -> list.range(index, index + 2));
        if (pair == null || pair.getFirst().equals(pair.getLast())) {
            return null;
        }
        long hash = 31 * hash(pair.getFirst()) + hash(pair.getLast());
        return known != null && known.hash == hash ? known : new End(hash, changedMillis);
    }

    private static long hash(BinaryString element) {
        return Hashing.farmHashFingerprint64().hashBytes(element.bytes()).asLong();
    }

    /** Returns the earliest time at which one of the list's elements is known to have existed. */
    long oldestMillis(long changedMillis) {
        return Math.min(
                first == null ? changedMillis : first.sinceMillis, last == null ? changedMillis : last.sinceMillis);
    }
}
