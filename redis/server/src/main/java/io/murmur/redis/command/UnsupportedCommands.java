package io.murmur.redis.command;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Lists the Redis commands that Murmur deliberately omits, with the reason to include in the error reply. */
final class UnsupportedCommands {

    private static final Map<String, String> REASON_BY_NAME = new HashMap<>();

    /** Matches MODULE and the commands of the modules that come with Redis 8 or Valkey. */
    private static final Pattern MODULE_COMMAND = Pattern.compile("module|(bf|cf|cms|ft|json|tdigest|topk|ts)\\.\\w+");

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
        return MODULE_COMMAND.matcher(name).matches() ? "Redis modules are not supported" : REASON_BY_NAME.get(name);
    }

    private static Map<String, List<String>> namesByReason() {
        Map<String, List<String>> reason = new TreeMap<>();
        reason.put(
                "idempotent producers are not supported; use explicit IDs to detect repeated entries",
                List.of("xcfgset", "xidmprecord"));
        reason.put(
                "arrays are not supported; use a list or a hash",
                names("arcount ardel ardelrange arget argetrange argrep arinfo arinsert arlastitems arlen armget armset"
                        + " arnext arop arring arscan arseek arset"));
        reason.put(
                "vector sets are not supported",
                names("vadd vcard vdim vemb vgetattr vinfo vismember vlinks vrandmember vrange vrem vsetattr vsim"));
        reason.put(
                "writes are persisted automatically; use 'murmur backup' for a backup, or 'murmur export' for an RDB"
                        + " file",
                List.of("save", "bgsave", "bgrewriteaof", "lastsave"));
        reason.put(
                "Murmur has no Redis replicas; use 'murmur export' for an RDB file, or 'murmur migrate reverse' to keep"
                        + " a Redis up to date",
                List.of("psync", "sync", "replconf"));
        reason.put(
                "replication is leaderless; use 'murmur migrate' to copy and follow a Redis",
                List.of("replicaof", "slaveof"));
        reason.put(
                "replication is leaderless, and Murmur places and moves data automatically",
                List.of("failover", "migrate", "trimslots"));
        reason.put("to prevent eviction, SELECT a cache with 'eviction: none'", List.of("bless"));
        reason.put("to stop a node, send SIGTERM to its process", List.of("shutdown"));
        reason.put("databases are separate caches, which cannot be swapped atomically", List.of("swapdb"));
        return reason;
    }

    private static List<String> names(String words) {
        return List.of(words.split(" "));
    }
}
