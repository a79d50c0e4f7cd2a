package io.murmur.spi;

import io.murmur.model.Cell;
import io.murmur.model.CellView;
import io.murmur.model.Key;
import io.murmur.model.TypedValue;
import io.murmur.protocol.wire.ExpiringValue;
import java.util.NavigableSet;

/**
 * An entry of a {@link DeadlineIndex}: a time at which a key needs attention. Ordered by time, and then by key.
 *
 * @param atMillis positive, in milliseconds since the Unix epoch
 */
public record Deadline(long atMillis, Key key) implements Comparable<Deadline> {

    /** The name of the index of expiring elements. Each cache's name is that of the index of its keys. */
    public static final String CONTENTS = "";

    private static final Key LOWEST_KEY = Key.of("-", "");

    /** Returns the position before all deadlines of this time. */
    public static Deadline at(long millis) {
        return new Deadline(millis, LOWEST_KEY);
    }

    /** Returns the time of a cell in an index, or {@link Cell#NEVER} if it has no entry there. */
    public static long timeIn(String index, Key key, CellView cell) {
        if (!index.isEmpty()) {
            long expiry = cell.originalExpiry();
            return expiry > 0
                            && expiry != Cell.NEVER
                            && key.isEntry()
                            && key.cache().equals(index)
                    ? expiry
                    : Cell.NEVER;
        }
        TypedValue.Kind kind = cell.valueKind();
        return ExpiringValue.mayHaveExpiringElements(kind) && key.isEntry()
                ? Math.max(1, ExpiringValue.firstElementExpiry(cell.toCell()))
                : Cell.NEVER;
    }

    /** Adds this deadline to a page that keeps the first {@code limit} ones. Returns false if it is too late for that. */
    public boolean addTo(NavigableSet<Deadline> page, int limit) {
        page.add(this);
        return page.size() <= limit || !equals(page.pollLast());
    }

    @Override
    public int compareTo(Deadline other) {
        int byTime = Long.compare(atMillis, other.atMillis);
        return byTime != 0 ? byTime : key.compareTo(other.key);
    }
}
