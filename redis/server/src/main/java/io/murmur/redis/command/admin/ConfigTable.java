package io.murmur.redis.command.admin;

import io.murmur.model.CacheSettings;
import io.murmur.model.Database;
import io.murmur.model.Durability;
import io.murmur.model.KeyEvent;
import io.murmur.redis.backend.NodeInfo;
import io.murmur.redis.pubsub.Clients;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.session.ClientSession;
import io.netty.util.NetUtil;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/** Maps Murmur's configuration to the Redis parameters that tools read with CONFIG GET. */
final class ConfigTable {

    /** Redis' encoding parameters for small collections, with their defaults. Tools set them; Murmur ignores them. */
    private static final Map<String, String> ENCODING_DEFAULTS = Map.ofEntries(
            Map.entry("hash-max-listpack-entries", "128"),
            Map.entry("hash-max-listpack-value", "64"),
            Map.entry("hash-max-ziplist-entries", "128"),
            Map.entry("hash-max-ziplist-value", "64"),
            Map.entry("hll-sparse-max-bytes", "3000"),
            Map.entry("list-compress-depth", "0"),
            Map.entry("list-max-listpack-size", "-2"),
            Map.entry("list-max-ziplist-size", "-2"),
            Map.entry("set-max-intset-entries", "512"),
            Map.entry("stream-node-max-bytes", "4096"),
            Map.entry("stream-node-max-entries", "100"),
            Map.entry("zset-max-listpack-entries", "128"),
            Map.entry("zset-max-listpack-value", "64"),
            Map.entry("zset-max-ziplist-entries", "128"),
            Map.entry("zset-max-ziplist-value", "64"));

    static final String EVENTS = "notify-keyspace-events";

    private ConfigTable() {}

    /** Returns whether CONFIG SET accepts and ignores any value for this parameter. */
    static boolean isIgnored(String name) {
        return ENCODING_DEFAULTS.containsKey(name);
    }

    /** Formats the error for a CONFIG SET that failed because of the named parameter. */
    static String failure(String name, String reason) {
        return "ERR CONFIG SET failed (possibly related to argument '" + name + "') - " + reason;
    }

    /** Parses the value of a parameter, or throws a {@link CommandException} if it is not in the inclusive range. */
    static long integer(String name, byte[] value, long min, long max) {
        long number = CommandRequest.integer(value, failure(name, "argument couldn't be parsed into an integer"));
        if (number < min || number > max) {
            throw new CommandException(failure(name, "argument must be between " + min + " and " + max + " inclusive"));
        }
        return number;
    }

    static SortedMap<String, String> of(NodeInfo nodeInfo, Clients clients, ClientSession session) {
        CacheSettings cache = session.cache();
        SortedMap<String, String> table = new TreeMap<>(ENCODING_DEFAULTS);
        table.put("appendfsync", cache.durability() == Durability.FSYNC ? "always" : "everysec");
        table.put("appendonly", "yes");
        table.put("bind", nodeInfo.profile().host());
        table.put("cluster-enabled", session.connection().mode().isCluster() ? "yes" : "no");
        table.put("cluster-require-full-coverage", "no");
        table.put("daemonize", "no");
        table.put("databases", Integer.toString(Database.COUNT));
        table.put("dir", nodeInfo.profile().data().toAbsolutePath().normalize().toString());
        table.put("io-threads", Integer.toString(nodeInfo.profile().shards()));
        table.put("latency-tracking", "yes");
        table.put("latency-tracking-info-percentiles", "50 99 99.9");
        table.put("maxclients", Integer.toString(clients.maxCount()));
        MaxMemoryConfig memory = new MaxMemoryConfig(nodeInfo.caches(), cache);
        table.put(MaxMemoryConfig.MAX_MEMORY, Long.toString(memory.maxMemory()));
        table.put(MaxMemoryConfig.POLICY, memory.policy());
        table.put("min-replicas-to-write", "0");
        table.put(EVENTS, KeyEvent.letters(cache.events()));
        table.put("port", Integer.toString(session.connection().localPort()));
        table.put(
                "proto-max-bulk-len",
                Integer.toString(nodeInfo.profile().limits().maxValueBytes()));
        table.put("replica-read-only", "no");
        table.put("requirepass", "");
        table.put("save", "");
        table.put("tcp-backlog", Integer.toString(NetUtil.SOMAXCONN));
        table.put("tcp-keepalive", Integer.toString(Clients.DEAD_PEER_TIMEOUT_SECONDS));
        table.put("timeout", Integer.toString(cache.idleSeconds()));
        return table;
    }
}
