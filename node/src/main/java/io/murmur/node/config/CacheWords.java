package io.murmur.node.config;

import io.murmur.model.CacheBudget;
import io.murmur.model.CacheSettings;
import io.murmur.model.Durability;
import io.murmur.model.KeyEvent;
import io.murmur.model.Level;
import io.murmur.model.ring.Caches;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Words for a cache's settings, as {@code ttl=30m}: alike in the configuration, on the command line, over HTTP and from the Java client. */
public final class CacheWords {

    /** Takes a time to live or a bound away. */
    private static final String NONE = "none";

    /** As for the {@code max-bytes} of a node. */
    private static final long MAX_BYTES = 1L << 50;

    private CacheWords() {}

    /**
     * Returns a new cache.
     *
     * @param said as {@code ttl=30m}
     * @param replicasOfRing the most it can have, and those that it has when nothing is said
     * @throws IllegalArgumentException that says what is allowed
     */
    public static CacheSettings cache(String name, List<String> said, int replicasOfRing) {
        if (name.equals(Caches.FUNCTIONS)) {
            throw new IllegalArgumentException(
                    "the name '" + name + "' is reserved for Redis' functions; choose another");
        }
        CacheSettings usual =
                new CacheSettings(name, replicasOfRing, Level.LOCAL_QUORUM, Level.LOCAL_QUORUM, Durability.FSYNC, null);
        return over(usual, said, replicasOfRing);
    }

    /**
     * Returns a cache's settings with what is said in the place of what was; the rest stays.
     *
     * @param said as {@code ttl=30m}; {@code none} takes a time to live or a bound away
     * @throws IllegalArgumentException that says what is allowed
     */
    public static CacheSettings over(CacheSettings former, List<String> said, int replicasOfRing) {
        Said all = new Said(former, replicasOfRing);
        for (String word : said) {
            int equals = word.indexOf('=');
            String key = equals < 0 ? word : word.substring(0, equals);
            String value = equals < 0 ? "" : word.substring(equals + 1);
            try {
                all.take(key, value);
            } catch (IllegalArgumentException e) {
                throw new IllegalArgumentException(
                        key + " of cache '" + former.name() + "' is '" + value + "': " + e.getMessage());
            }
        }
        return all.settings();
    }

    /** Settings as far as they have been said. */
    private static final class Said {
        private final CacheSettings former;
        private final int replicasOfRing;
        private int replicas;
        private Level read;
        private Level write;
        private Durability durability;
        private @Nullable Duration timeToLive;
        private long maxBytes;
        private long maxEntries;
        private CacheBudget.@Nullable Eviction eviction;
        private Set<KeyEvent> events;

        Said(CacheSettings former, int replicasOfRing) {
            this.former = former;
            this.replicasOfRing = replicasOfRing;
            this.replicas = former.replicas();
            this.read = former.readLevel();
            this.write = former.writeLevel();
            this.durability = former.durability();
            this.timeToLive = former.timeToLive();
            this.maxBytes = former.budget().maxBytes();
            this.maxEntries = former.budget().maxEntries();
            this.events = former.events();
        }

        void take(String key, String value) {
            boolean isNone = value.equals(NONE);
            switch (key) {
                case "replicas" -> replicas = (int) Setting.number(value, 1, replicasOfRing);
                case "read" -> read = Level.parse(value);
                case "write" -> write = Level.parse(value);
                case "durability" -> durability = durability(value);
                case "ttl" -> timeToLive = isNone ? null : timeToLive(value);
                case "max-bytes" -> maxBytes = isNone ? Long.MAX_VALUE : maxBytes(value);
                case "max-entries" -> maxEntries = isNone ? Long.MAX_VALUE : Setting.number(value, 1, 1L << 40);
                case "eviction" -> eviction = eviction(value);
                case "events" -> events = KeyEvent.parse(isNone ? "" : value);
                default ->
                    throw new IllegalArgumentException("there are replicas, read, write, durability, ttl, max-bytes,"
                            + " max-entries, eviction and events");
            }
        }

        CacheSettings settings() {
            CacheBudget budget = new CacheBudget(
                    maxBytes, maxEntries, eviction == null ? former.budget().eviction() : eviction);
            return new CacheSettings(former.name(), replicas, read, write, durability, timeToLive, budget, events);
        }
    }

    private static Duration timeToLive(String text) {
        String allowed = "it must be from 1ms to " + CacheSettings.MAX_TIME_TO_LIVE.toDays() + "d, or none";
        Duration time;
        try {
            time = Setting.duration(text);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(e.getMessage() + "; " + allowed, e);
        }
        if (time.isZero() || time.compareTo(CacheSettings.MAX_TIME_TO_LIVE) > 0) {
            throw new IllegalArgumentException(allowed);
        }
        return time;
    }

    private static long maxBytes(String text) {
        long bytes = Setting.bytes(text);
        if (bytes < 1) {
            throw new IllegalArgumentException("max-bytes must be at least 1B; leave it out for no bound");
        }
        if (bytes > MAX_BYTES) {
            throw new IllegalArgumentException("it must be from 1B to " + (MAX_BYTES >> 30) + "GiB, or none");
        }
        return bytes;
    }

    private static CacheBudget.Eviction eviction(String text) {
        return switch (text) {
            case "lfu" -> CacheBudget.Eviction.LFU;
            case "ttl" -> CacheBudget.Eviction.TTL;
            case "lru" -> CacheBudget.Eviction.LRU;
            case "none" -> CacheBudget.Eviction.NONE;
            default -> throw new IllegalArgumentException("eviction is lfu, lru, ttl or none, not '" + text + "'");
        };
    }

    private static Durability durability(String text) {
        return switch (text) {
            case "fsync" -> Durability.FSYNC;
            case "interval" -> Durability.INTERVAL;
            default -> throw new IllegalArgumentException("durability is fsync or interval, not '" + text + "'");
        };
    }
}
