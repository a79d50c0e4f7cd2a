package io.murmur.node.redis.server;

import io.murmur.kernel.CacheBudget;
import io.murmur.kernel.CacheSettings;
import io.murmur.node.redis.CommandRefusal;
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

    private MemoryWords() {}

    /** Returns how many bytes of a cache each node may hold; 0 for no bound. */
    static long maxMemory(CacheSettings cache) {
        long maxBytes = cache.budget().maxBytes();
        return maxBytes == Long.MAX_VALUE ? 0 : maxBytes;
    }

    static String policy(CacheSettings cache) {
        return policy(cache.budget().isBounded() ? cache.budget().eviction() : CacheBudget.Eviction.NONE);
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
     * Returns what has to be said of a cache ({@link io.murmur.node.config.CacheWords}) to have it as CONFIG SET says.
     *
     * @param said by {@link #MAX_MEMORY} and {@link #POLICY}, one of them or both
     */
    static List<String> budget(CacheSettings cache, Map<String, String> said) {
        long maxMemory = said.containsKey(MAX_MEMORY) ? bytes(said.get(MAX_MEMORY)) : maxMemory(cache);
        String policy = said.getOrDefault(POLICY, policy(cache)).toLowerCase(Locale.ROOT);
        CacheBudget.Eviction eviction = eviction(policy);
        List<String> words = new ArrayList<>();
        words.add("max-bytes=" + (maxMemory == 0 ? "none" : maxMemory + "B"));
        boolean isBounded = maxMemory != 0 || cache.budget().maxEntries() != Long.MAX_VALUE;
        if (isBounded) {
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
        if (!size.matches()) {
            throw refusal(MAX_MEMORY, "argument must be a memory value");
        }
        return Long.parseLong(size.group(1)) * UNITS.getOrDefault(size.group(2), 1L);
    }

    private static CommandRefusal refusal(String name, String why) {
        return new CommandRefusal(ConfigTable.failure(name, why));
    }
}
