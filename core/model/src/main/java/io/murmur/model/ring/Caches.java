package io.murmur.model.ring;

import io.murmur.model.CacheSettings;
import io.murmur.model.CacheSizeLimit;
import io.murmur.model.Consistency;
import io.murmur.model.Database;
import io.murmur.model.Durability;
import io.murmur.model.SystemCache;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The cache definitions that a node uses: those of the newest {@link Ring} that it has adopted. The node's
 * configuration applies only until the first ring, because nodes with different definitions would form different
 * quorums. Thread-safe.
 */
public final class Caches {

    /**
     * The name of the internal cache that stores Redis function libraries. It is never listed, cleared or evicted from.
     */
    public static final String FUNCTIONS = "murmur.functions";

    /**
     * The name of the internal cache that stores locks, semaphores and rate limiters. {@link #get} does not return it,
     * so reads, writes, clears and eviction cannot reach it.
     */
    public static final String LOCKS = "murmur.locks";

    /** The latest result of {@link #locks}, which every request for a lock needs on every replica. */
    private static volatile @Nullable CacheSettings latestLocks;

    private final Map<String, CacheSettings> configured;
    private final long maxBytes;
    private final List<Runnable> listeners = new ArrayList<>();
    private volatile Definitions definitions;
    private volatile @Nullable CacheSettings functions;

    /**
     * The cache definitions of one ring.
     *
     * @param closed the caches that are being dropped
     * @param systemCaches the system caches of all caches, open or closed
     */
    private record Definitions(
            Map<String, CacheSettings> open,
            Map<String, CacheSettings> closed,
            Map<String, CacheSettings> systemCaches) {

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
        this.configured = new LinkedHashMap<>(configured);
        this.definitions = new Definitions(this.configured, Map.of(), systemCachesOf(configured.values().stream()));
    }

    private static Map<String, CacheSettings> systemCachesOf(Stream<CacheSettings> parents) {
        return parents.map(SystemCache::settings).collect(Collectors.toMap(CacheSettings::name, cache -> cache));
    }

    /** Creates an instance from the configured caches, without a node-wide size limit. */
    public static Caches of(Map<String, CacheSettings> configured) {
        return of(configured, Long.MAX_VALUE);
    }

    /**
     * Creates an instance from the configured caches, keyed by name.
     *
     * @param maxBytes the node's size limit for all caches together, as computed by {@link CacheSizeLimit#bytesOf}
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
        // Internal caches have no read leases, because no setting could turn them off.
        functions = new CacheSettings(
                        FUNCTIONS, ring.replicas(), Consistency.QUORUM, Consistency.QUORUM, Durability.FSYNC, null)
                .withReadLeases(false);
        Definitions previous = definitions;
        Map<String, CacheSettings> systemCaches = systemCachesOf(
                Stream.of(open.values(), closed.values(), List.of(functions)).flatMap(Collection::stream));
        definitions = new Definitions(open, closed, systemCaches);
        if (!open.equals(previous.open) || !closed.equals(previous.closed)) {
            listeners.forEach(Runnable::run);
        }
    }

    /**
     * Adds a listener that runs on the thread that adopts a ring, whenever a cache is created, altered or dropped. Call
     * it before the node starts.
     */
    public void onChanged(Runnable listener) {
        listeners.add(listener);
    }

    /** Returns whether the name is reserved for an internal cache. */
    public static boolean isInternal(String name) {
        return name.equals(FUNCTIONS) || name.equals(LOCKS) || SystemCache.is(name);
    }

    /** Returns the settings of {@link #LOCKS}, which has as many replicas as the ring allows. */
    public static CacheSettings locks(Ring ring) {
        CacheSettings settings = latestLocks;
        if (settings == null || settings.replicas() != ring.replicas()) {
            settings = new CacheSettings(
                            LOCKS, ring.replicas(), Consistency.SERIAL, Consistency.SERIAL, Durability.FSYNC, null)
                    .withReadLeases(false);
            latestLocks = settings;
        }
        return settings;
    }

    /** Returns a cache's settings, or null if no such cache is open. A {@link SystemCache} is open with its parent. */
    public @Nullable CacheSettings get(String name) {
        Definitions current = definitions;
        CacheSettings open = current.open.get(name);
        if (open != null) {
            return open;
        }
        if (name.equals(FUNCTIONS)) {
            return functions;
        }
        return current.closed.containsKey(SystemCache.parentOf(name)) ? null : current.systemCaches.get(name);
    }

    /** Like {@link #get}, but returns null for an internal cache. Use it for a name that a client has sent. */
    public @Nullable CacheSettings getForClient(String name) {
        return isInternal(name) ? null : get(name);
    }

    /**
     * Returns the settings with which a {@link Database} will be created: those of its parent. Returns null if the
     * cache exists, or is not a database of an existing cache.
     */
    public @Nullable CacheSettings unusedDatabase(String name) {
        Definitions current = definitions;
        return current.open.containsKey(name) ? null : current.inherited(name);
    }

    /**
     * Returns the settings of an open cache, or of a Redis database that
     * {@linkplain #unusedDatabase has not been created yet}, or of the system cache of either. Returns null for any
     * other name.
     */
    public @Nullable CacheSettings getOrUnusedDatabase(String name) {
        CacheSettings cache = get(name);
        if (cache == null && SystemCache.is(name)) {
            CacheSettings parent = getOrUnusedDatabase(SystemCache.parentOf(name));
            return parent == null ? null : SystemCache.settings(parent);
        }
        return cache == null ? definitions.inherited(name) : cache;
    }

    /**
     * Returns the settings of the existing Redis databases that share the named cache's parent, ordered by database
     * index.
     */
    public List<CacheSettings> databases(String name) {
        Database database = Database.of(name);
        return IntStream.range(0, Database.COUNT)
                .mapToObj(index -> get(database.sibling(index).cache()))
                .filter(Objects::nonNull)
                .toList();
    }

    /**
     * Returns a cache's settings even if it is being dropped, because it must still be cleared. Returns null for an
     * unknown cache.
     */
    public @Nullable CacheSettings getIncludingClosed(String name) {
        Definitions current = definitions;
        CacheSettings open = current.open.get(name);
        return open != null ? open : (SystemCache.is(name) ? current.systemCaches : current.closed).get(name);
    }

    /** Returns all open caches except internal ones, with the configured ones first. */
    public Collection<CacheSettings> all() {
        return Collections.unmodifiableCollection(definitions.open.values());
    }

    /** Returns the node's size limit for all caches together, or {@link Long#MAX_VALUE} if there is none. */
    public long maxBytes() {
        return maxBytes;
    }

    /** Returns whether a per-cache or node-wide size limit applies to the cache. */
    public boolean isBounded(CacheSettings cache) {
        return cache.sizeLimit().isBounded() || maxBytes != Long.MAX_VALUE;
    }

    /** Returns the names of all open caches. */
    public Set<String> names() {
        return Collections.unmodifiableSet(definitions.open.keySet());
    }

    /**
     * Returns each cache's replication factor by name, including caches that are being dropped. Omits system caches.
     */
    public Map<String, Integer> replicas() {
        Definitions current = definitions;
        Map<String, Integer> replicas = new HashMap<>();
        CacheSettings functionsCache = functions;
        if (functionsCache != null) {
            replicas.put(FUNCTIONS, functionsCache.replicas());
            replicas.put(LOCKS, functionsCache.replicas());
        }
        current.closed.forEach((name, cache) -> replicas.put(name, cache.replicas()));
        current.open.forEach((name, cache) -> replicas.put(name, cache.replicas()));
        return replicas;
    }

    /** Returns whether the node's configuration defines the cache, even if it was altered later. */
    public boolean isConfigured(String name) {
        return configured.containsKey(name);
    }
}
