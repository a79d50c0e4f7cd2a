package io.murmur.migration.check;

import static io.murmur.migration.redis.RedisConnection.pairs;

import io.murmur.migration.cluster.MurmurTarget;
import io.murmur.migration.redis.ErrorReplyException;
import io.murmur.migration.redis.RedisConnection;
import io.murmur.migration.redis.RedisSource;
import io.murmur.model.Database;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import redis.clients.jedis.HostAndPort;

/**
 * Copies the source's keyspace notifications, memory limit and eviction policy to the cache, and warns about the
 * settings, users and scripts that cannot be copied. Not thread-safe.
 */
public final class SourceSettings {
    private static final String EVENTS = "notify-keyspace-events";
    private static final String MAX_MEMORY = "maxmemory";
    private static final String POLICY = "maxmemory-policy";
    private static final String NO_EVICTION = "noeviction";

    /** The fraction of its limit below which a cache never rejects a write. */
    private static final double SAFE_FRACTION = 0.9;

    /** The other settings that affect applications, with Redis' defaults. */
    private static final Map<String, String> NOT_COPIED = Map.of(
            "appendfsync",
            "everysec",
            "busy-reply-threshold",
            "5000",
            "maxclients",
            "10000",
            "min-replicas-to-write",
            "0",
            "proto-max-bulk-len",
            "536870912",
            "timeout",
            "0",
            "tls-port",
            "0");

    private final MurmurTarget target;
    private final CheckReport report;

    /** Murmur's parameters before any are copied. */
    private final Map<String, String> current;

    /** The distinct warnings of all masters. */
    private final Set<String> warnings = new TreeSet<>();

    private String events = "";
    private String policy = NO_EVICTION;
    private long maxBytesPerNode;

    /** Reads the settings of both sides. Changes nothing. */
    public SourceSettings(RedisSource source, MurmurTarget target, TargetCluster cluster, Consumer<String> out)
            throws IOException {
        this(source, target, cluster, new CheckReport(out));
    }

    SourceSettings(RedisSource source, MurmurTarget target, TargetCluster cluster, CheckReport report)
            throws IOException {
        this.target = target;
        this.report = report;
        try (RedisConnection murmur = target.connect()) {
            this.current = pairs(murmur.call("CONFIG", "GET", "*"));
            List<HostAndPort> masters = source.masters();
            int replicas =
                    target.client().describeCache(target.cache(0)).orElseThrow().replicas();
            double mastersPerNode = masters.size() * cluster.maxFractionOfKeys(replicas);
            for (HostAndPort master : masters) {
                try (RedisConnection redis = source.connect(master)) {
                    readMemory(redis.info("memory"), mastersPerNode);
                    readParameters(redis);
                    compareUsers(redis, murmur);
                }
            }
        }
    }

    /** Prints what will be copied, and what will not. */
    public void print() {
        if (!events.isEmpty()) {
            report.ok("the cut-over enables " + EVENTS + " " + events);
        }
        if (!policy.equals(NO_EVICTION) && (events.contains("e") || events.contains("A"))) {
            warnings.add("Murmur does not publish the event 'evicted'");
        }
        if (copiesLimit()) {
            report.ok("the cut-over sets " + limit() + " for each node and database, if the data fits");
        } else if (hasOwnLimit()) {
            warnings.add("the cache keeps its own size limit and policy; those of Redis correspond to " + limit());
        }
        warnings.forEach(report::warning);
    }

    /** Reads the fields of {@code INFO memory}, which managed services permit although they hide {@code CONFIG}. */
    private void readMemory(Map<String, String> info, double mastersPerNode) {
        long maxBytes = Long.parseLong(info.getOrDefault(MAX_MEMORY, "0"));
        maxBytesPerNode = Math.max(maxBytesPerNode, Math.round(maxBytes * mastersPerNode));
        policy = info.getOrDefault("maxmemory_policy", policy);
        if (!info.getOrDefault("number_of_cached_scripts", "0").equals("0")) {
            warnings.add("Redis has loaded scripts, which cannot be copied; after the switch, restart the applications"
                    + " that do not load a script again after NOSCRIPT, such as BullMQ on node-redis");
        }
    }

    private void readParameters(RedisConnection redis) throws IOException {
        try {
            Map<String, String> parameters = pairs(redis.call("CONFIG", "GET", "*"));
            String letters = parameters.getOrDefault(EVENTS, "");
            if (!events.contains(letters)) {
                events += letters;
            }
            NOT_COPIED.forEach((name, standard) -> {
                String value = parameters.getOrDefault(name, standard);
                if (!value.equals(standard) && !value.equals(current.get(name))) {
                    warnings.add("the setting '" + name + " " + value + "' is not copied");
                }
            });
        } catch (ErrorReplyException e) {
            warnings.add("CONFIG GET is not permitted, so " + EVENTS + " is not copied; set it in Murmur if needed");
        }
    }

    private void compareUsers(RedisConnection redis, RedisConnection murmur) throws IOException {
        try {
            Set<String> missing = users(redis);
            missing.removeAll(users(murmur));
            if (!missing.isEmpty()) {
                warnings.add(
                        "Murmur lacks the users " + missing + "; add those of applications with 'murmur user add'");
            }
        } catch (ErrorReplyException e) {
            warnings.add("ACL LIST is not permitted, so the users were not compared; they are not copied");
        }
    }

    /** Returns the enabled users, except a default user without a password. */
    private static Set<String> users(RedisConnection server) throws IOException {
        Set<String> names = new TreeSet<>();
        for (Object line : RedisConnection.list(server.call("ACL", "LIST"))) {
            List<String> words = List.of(RedisConnection.text(line).split(" ", -1));
            if (words.contains("on") && !(words.get(1).equals("default") && words.contains("nopass"))) {
                names.add(words.get(1));
            }
        }
        return names;
    }

    private boolean hasOwnLimit() {
        return !"0".equals(current.get(MAX_MEMORY)) || !NO_EVICTION.equals(current.get(POLICY));
    }

    private boolean copiesLimit() {
        return !hasOwnLimit() && (maxBytesPerNode > 0 || !policy.equals(NO_EVICTION));
    }

    private String limit() {
        return MAX_MEMORY + " " + maxBytesPerNode + " " + POLICY + " " + policy;
    }

    /** Adds the source's notifications to those of the cache. Call it before clients switch. */
    public void copyEvents() throws IOException {
        if (!events.isEmpty()) {
            try (RedisConnection murmur = target.connect()) {
                murmur.call("CONFIG", "SET", EVENTS, current.get(EVENTS) + events);
            } catch (ErrorReplyException e) {
                warnNotSet(EVENTS + " " + events, e);
            }
        }
    }

    /** Sets the limit and the policy. Call it after the last verification, because evicted keys would differ. */
    public void copyLimit() {
        if (!copiesLimit()) {
            return;
        }
        double usableBytes = maxBytesPerNode * (policy.startsWith("allkeys") ? 1 : SAFE_FRACTION);
        try (RedisConnection murmur = target.connect()) {
            for (Map<String, String> info : target.info("memory")) {
                for (int database = 0; database < Database.COUNT; database++) {
                    String usage = info.getOrDefault("murmur_cache_memory_" + target.cache(database), "");
                    if (maxBytesPerNode > 0 && RedisConnection.attribute(usage, "bytes") > usableBytes) {
                        throw new IOException("database " + database + " needs a higher limit in Murmur");
                    }
                }
            }
            murmur.call("CONFIG", "SET", MAX_MEMORY, maxBytesPerNode, POLICY, policy);
        } catch (IOException e) {
            warnNotSet(limit(), e);
        }
    }

    private void warnNotSet(String parameters, IOException cause) {
        report.warning("cannot set " + parameters + ": " + cause.getMessage() + "; run CONFIG SET in Murmur yourself");
    }
}
