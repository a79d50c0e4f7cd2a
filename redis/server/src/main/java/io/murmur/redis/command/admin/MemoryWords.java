package io.murmur.redis.command.admin;

import com.google.common.math.LongMath;
import io.murmur.model.CacheBudget;
import io.murmur.model.CacheSettings;
import io.murmur.model.ring.Caches;
import io.murmur.redis.resp.CommandRefusal;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Words of Redis for a cache's budget: {@code maxmemory} and {@code maxmemory-policy}. */
final class MemoryWords {

    static final String MAX_MEMORY = "maxmemory";
    static final String POLICY = "maxmemory-policy";

    /** In Redis a k is 1000, and a kb 1024. */
    private static final Pattern SIZE = Pattern.compile("(\\d{1,15})(b|k|kb|m|mb|g|gb|)");

    private static final Map<String, Long> UNITS = Map.of(
            "",
            1L,
            "b",
            1L,
            "k",
            1000L,
            "kb",
            1L << 10,
            "m",
            1_000_000L,
            "mb",
            1L << 20,
            "g",
            1_000_000_000L,
            "gb",
            1L << 30);

    private final Caches caches;
    private final CacheSettings cache;

    MemoryWords(Caches caches, CacheSettings cache) {
        this.caches = caches;
        this.cache = cache;
    }

    /** Returns how many bytes of the cache this node may hold: by the cache's own bound, else by that of the node; 0 for no bound. */
    long maxMemory() {
        long maxBytes = hasOwnMaxMemory() ? cache.budget().maxBytes() : caches.maxBytes();
        return maxBytes == Long.MAX_VALUE ? 0 : maxBytes;
    }

    boolean hasOwnMaxMemory() {
        return cache.budget().maxBytes() != Long.MAX_VALUE;
    }

    String policy() {
        return policy(caches.isBounded(cache) ? cache.budget().eviction() : CacheBudget.Eviction.NONE);
    }

    private static String policy(CacheBudget.Eviction eviction) {
        return switch (eviction) {
            case LFU -> "allkeys-lfu";
            case LRU -> "allkeys-lru";
            case TTL -> "volatile-ttl";
            case NONE -> "noeviction";
        };
    }

    private static CacheBudget.Eviction eviction(String policy) {
        return Stream.of(CacheBudget.Eviction.values())
                .filter(eviction -> policy(eviction).equals(policy))
                .findAny()
                .orElseThrow(() -> refusal(
                        POLICY,
                        "there are allkeys-lfu, allkeys-lru, volatile-ttl and noeviction, not '" + policy + "'"));
    }

    /**
     * Returns what has to be said of a cache ({@link io.murmur.redis.backend.ClusterBackend#alterCache}) to have it as CONFIG SET says.
     *
     * @param said by {@link #MAX_MEMORY} and {@link #POLICY}, one of them or both
     */
    List<String> budget(Map<String, String> said) {
        String policy = said.getOrDefault(POLICY, policy()).toLowerCase(Locale.ROOT);
        CacheBudget.Eviction eviction = eviction(policy);
        List<String> words = new ArrayList<>();
        boolean hasMaxMemory = hasOwnMaxMemory();
        if (said.containsKey(MAX_MEMORY)) {
            long maxMemory = bytes(said.get(MAX_MEMORY));
            hasMaxMemory = maxMemory != 0;
            words.add("max-bytes=" + (hasMaxMemory ? maxMemory + "B" : "none"));
        }
        if (hasMaxMemory || cache.budget().maxEntries() != Long.MAX_VALUE || caches.maxBytes() != Long.MAX_VALUE) {
            words.add("eviction=" + eviction.name().toLowerCase(Locale.ROOT));
        } else if (eviction != CacheBudget.Eviction.NONE && said.containsKey(POLICY)) {
            throw refusal(
                    POLICY,
                    "nothing is evicted without a bound; say both: CONFIG SET maxmemory 1gb maxmemory-policy "
                            + policy);
        }
        return words;
    }

    private static long bytes(String text) {
        Matcher size = SIZE.matcher(text.toLowerCase(Locale.ROOT));
        long bytes = size.matches()
                ? LongMath.saturatedMultiply(Long.parseLong(size.group(1)), UNITS.getOrDefault(size.group(2), 1L))
                : Long.MAX_VALUE;
        if (bytes == Long.MAX_VALUE) {
            throw refusal(
                    MAX_MEMORY,
                    "argument must be a memory value, as 512mb or 2gb, or 0 for no bound; not '" + text + "'");
        }
        return bytes;
    }

    private static CommandRefusal refusal(String name, String why) {
        return new CommandRefusal(ConfigTable.failure(name, why));
    }
}
