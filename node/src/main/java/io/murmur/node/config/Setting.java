package io.murmur.node.config;

import io.murmur.transport.Addresses;
import io.netty.util.NetUtil;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * All node settings, with their defaults and descriptions. Parsing, validation and documentation are based on this
 * list. A setting can be given in the file ({@code storage.row-cache-bytes}), in the environment
 * ({@code MURMUR_STORAGE_ROW_CACHE_BYTES}) or on the command line ({@code --set storage.row-cache-bytes=64MiB}).
 */
public enum Setting {
    CLUSTER("cluster", "murmur", "cluster name; nodes with a different cluster name are rejected"),
    NAME("name", "node", "this node's name, unique in the cluster"),
    DATA("data", "data", "directory for this node's data and identity; only one process can use it at a time"),
    HOST("host", "127.0.0.1", "the address to listen on"),
    ADVERTISED_HOST(
            "advertised-host",
            "",
            "host that other nodes and clients use to reach this node; defaults to 'host', and is required in a cluster if that is 0.0.0.0 or ::"),
    PORT("port", "7101", "the cluster port, for other nodes and Java clients"),
    HTTP_HOST("http.host", "127.0.0.1", "the address to listen on for HTTP"),
    HTTP_PORT("http.port", "8101", "the port for the HTTP API, dashboard and metrics; 0 picks a free port"),
    HTTP_ALLOWED_HOSTS(
            "http.allowed-hosts",
            "",
            "comma-separated host names under which HTTP clients without credentials are served, in addition to the"
                    + " node's own names and IP addresses"),
    HTTP_TOKEN(
            "http.token",
            "",
            "bearer token for HTTP requests that change state; by default generated and stored in the"
                    + " data directory as http-token"),
    HTTP_TOKEN_FILE("http.token-file", "", "file that contains the HTTP token; an alternative to 'http.token'"),
    RESP_ENABLED("resp.enabled", "true", "whether to accept Redis clients"),
    RESP_PORT("resp.port", "6379", "the port for standalone Redis clients, on 'host'; 0 picks a free port"),
    RESP_CLUSTER_MODE_PORT(
            "resp.cluster-mode-port",
            "",
            "the port for Redis cluster clients, on 'host', or 'off'; 0 picks a free port; by default 'resp.port'"
                    + " + 10000 if that is below 32768 and not in use, or else a free port"),
    RESP_SENTINEL_PORT(
            "resp.sentinel-port",
            "",
            "the port for Redis Sentinel clients, on 'host', or 'off'; 0 picks a free port; by default 'resp.port'"
                    + " + 20000 if that is below 32768 and not in use, or else a free port"),
    RESP_CACHE("resp.cache", "default", "the cache that Redis clients use unless they select another"),
    RESP_SERIAL_LEVEL(
            "resp.serial-level",
            "SERIAL",
            "default level of atomic Redis commands: SERIAL (across all regions) or LOCAL_SERIAL (within this"
                    + " node's region, which then also applies to reads and writes unless their cache sets a level)"),
    RESP_ORDER(
            "resp.order",
            "full",
            "default order of pipelined commands on resp.port: full (as sent) or slot (as sent within each hash slot,"
                    + " which is faster)"),
    RESP_MAX_CONNECTIONS(
            "resp.max-connections",
            "10000",
            "maximum number of Redis client connections; reduced if 'ulimit -n' is too low"),
    RESP_CACHE_BY_PREFIX(
            "resp.cache-by-prefix",
            "false",
            "whether the prefix of a Redis key selects its cache: session:42 is stored in the cache"
                    + " 'session', if that cache exists"),
    RESP_HOLD_SOCKETS(
            "resp.hold-sockets",
            "true",
            "whether a small helper process holds Redis client sockets, so that connections are closed"
                    + " cleanly if the node is killed or stalls"),
    EXTERNAL_HOST(
            "external.host",
            "",
            "host at which clients outside the nodes' network reach this node; if empty, all clients are given"
                    + " 'advertised-host'"),
    EXTERNAL_PORT("external.port", "0", "the port on 'external.host' that leads to 'port'; 0 means the same number"),
    EXTERNAL_RESP_PORT(
            "external.resp-port",
            "0",
            "the port on 'external.host' that leads to 'resp.port'; 0 means the same number"),
    EXTERNAL_RESP_CLUSTER_MODE_PORT(
            "external.resp-cluster-mode-port",
            "0",
            "the port on 'external.host' that leads to 'resp.cluster-mode-port'; 0 means the same number"),
    EXTERNAL_RESP_SENTINEL_PORT(
            "external.resp-sentinel-port",
            "0",
            "the port on 'external.host' that leads to 'resp.sentinel-port'; 0 means the same number"),
    EXTERNAL_HTTP_PORT(
            "external.http-port",
            "0",
            "the port on 'external.host' that leads to 'http.port'; 0 means that there is none"),
    INTERNAL_NETWORKS(
            "internal-networks",
            "",
            "comma-separated networks, such as 10.244.0.0/16, whose clients are given 'advertised-host'"
                    + " instead of 'external.host'"),
    REGION(
            "region",
            NodeConfiguration.DEFAULT_REGION,
            "this node's region; LOCAL consistency levels count only replicas in this region"),
    ZONE(
            "zone",
            NodeConfiguration.DEFAULT_ZONE,
            "this node's availability zone; the replicas of a partition are spread across zones"),
    WEIGHT("weight", "1", "this node's share of the load relative to others, 1 to 1000"),
    SEEDS(
            "seeds",
            "",
            "comma-separated host:port list of nodes to contact at startup, the same on every node;"
                    + " a name may stand for several nodes; without seeds, the node is standalone, and no other can join it"),
    INITIAL_NODES(
            "initial-nodes",
            "0",
            "number of nodes required to form a new cluster; 0 means the number of seeds; if 'seeds' has one name for all"
                    + " nodes, set it to their number"),
    FOUNDING_DELAY(
            "founding-delay",
            "2s",
            "how long after its start a node with an empty data directory waits for members of an existing cluster to"
                    + " connect, before it may create a new cluster"),
    JOIN(
            "join",
            "true",
            "whether to join an existing cluster automatically; if false, the node waits for 'ring replace'"),
    REPLACE("replace", "", "the name or id of a dead member that this node replaces"),
    IGNORE_UNKNOWN_SETTINGS(
            "ignore-unknown-settings",
            "",
            "comma-separated names of settings to skip if this release does not have them, so that two releases"
                    + " can share one configuration during an upgrade"),
    REJOIN(
            "rejoin",
            "never",
            "whether a node that has left or was removed joins as a new node at its next start: never,"
                    + " archive (moves its old data to rejoin-archive in the data directory) or delete"),
    INSTANCE_ID(
            "instance-id",
            "",
            "identifies the pod or VM that runs this node; if set, 'rejoin' applies only after the value has"
                    + " changed, and not to an automatic restart"),
    PARTITIONS("partitions", "1024", "number of partitions in the ring, a power of two up to 16384"),
    REPLICAS("replicas", "3", "number of replicas of each partition in each region of a new cluster, 1 to 16"),
    MEMORY(
            "memory",
            "",
            "memory of the node process, at least 512MiB, from which the heap, the row cache and all"
                    + " buffers are sized; empty means the container's limit, or a quarter of the machine's memory"
                    + " if there is none"),
    SHARDS(
            "shards",
            "0",
            "number of event loops, each of which owns part of the data; 0 means the number of cores"
                    + " minus one, but at most one for each 256MiB of heap"),
    MIN_SHARD_THREADS(
            "min-shard-threads",
            "1",
            "threads that run the shards at low load; a busy node uses up to one for each shard and core"),
    CACHES(
            "caches",
            "default",
            "initial caches of a new cluster (change them later with './murmur cache'), as a"
                    + " comma-separated list of name[:key=value...], for example sessions:ttl=30m:max-bytes=2GiB;"
                    + " the keys are replicas, read and write (consistency levels), durability (fsync or interval),"
                    + " ttl, max-bytes and max-entries (limits per node), eviction (such as lfu, volatile-lru or none),"
                    + " compression (zstd or none), read-leases (on or off), idle-seconds (like Redis' timeout) and"
                    + " events (like Redis' notify-keyspace-events); the cache 'default' always exists"),
    MAX_BYTES(
            "max-bytes",
            "0",
            "maximum total size of all caches on this node, for example 8GiB; above it, the largest"
                    + " caches apply their eviction policies; 0 means no limit"),
    SECURITY(
            "security",
            "off",
            "on, optional or off; on requires TLS on all ports, certificates from nodes and credentials from clients;"
                    + " optional also accepts plaintext and anonymous clients, to switch without downtime; must be"
                    + " set if the node has TLS settings, users, or an address other than loopback"),
    TLS_CERTIFICATE("tls.certificate", "", "PEM file with this node's certificate and any intermediate certificates"),
    TLS_KEY("tls.key", "", "PEM file with the certificate's unencrypted private key"),
    TLS_TRUST("tls.trust", "", "PEM file with the trusted CA certificates"),
    TLS_PEER_TRUST(
            "tls.peer-trust",
            "",
            "PEM file with the CA certificates used to authenticate other nodes; defaults to 'tls.trust'"),
    TLS_REQUIRE_CLIENT_CERTIFICATE(
            "tls.require-client-certificate",
            "false",
            "whether clients of the cluster and Redis ports must present a certificate from a CA in 'tls.trust',"
                    + " in addition to their credentials"),
    USERS(
            "users",
            "",
            "YAML file with users of this node, which override the cluster's; './murmur user entry' prints an entry"),
    INITIAL_USERS("initial-users", "", "users file that is copied into the cluster if that has never had users"),
    AUDIT_LOG(
            "audit.log",
            "",
            "where to record logins, denials and administration: on (in 'audit' in the data directory), another"
                    + " directory, stdout, or off; by default on unless security is off"),
    AUDIT_MAX_BYTES("audit.max-bytes", "200MiB", "maximum size of the audit log's files; the oldest are deleted"),
    MAX_KEY_BYTES("limits.max-key-bytes", "64KiB", "maximum key size; larger keys are rejected; at most 64KiB"),
    MAX_VALUE_BYTES(
            "limits.max-value-bytes",
            "8MiB",
            "maximum size of a value that a client sends; at most 512MiB; only Redis strings may exceed 8MiB"),
    READ_TIMEOUT("timeouts.read", "20s", "maximum duration of a read; clients may set a shorter timeout"),
    WRITE_TIMEOUT("timeouts.write", "20s", "maximum duration of a write; clients may set a shorter timeout"),
    DRAIN_TIMEOUT("timeouts.drain", "10s", "how long a stopping node waits for requests in flight"),
    MAX_CLOCK_DRIFT(
            "max-clock-drift",
            "500ms",
            "maximum clock difference between nodes; a node that exceeds it rejects writes"),
    MAX_PENDING(
            "max-pending",
            "16384",
            "maximum concurrent requests that a shard coordinates; further Redis commands wait, and other requests fail as overloaded"),
    HEDGE_SHARE(
            "hedge-share",
            "0.05",
            "limit on hedged reads (extra requests when a replica is slow), as a fraction of all reads, 0 to 1"),
    SLOW_REQUEST_THRESHOLD(
            "slow-request-threshold",
            "50ms",
            "duration from which a request enters the slow log (/requests/slow and SLOWLOG); 0ms logs all requests"),
    STREAMING_RATE(
            "streaming-rate",
            "24MiB",
            "maximum bytes per second that this node streams from other nodes to catch up, across all shards"),
    REPAIR_INTERVAL("repair-interval", "5m", "maximum time between anti-entropy repairs of each partition"),
    HINTS(
            "hints",
            "true",
            "whether to store writes for unreachable replicas (hinted handoff); if false, replicas catch"
                    + " up only through repair"),
    HINT_WINDOW(
            "hint-window",
            "30m",
            "how long hints are stored for an unreachable replica; also the minimum lifetime of tombstones, which limits the lag of change feeds"),
    MEMTABLE_BYTES(
            "storage.memtable-bytes",
            "",
            "size at which a shard's memtable is flushed to an SSTable; empty derives it from 'memory',"
                    + " and a larger size reduces the row cache"),
    ROW_CACHE_BYTES(
            "storage.row-cache-bytes",
            "",
            "reduces the memory for recently used values (the row cache), across all shards; empty means"
                    + " the size derived from 'memory'"),
    LOG_SEGMENT_BYTES("storage.log-segment-bytes", "8MiB", "size at which the commit log starts a new segment"),
    SYNC_INTERVAL(
            "storage.sync-interval", "100ms", "how often the commit log is synced for caches with durability=interval"),
    FREE_DISK_FLOOR(
            "storage.free-disk-floor",
            "0.05",
            "minimum fraction of the disk that must be free, 0 to 0.9; below it, writes that add data are rejected");

    private static final Pattern SIZE = Pattern.compile("(\\d{1,15})\\s*(B|KiB|MiB|GiB)?", Pattern.CASE_INSENSITIVE);

    /** Allows 13 digits, because the Java client sends TTLs in milliseconds and the maximum TTL needs them. */
    private static final Pattern DURATION = Pattern.compile("(\\d{1,13})\\s*(ms|s|m|h|d)", Pattern.CASE_INSENSITIVE);

    private static final Pattern TOKEN = Pattern.compile("[A-Za-z0-9._~+/-]{8,510}={0,2}");

    private final String key;
    private final String defaultValue;
    private final String description;

    Setting(String key, String defaultValue, String description) {
        this.key = key;
        this.defaultValue = defaultValue;
        this.description = description;
    }

    public String key() {
        return key;
    }

    public String defaultValue() {
        return defaultValue;
    }

    /** Returns a one-line description for users. */
    public String description() {
        return description;
    }

    /**
     * Returns whether this setting is fixed when the cluster is founded. A node with another value refuses to start.
     */
    public boolean isFixed() {
        return switch (this) {
            case PARTITIONS, HINT_WINDOW, MAX_CLOCK_DRIFT, RESP_CACHE, RESP_CACHE_BY_PREFIX -> true;
            default -> false;
        };
    }

    /** Returns whether the value must be masked in output. */
    public boolean isSecret() {
        return this == HTTP_TOKEN;
    }

    /** Returns the name of this setting's environment variable. */
    public String environmentVariable() {
        return "MURMUR_" + key.toUpperCase(Locale.ROOT).replace('.', '_').replace('-', '_');
    }

    /** Returns the setting with this key, or null if there is none. */
    public static @Nullable Setting ofKey(String key) {
        for (Setting setting : values()) {
            if (setting.key.equals(key)) {
                return setting;
            }
        }
        return null;
    }

    /** Returns the most similar known key, for "did you mean" suggestions. */
    public static String nearest(String key) {
        return Collections.min(List.of(values()), Comparator.comparingInt(setting -> distance(key, setting.key))).key;
    }

    /** Returns the Levenshtein edit distance between two strings. */
    private static int distance(String a, String b) {
        int[] row = new int[b.length() + 1];
        for (int j = 0; j <= b.length(); j++) {
            row[j] = j;
        }
        for (int i = 1; i <= a.length(); i++) {
            int diagonal = row[0];
            row[0] = i;
            for (int j = 1; j <= b.length(); j++) {
                int above = row[j];
                int substituted = diagonal + (a.charAt(i - 1) == b.charAt(j - 1) ? 0 : 1);
                row[j] = Math.min(substituted, Math.min(above, row[j - 1]) + 1);
                diagonal = above;
            }
        }
        return row[b.length()];
    }

    /**
     * Parses a size such as {@code 1024}, {@code 64KiB} or {@code 32MiB}. Returns {@code Long.MAX_VALUE} on overflow.
     */
    static long bytes(String text) {
        Matcher matcher = SIZE.matcher(text.strip());
        if (!matcher.matches()) {
            throw new IllegalArgumentException("a size is a number with the unit B, KiB, MiB or GiB, such as 64MiB");
        }
        String unit = matcher.group(2) == null ? "b" : matcher.group(2).toLowerCase(Locale.ROOT);
        int shift = switch (unit) {
            case "kib" -> 10;
            case "mib" -> 20;
            case "gib" -> 30;
            default -> 0;
        };
        long number = Long.parseLong(matcher.group(1));
        return number > Long.MAX_VALUE >> shift ? Long.MAX_VALUE : number << shift;
    }

    /** Parses a duration such as {@code 500ms}, {@code 1s} or {@code 30m}. */
    public static Duration duration(String text) {
        Matcher matcher = DURATION.matcher(text.strip());
        if (!matcher.matches()) {
            throw new IllegalArgumentException("a duration is a number with the unit ms, s, m, h or d, such as 500ms");
        }
        long number = Long.parseLong(matcher.group(1));
        return switch (matcher.group(2).toLowerCase(Locale.ROOT)) {
            case "ms" -> Duration.ofMillis(number);
            case "s" -> Duration.ofSeconds(number);
            case "m" -> Duration.ofMinutes(number);
            case "h" -> Duration.ofHours(number);
            default -> Duration.ofDays(number);
        };
    }

    /** Formats a duration for {@link #duration}. Rings store the result, so the format must not change. */
    public static String format(Duration duration) {
        if (duration.toMillisPart() != 0) {
            return duration.toMillis() + "ms";
        }
        if (duration.toSecondsPart() != 0) {
            return duration.toSeconds() + "s";
        }
        return duration.toMinutesPart() != 0 ? duration.toMinutes() + "m" : duration.toHours() + "h";
    }

    static long number(String text, long min, long max) {
        String digits = text.strip();
        if (!digits.matches("-?\\d{1,15}")) {
            throw new IllegalArgumentException("it must be a whole number from " + min + " to " + max);
        }
        long value = Long.parseLong(digits);
        if (value < min || value > max) {
            throw new IllegalArgumentException("it must be from " + min + " to " + max);
        }
        return value;
    }

    static double fraction(String text, double max) {
        try {
            double value = Double.parseDouble(text.strip());
            if (value >= 0 && value <= max) {
                return value;
            }
        } catch (NumberFormatException e) {
            // Report the same error as for a number out of range.
        }
        throw new IllegalArgumentException("it must be a number from 0 to " + max);
    }

    static boolean parseBoolean(String text) {
        return switch (text.strip().toLowerCase(Locale.ROOT)) {
            case "true", "yes", "on" -> true;
            case "false", "no", "off" -> false;
            default -> throw new IllegalArgumentException("it must be true or false");
        };
    }

    /** Validates a bearer token: it must have the syntax of RFC 6750 and at least 8 characters. */
    public static String token(String text) {
        if (!TOKEN.matcher(text).matches()) {
            throw new IllegalArgumentException("a token must be 8 to 512 characters from a-z A-Z 0-9 - . _ ~ + / =");
        }
        return text;
    }

    /**
     * Validates a {@code host:port} address. The host may be a name, an IPv4 address, or an IPv6 address in brackets.
     */
    static String address(String text) {
        String address = text.strip();
        int colon = address.lastIndexOf(':');
        if (colon < 1) {
            throw new IllegalArgumentException(
                    "an address must be host:port, such as 10.0.0.2:7101, but was '" + text + "'");
        }
        number(address.substring(colon + 1), 1, 65535);
        reachableHost(address.substring(0, colon));
        return address;
    }

    /** Validates a host name or an IP address. */
    static String host(String text) {
        String host = text.strip();
        if (!host.matches("[A-Za-z0-9._-]{1,255}") && !NetUtil.isValidIpV6Address(host)) {
            throw new IllegalArgumentException("a host must be a name or an IP address, without a scheme or a port");
        }
        return host;
    }

    /** Validates a host that others connect to. */
    static String reachableHost(String text) {
        if (Addresses.isWildcard(text.strip())) {
            throw new IllegalArgumentException(
                    "no other machine can connect to a wildcard address; use the node's name or IP address");
        }
        return host(text);
    }

    static List<String> list(String text) {
        return Arrays.stream(text.split(","))
                .map(String::strip)
                .filter(item -> !item.isEmpty())
                .toList();
    }
}
