package io.murmur.model.ring;

import io.murmur.model.CacheBudget;
import io.murmur.model.CacheSettings;
import io.murmur.model.Database;
import io.murmur.model.Durability;
import io.murmur.model.Level;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The cache definitions that a node uses: those of the newest {@link Ring} that it has adopted. The node's configuration
 * applies only until the first ring, because nodes with different definitions would form different quorums. Thread-safe.
 */
public final class Caches {

    /**
     * Name of the cache that every cluster has for the libraries of Redis' functions. It is in no list of caches, and is neither cleared nor evicted from: they are to be there
     * as long as the cluster is.
     */
    public static final String FUNCTIONS = "murmur.functions";

    private final Map<String, CacheSettings> configured;
    private final long maxBytes;
    private final List<Runnable> listeners = new ArrayList<>();
    private volatile Known known;
    private volatile @Nullable CacheSettings functions;

    /**
     * What is known by one ring.
     *
     * @param closed those that are about to be dropped
     */
    private record Known(Map<String, CacheSettings> open, Map<String, CacheSettings> closed) {

        @Nullable
        CacheSettings inherited(String name) {
            CacheSettings parent = open.get(Database.of(name).parent());
            return parent == null || closed.containsKey(name) || !CacheSettings.isValidName(name)
                    ? null
                    : parent.withName(name);
        }
    }

    private Caches(Map<String, CacheSettings> configured, long maxBytes) {
        this.maxBytes = maxBytes;
        this.configured = Collections.unmodifiableMap(new LinkedHashMap<>(configured));
        this.known = new Known(this.configured, Map.of());
    }

    /** Returns those of a configuration, by name, on a node that may hold any amount of them. */
    public static Caches of(Map<String, CacheSettings> configured) {
        return of(configured, Long.MAX_VALUE);
    }

    /**
     * Returns those of a configuration, by name.
     *
     * @param maxBytes how much of all caches together this node may hold, as {@link CacheBudget#bytesOf} counts
     */
    public static Caches of(Map<String, CacheSettings> configured, long maxBytes) {
        return new Caches(configured, maxBytes);
    }

    /** Switches to the cache definitions in {@code ring}. */
    public void adopt(Ring ring) {
        // The configuration only determines the order in which caches are listed.
        Map<String, CacheSettings> open = new LinkedHashMap<>(configured);
        open.keySet().retainAll(ring.caches().keySet());
        Map<String, CacheSettings> closed = new LinkedHashMap<>();
        for (CacheSettings cache : ring.caches().values()) {
            if (ring.isClosed(cache.name())) {
                closed.put(cache.name(), cache);
                open.remove(cache.name());
            } else {
                open.put(cache.name(), cache);
            }
        }
        functions = new CacheSettings(FUNCTIONS, ring.replicas(), Level.QUORUM, Level.QUORUM, Durability.FSYNC, null);
        Known former = known;
        known = new Known(Collections.unmodifiableMap(open), closed);
        if (!known.equals(former)) {
            listeners.forEach(Runnable::run);
        }
    }

    /** Runs this each time when caches were made, changed or dropped, on the thread that adopts the ring. To be called before the node takes part. */
    public void onChanged(Runnable listener) {
        listeners.add(listener);
    }

    /** Returns a cache, or null when there is none of this name. */
    public @Nullable CacheSettings get(String name) {
        CacheSettings open = known.open.get(name);
        return open == null && name.equals(FUNCTIONS) ? functions : open;
    }

    /**
     * Returns the settings with which a {@link Database} will be created: those of its parent. Returns null if the cache
     * exists, or is not a database of an existing cache.
     */
    public @Nullable CacheSettings unusedDatabase(String name) {
        Known now = known;
        return now.open.containsKey(name) ? null : now.inherited(name);
    }

    /** Returns a cache or an {@linkplain #unusedDatabase unused database}, or null if the name is neither. */
    public @Nullable CacheSettings getOrUnusedDatabase(String name) {
        CacheSettings cache = get(name);
        return cache == null ? known.inherited(name) : cache;
    }

    /** Returns the existing databases that have the same parent as this cache, in the order of their indexes. */
    public List<CacheSettings> databases(String name) {
        Database database = Database.of(name);
        return IntStream.range(0, Database.COUNT)
                .mapToObj(index -> get(database.sibling(index).cache()))
                .filter(Objects::nonNull)
                .toList();
    }

    /** Returns a cache that may be about to be dropped: it is cleared before it goes. */
    public @Nullable CacheSettings getToClear(String name) {
        Known now = known;
        CacheSettings open = now.open.get(name);
        return open == null ? now.closed.get(name) : open;
    }

    /** Returns all that can be used, those of the configuration first. */
    public Collection<CacheSettings> all() {
        return known.open.values();
    }

    /** Returns how many bytes of all caches together this node may hold; {@link Long#MAX_VALUE} for no bound. */
    public long maxBytes() {
        return maxBytes;
    }

    /** Returns whether a cache has a bound: its own, or that of the node. */
    public boolean isBounded(CacheSettings cache) {
        return cache.budget().isBounded() || maxBytes != Long.MAX_VALUE;
    }

    /** Returns the names of all that can be used. */
    public Set<String> names() {
        return known.open.keySet();
    }

    /** Returns how many replicas each cache has, by name, those that are about to be dropped included. */
    public Map<String, Integer> replicas() {
        Known now = known;
        Map<String, Integer> replicas = new HashMap<>();
        CacheSettings ofFunctions = functions;
        if (ofFunctions != null) {
            replicas.put(FUNCTIONS, ofFunctions.replicas());
        }
        now.closed.forEach((name, cache) -> replicas.put(name, cache.replicas()));
        now.open.forEach((name, cache) -> replicas.put(name, cache.replicas()));
        return replicas;
    }

    /** Returns whether a cache is of this node's configuration, be it changed since or not. */
    public boolean isConfigured(String name) {
        return configured.containsKey(name);
    }
}
