package io.murmur.migration.data;

import com.google.common.collect.Sets;
import io.murmur.model.Glob;
import java.util.List;
import java.util.Set;

/** Selects the keys to migrate: all but those that the operator has listed, and the checkpoint. Thread-safe. */
public final class KeyFilter {
    /** Skips only the checkpoint. */
    public static final KeyFilter ALL = new KeyFilter(List.of(), Set.of());

    private final List<Glob> skippedPatterns;
    private final Set<Integer> skippedDatabases;

    /**
     * Creates a filter.
     *
     * @param skippedPatterns glob patterns, as in {@code KEYS}
     * @throws IllegalArgumentException if a pattern is longer than {@link Glob#MAX_BYTES}
     */
    public KeyFilter(List<byte[]> skippedPatterns, Set<Integer> skippedDatabases) {
        this.skippedPatterns = skippedPatterns.stream().map(Glob::new).toList();
        this.skippedDatabases = Set.copyOf(skippedDatabases);
    }

    /** Returns a filter that skips further databases. */
    public KeyFilter withoutDatabases(Set<Integer> databases) {
        return new KeyFilter(
                skippedPatterns.stream().map(Glob::pattern).toList(), Sets.union(skippedDatabases, databases));
    }

    /** Returns whether any key of a database may be migrated. */
    public boolean includes(int database) {
        return !skippedDatabases.contains(database);
    }

    /** Returns whether a key is migrated. */
    public synchronized boolean includes(DatabaseKey key) {
        return includes(key.database())
                && !key.equals(DatabaseKey.CHECKPOINT)
                && skippedPatterns.stream().noneMatch(pattern -> pattern.matches(key.name()));
    }
}
