package io.murmur.simulation;

import io.murmur.model.Key;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Records tagged writes, invalidations and reads. Checks that no read finds an invalidated entry, and that an entry
 * disappears only if one of its tags may have been invalidated.
 */
final class TagHistory {

    /** The duration of a request in simulated time. A failed request never ends, because it may still take effect. */
    record Interval(long startNanos, long endNanos) {

        boolean isBefore(Interval other) {
            return endNanos < other.startNanos;
        }
    }

    /**
     * A write of a unique value.
     *
     * @param tags the time at which each tag was acquired
     */
    record Write(Key key, String value, Map<String, Interval> tags, Interval time) {}

    record Invalidation(String tag, Interval time) {}

    /**
     * An observation of a key.
     *
     * @param value null if the key was absent or was only listed
     */
    record Read(Key key, boolean isPresent, @Nullable String value, Interval time) {}

    private final List<Write> writes = new ArrayList<>();
    private final List<Invalidation> invalidations = new ArrayList<>();
    private final List<Read> reads = new ArrayList<>();

    void add(Write write) {
        writes.add(write);
    }

    void add(Invalidation invalidation) {
        invalidations.add(invalidation);
    }

    void add(Read read) {
        reads.add(read);
    }

    List<Violation> check(boolean areValuesEvicted) {
        List<Violation> violations = new ArrayList<>();
        for (Read read : reads) {
            List<Write> started = writes.stream()
                    .filter(write ->
                            write.key().equals(read.key()) && !read.time().isBefore(write.time()))
                    .toList();
            List<Write> completed = started.stream()
                    .filter(write -> write.time().isBefore(read.time()))
                    .toList();
            List<Write> candidates = started.stream()
                    .filter(write ->
                            completed.stream().noneMatch(later -> write.time().isBefore(later.time())))
                    .filter(write -> read.value() == null || read.value().equals(write.value()))
                    .toList();
            if (read.isPresent()) {
                if (candidates.stream().allMatch(write -> isInvalidated(write, read))) {
                    violations.add(new Violation("no read finds an invalidated entry", read + " after " + candidates));
                }
            } else if (!areValuesEvicted
                    && !completed.isEmpty()
                    && candidates.stream().noneMatch(write -> mayBeInvalidated(write, read))) {
                violations.add(new Violation("entries with valid tags are not lost", read + " after " + candidates));
            }
        }
        return violations;
    }

    private boolean isInvalidated(Write write, Read read) {
        return invalidations.stream().anyMatch(invalidation -> {
            Interval acquired = write.tags().get(invalidation.tag());
            return acquired != null
                    && acquired.isBefore(invalidation.time())
                    && invalidation.time().isBefore(read.time());
        });
    }

    private boolean mayBeInvalidated(Write write, Read read) {
        return invalidations.stream().anyMatch(invalidation -> {
            Interval acquired = write.tags().get(invalidation.tag());
            return acquired != null
                    && !invalidation.time().isBefore(acquired)
                    && !read.time().isBefore(invalidation.time());
        });
    }
}
