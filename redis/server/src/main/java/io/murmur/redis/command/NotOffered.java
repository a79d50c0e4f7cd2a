package io.murmur.redis.command;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Commands of Redis that there are not, and why, so that whoever tries one is told. All others that there are not are unknown. */
final class NotOffered {

    private static final Map<String, String> WHY_BY_NAME = new HashMap<>();

    static {
        why().forEach((why, names) -> names.forEach(name -> WHY_BY_NAME.put(name, why)));
    }

    private NotOffered() {}

    /**
     * @param name in small letters
     * @return null when nothing is known of such a command
     */
    static @Nullable String why(String name) {
        return WHY_BY_NAME.get(name);
    }

    private static Map<String, List<String>> why() {
        Map<String, List<String>> why = new TreeMap<>();
        why.put("there are no streams", List.of("xadd", "xread", "xreadgroup", "xrange", "xlen"));
        why.put(
                "every write is durable, and there is no file to be written",
                List.of("save", "bgsave", "bgrewriteaof", "lastsave"));
        why.put(
                "owners are alike, and agree on the ring by themselves",
                List.of("replicaof", "slaveof", "failover", "psync", "sync", "replconf", "migrate", "waitaof"));
        why.put("what must not be evicted goes into a cache without a budget; choose it with SELECT", List.of("bless"));
        why.put("a node is stopped by its process", List.of("shutdown"));
        why.put("databases are separate caches, which cannot be swapped atomically", List.of("swapdb"));
        return why;
    }
}
