package io.murmur.redis.command;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Lists the Redis commands that Murmur deliberately omits, with the reason to include in the error reply. */
final class UnsupportedCommands {

    private static final Map<String, String> REASON_BY_NAME = new HashMap<>();

    static {
        namesByReason().forEach((reason, names) -> names.forEach(name -> REASON_BY_NAME.put(name, reason)));
    }

    private UnsupportedCommands() {}

    /**
     * Returns the reason why a command is unsupported, or null if it is not listed.
     *
     * @param name the lowercase command name
     */
    static @Nullable String reason(String name) {
        return REASON_BY_NAME.get(name);
    }

    private static Map<String, List<String>> namesByReason() {
        Map<String, List<String>> reason = new TreeMap<>();
        reason.put(
                "the stream commands added in Redis 8 are not supported; use XACK, XDEL and XCLAIM",
                List.of("xackdel", "xdelex", "xnack"));
        reason.put(
                "writes are persisted automatically; use './murmur backup' for backups",
                List.of("save", "bgsave", "bgrewriteaof", "lastsave"));
        reason.put(
                "replication is leaderless, and Murmur places and moves data automatically",
                List.of("replicaof", "slaveof", "failover", "psync", "sync", "replconf", "migrate", "waitaof"));
        reason.put("to prevent eviction, SELECT a cache with 'eviction: none'", List.of("bless"));
        reason.put("to stop a node, send SIGTERM to its process", List.of("shutdown"));
        reason.put("databases are separate caches, which cannot be swapped atomically", List.of("swapdb"));
        return reason;
    }
}
