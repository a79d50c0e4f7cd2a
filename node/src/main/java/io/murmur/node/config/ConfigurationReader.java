package io.murmur.node.config;

import io.murmur.model.CacheSettings;
import io.murmur.model.Consistency;
import io.murmur.model.Limits;
import io.murmur.model.Slots;
import io.murmur.model.Units;
import io.murmur.model.ring.CacheSteps;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.node.memory.MemoryPlan;
import io.murmur.peer.ExternalAddress;
import io.murmur.redis.RespSettings;
import io.murmur.redis.RespSettings.ExtraPort;
import io.murmur.redis.session.CommandOrder;
import io.murmur.redis.session.ServerMode;
import io.murmur.security.SecuritySettings;
import io.murmur.transport.Addresses;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads and validates the node configuration. In order of precedence, the sources are command-line flags, environment
 * variables, the YAML file and the defaults.
 */
public final class ConfigurationReader {

    /** Redis Cluster also uses its port plus this number, so firewalls and network policies often allow it. */
    public static final int CLUSTER_MODE_PORT_OFFSET = 10_000;

    /** The distance between the default ports of Redis and Redis Sentinel. */
    public static final int SENTINEL_PORT_OFFSET = 20_000;

    /** Linux assigns ports from here to outgoing connections, so a fixed port could be in use at startup. */
    private static final int FIRST_EPHEMERAL_PORT = 32_768;

    /** Environment variables of the launcher and the CLI. They are allowed although they are not node settings. */
    private static final Set<String> CLI_VARIABLES =
            Set.of("MURMUR_JAVA_OPTIONS", "MURMUR_USER", "MURMUR_PASSWORD", "MURMUR_TOKEN");

    private static final Duration MIN_HINT_WINDOW = Duration.ofSeconds(10);
    private static final Duration MAX_DURATION = Duration.ofDays(365);

    private final Map<Setting, SettingValue> values = new EnumMap<>(Setting.class);

    /** The error message for each unknown setting, by {@linkplain #normalized normalized} key. */
    private final Map<String, String> unknown = new LinkedHashMap<>();

    private ConfigurationReader() {}

    /**
     * Reads and validates the configuration.
     *
     * @param file a YAML file, or null for none
     * @param environment the environment variables, as from {@link System#getenv()}; only {@code MURMUR_*} are used
     * @param flags the command-line values, by setting key
     * @throws ConfigurationException if the file is unreadable, or a setting is unknown or invalid
     */
    public static NodeConfiguration read(
            @Nullable Path file, Map<String, String> environment, Map<String, String> flags) {
        ConfigurationReader reader = load(file, environment, flags);
        NodeConfiguration configuration = reader.validate();
        SecurityChoice.require(reader.values);
        return configuration;
    }

    /** Like {@link #read}, but returns only the setting {@code memory} in bytes, or nothing if it is not set. */
    public static OptionalLong readMemory(
            @Nullable Path file, Map<String, String> environment, Map<String, String> flags) {
        return load(file, environment, flags).memoryBytes();
    }

    private static ConfigurationReader load(
            @Nullable Path file, Map<String, String> environment, Map<String, String> flags) {
        ConfigurationReader reader = new ConfigurationReader();
        if (file != null) {
            ConfigurationFile.read(file).forEach(entry -> reader.set(entry.key(), entry.value(), entry.source()));
        }
        reader.readEnvironment(ServiceLinks.removeFrom(environment));
        flags.forEach((key, value) -> reader.set(key, value, "the command line"));
        reader.rejectUnknown();
        return reader;
    }

    private void rejectUnknown() {
        Setting.list(raw(Setting.IGNORE_UNKNOWN_SETTINGS)).forEach(key -> unknown.remove(normalized(key)));
        if (!unknown.isEmpty()) {
            throw new ConfigurationException(unknown.values().iterator().next());
        }
    }

    /** Replaces dots with hyphens, because the name of an environment variable does not distinguish them. */
    private static String normalized(String key) {
        return key.replace('.', '-');
    }

    private void readEnvironment(Map<String, String> environment) {
        Set<String> known = new HashSet<>();
        for (Setting setting : Setting.values()) {
            String name = setting.environmentVariable();
            known.add(name);
            String value = environment.get(name);
            if (value != null) {
                values.put(setting, new SettingValue(setting, value, name));
            }
        }
        for (String name : environment.keySet()) {
            if (name.startsWith("MURMUR_") && !known.contains(name) && !CLI_VARIABLES.contains(name)) {
                String key = name.substring("MURMUR_".length())
                        .toLowerCase(Locale.ROOT)
                        .replace('_', '-');
                String suggestion = Setting.nearest(key);
                unknown.put(
                        key,
                        "the environment contains " + name
                                + ", which is not a known setting; did you mean "
                                + Objects.requireNonNull(Setting.ofKey(suggestion))
                                        .environmentVariable()
                                + "? './murmur config' lists all settings");
            }
        }
    }

    private void set(String key, String value, String source) {
        Setting setting = Setting.ofKey(key);
        if (setting == null) {
            unknown.put(
                    normalized(key),
                    "'" + key + "' (from " + source + ") is not a known setting; did you mean '" + Setting.nearest(key)
                            + "'? './murmur config' lists all settings");
        } else {
            values.put(setting, new SettingValue(setting, value, source));
        }
    }

    private String raw(Setting setting) {
        return settingValue(setting).value();
    }

    private SettingValue settingValue(Setting setting) {
        SettingValue settingValue = values.get(setting);
        return settingValue == null ? new SettingValue(setting, setting.defaultValue(), "the default") : settingValue;
    }

    private <T> T get(Setting setting, Function<String, T> parse) {
        try {
            return parse.apply(raw(setting));
        } catch (IllegalArgumentException e) {
            throw new ConfigurationException(describe(setting) + ": " + e.getMessage());
        }
    }

    private String describe(Setting setting) {
        return settingValue(setting).describe();
    }

    private int number(Setting setting, long min, long max) {
        return get(setting, text -> (int) Setting.number(text, min, max));
    }

    private String identifier(Setting setting) {
        return get(setting, text -> {
            if (!CacheSettings.isValidName(text)) {
                throw new IllegalArgumentException("it must be 1 to 64 characters from a-z A-Z 0-9 . _ -");
            }
            return text;
        });
    }

    private NodeConfiguration validate() {
        String host = get(Setting.HOST, Setting::host);
        String advertised = get(Setting.ADVERTISED_HOST, text -> text.isBlank() ? host : Setting.reachableHost(text));
        List<String> seeds = get(
                Setting.SEEDS,
                text -> Setting.list(text).stream()
                        .map(Setting::address)
                        .distinct()
                        .toList());
        int initialNodes = number(Setting.INITIAL_NODES, 0, 1000);
        if (Addresses.isWildcard(advertised) && (!seeds.isEmpty() || initialNodes > 1)) {
            throw new ConfigurationException(describe(Setting.HOST)
                    + ", which other nodes cannot connect to; set 'advertised-host' to this node's name or IP address");
        }
        rejectSharedPorts(host);
        int replicas = number(Setting.REPLICAS, 1, Ring.MAX_CONFIGURED_REPLICAS);
        MemoryPlan memory = memoryPlan();
        Map<String, CacheSettings> caches = get(Setting.CACHES, text -> caches(text, replicas));
        RespSettings resp = resp(caches, memory);
        return new NodeConfiguration(
                identifier(Setting.CLUSTER),
                identifier(Setting.NAME),
                get(Setting.DATA, text -> Path.of(notEmpty(text))),
                host,
                advertised,
                number(Setting.PORT, 1, 65535),
                get(Setting.HTTP_HOST, Setting::host),
                number(Setting.HTTP_PORT, 0, 65535),
                get(
                        Setting.HTTP_ALLOWED_HOSTS,
                        text -> Setting.list(text).stream().map(Setting::host).toList()),
                httpToken(),
                raw(Setting.HTTP_TOKEN_FILE).isBlank()
                        ? null
                        : Path.of(raw(Setting.HTTP_TOKEN_FILE).strip()),
                resp,
                get(Setting.RESP_ENABLED, Setting::parseBoolean),
                external(),
                get(
                        Setting.INTERNAL_NETWORKS,
                        text -> Setting.list(text).stream().map(Subnet::parse).toList()),
                identifier(Setting.REGION),
                identifier(Setting.ZONE),
                number(Setting.WEIGHT, 1, Member.MAX_WEIGHT),
                seeds,
                initialNodes == 0 ? Math.max(1, seeds.size()) : initialNodes,
                duration(Setting.FOUNDING_DELAY, 0),
                get(Setting.JOIN, Setting::parseBoolean),
                raw(Setting.REPLACE).strip(),
                get(Setting.REJOIN, RejoinPolicy::parse),
                raw(Setting.INSTANCE_ID).strip(),
                get(Setting.PARTITIONS, ConfigurationReader::partitions),
                replicas,
                fixedSettings(resp),
                caches,
                maxBytes(),
                new Limits(
                        bytes(Setting.MAX_KEY_BYTES, 1, Limits.KEY_CEILING_BYTES),
                        bytes(Setting.MAX_VALUE_BYTES, 0, Limits.STRING_CEILING_BYTES)),
                duration(Setting.READ_TIMEOUT),
                duration(Setting.WRITE_TIMEOUT),
                duration(Setting.MAX_CLOCK_DRIFT),
                duration(Setting.DRAIN_TIMEOUT),
                number(Setting.MAX_PENDING, 1, 10_000_000),
                get(Setting.HEDGE_SHARE, text -> Setting.fraction(text, 1)),
                duration(Setting.SLOW_REQUEST_THRESHOLD, 0),
                size(Setting.STREAMING_RATE, 64 << 10, 1L << 40),
                duration(Setting.REPAIR_INTERVAL),
                get(Setting.HINTS, Setting::parseBoolean),
                hintWindow(),
                memory,
                Math.min(number(Setting.MIN_SHARD_THREADS, 1, 256), memory.shards()),
                bytes(Setting.LOG_SEGMENT_BYTES, 64 << 10, 1 << 30),
                duration(Setting.SYNC_INTERVAL),
                get(Setting.FREE_DISK_FLOOR, text -> Setting.fraction(text, 0.9)),
                security(),
                audit(),
                Arrays.stream(Setting.values()).map(this::settingValue).toList());
    }

    private void rejectSharedPorts(String host) {
        List<Setting> listeners = new ArrayList<>(List.of(Setting.PORT));
        String httpHost = raw(Setting.HTTP_HOST).strip();
        if (httpHost.equals(host) || Addresses.isWildcard(httpHost) || Addresses.isWildcard(host)) {
            listeners.add(Setting.HTTP_PORT);
        }
        if (get(Setting.RESP_ENABLED, Setting::parseBoolean)) {
            listeners.addAll(List.of(Setting.RESP_PORT, Setting.RESP_CLUSTER_MODE_PORT, Setting.RESP_SENTINEL_PORT));
        }
        Map<String, Setting> byPort = new HashMap<>();
        for (Setting setting : listeners) {
            String port = raw(setting).strip();
            Setting other = port.matches("[1-9]\\d*") ? byPort.put(port, setting) : null;
            if (other != null) {
                throw new ConfigurationException(
                        describe(other) + ", and " + describe(setting) + "; each needs its own port");
            }
        }
    }

    private @Nullable AuditSettings audit() {
        long maxBytes = size(Setting.AUDIT_MAX_BYTES, 1 << 20, Long.MAX_VALUE);
        return switch (raw(Setting.AUDIT_LOG).strip().toLowerCase(Locale.ROOT)) {
            case "off", "false", "no" -> null;
            case "stdout" -> new AuditSettings(null, maxBytes);
            case "", "on", "true", "yes" ->
                raw(Setting.AUDIT_LOG).isBlank() && security() == null
                        ? null
                        : new AuditSettings(path(Setting.DATA).resolve("audit"), maxBytes);
            default -> new AuditSettings(path(Setting.AUDIT_LOG), maxBytes);
        };
    }

    /**
     * Returns the settings that must be equal on all nodes. Includes the Redis settings even if this node has no Redis
     * port, because its values are stored in the ring if it creates the cluster.
     */
    private Map<String, String> fixedSettings(RespSettings resp) {
        return Map.of(
                Setting.HINT_WINDOW.key(), Setting.format(hintWindow()),
                Setting.MAX_CLOCK_DRIFT.key(), Setting.format(duration(Setting.MAX_CLOCK_DRIFT)),
                Setting.RESP_CACHE.key(), resp.cache().name(),
                Setting.RESP_CACHE_BY_PREFIX.key(), Boolean.toString(resp.routesByPrefix()));
    }

    private RespSettings resp(Map<String, CacheSettings> caches, MemoryPlan memory) {
        CacheSettings cache = get(Setting.RESP_CACHE, name -> {
            CacheSettings named = caches.get(name.strip());
            if (named == null) {
                throw new IllegalArgumentException(
                        "it must be one of the configured caches: " + String.join(", ", caches.keySet()));
            }
            return named;
        });
        return new RespSettings(
                number(Setting.RESP_PORT, 0, 65535),
                extraPorts(),
                cache,
                number(Setting.RESP_MAX_CONNECTIONS, 1, 1_000_000),
                get(Setting.RESP_CACHE_BY_PREFIX, Setting::parseBoolean),
                get(Setting.RESP_HOLD_SOCKETS, Setting::parseBoolean)
                        && get(Setting.RESP_ENABLED, Setting::parseBoolean),
                get(Setting.RESP_SERIAL_LEVEL, text -> {
                    Consistency level = Consistency.parse(text);
                    if (!level.isSerial()) {
                        throw new IllegalArgumentException("it must be SERIAL or LOCAL_SERIAL");
                    }
                    return level;
                }),
                get(Setting.RESP_ORDER, text -> switch (text.toLowerCase(Locale.ROOT)) {
                    case "full" -> CommandOrder.FULL;
                    case "slot" -> CommandOrder.SLOT;
                    default -> throw new IllegalArgumentException("it must be full or slot");
                }),
                hintWindow(),
                memory.heapBytes());
    }

    private List<ExtraPort> extraPorts() {
        int externalCluster = number(Setting.EXTERNAL_RESP_CLUSTER_MODE_PORT, 0, 65535);
        int externalSentinel = number(Setting.EXTERNAL_RESP_SENTINEL_PORT, 0, 65535);
        List<ExtraPort> ports = new ArrayList<>();
        extraPort(ServerMode.CLUSTER, Setting.RESP_CLUSTER_MODE_PORT, CLUSTER_MODE_PORT_OFFSET, externalCluster)
                .ifPresent(ports::add);
        extraPort(ServerMode.SENTINEL, Setting.RESP_SENTINEL_PORT, SENTINEL_PORT_OFFSET, externalSentinel)
                .ifPresent(ports::add);
        return List.copyOf(ports);
    }

    private Optional<ExtraPort> extraPort(ServerMode mode, Setting setting, int defaultOffset, int externalPort) {
        String text = raw(setting).strip();
        // YAML 1.1 tools, such as Helm, turn an unquoted 'off' into 'false'.
        if (text.matches("(?i)off|false|no")) {
            return Optional.empty();
        }
        int respPort = number(Setting.RESP_PORT, 0, 65535);
        int derived = respPort == 0 || respPort + defaultOffset >= FIRST_EPHEMERAL_PORT ? 0 : respPort + defaultOffset;
        int port = text.isEmpty() ? derived : number(setting, 0, 65535);
        return Optional.of(new ExtraPort(mode, setting.key(), port, text.isEmpty(), externalPort));
    }

    private @Nullable ExternalAddress external() {
        int port = number(Setting.EXTERNAL_PORT, 0, 65535);
        int respPort = number(Setting.EXTERNAL_RESP_PORT, 0, 65535);
        int httpPort = number(Setting.EXTERNAL_HTTP_PORT, 0, 65535);
        int clusterModePort = number(Setting.EXTERNAL_RESP_CLUSTER_MODE_PORT, 0, 65535);
        int sentinelPort = number(Setting.EXTERNAL_RESP_SENTINEL_PORT, 0, 65535);
        if (raw(Setting.EXTERNAL_HOST).isBlank() && port + respPort + clusterModePort + sentinelPort + httpPort == 0) {
            return null;
        }
        return get(Setting.EXTERNAL_HOST, text -> {
            if (text.contains("[")) {
                throw new IllegalArgumentException("write an IPv6 address without brackets");
            }
            return new ExternalAddress(
                    Setting.reachableHost(text), port == 0 ? number(Setting.PORT, 1, 65535) : port, respPort, httpPort);
        });
    }

    /** Reads the security settings, and reports all missing ones in a single error. Returns null if security is off. */
    private @Nullable SecuritySettings security() {
        String mode = get(Setting.SECURITY, ConfigurationReader::securityMode);
        if (mode.equals("off")) {
            return null;
        }
        String missing = Stream.of(Setting.TLS_CERTIFICATE, Setting.TLS_KEY, Setting.TLS_TRUST)
                .filter(setting -> raw(setting).isBlank())
                .map(setting -> "'" + setting.key() + "'")
                .collect(Collectors.joining(", "));
        if (!missing.isEmpty()) {
            throw new ConfigurationException("security is " + mode + " (from "
                    + settingValue(Setting.SECURITY).source() + ") and needs " + missing
                    + " as well; docs/guides/security.md shows how to create these files");
        }
        Setting peerTrust = raw(Setting.TLS_PEER_TRUST).isBlank() ? Setting.TLS_TRUST : Setting.TLS_PEER_TRUST;
        return new SecuritySettings(
                path(Setting.TLS_CERTIFICATE),
                path(Setting.TLS_KEY),
                path(Setting.TLS_TRUST),
                path(peerTrust),
                raw(Setting.USERS).isBlank() ? null : path(Setting.USERS),
                raw(Setting.INITIAL_USERS).isBlank() ? null : path(Setting.INITIAL_USERS),
                get(Setting.TLS_REQUIRE_CLIENT_CERTIFICATE, Setting::parseBoolean),
                mode.equals("optional"));
    }

    /** Returns on, optional or off. Helm turns an unquoted on or off into a boolean. */
    private static String securityMode(String text) {
        if (text.strip().equalsIgnoreCase("optional")) {
            return "optional";
        }
        try {
            return Setting.parseBoolean(text) ? "on" : "off";
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException("it must be on, optional or off", e);
        }
    }

    private Path path(Setting setting) {
        return get(setting, text -> Path.of(text.strip()));
    }

    private @Nullable Secret httpToken() {
        if (raw(Setting.HTTP_TOKEN).isEmpty()) {
            return null;
        }
        if (!raw(Setting.HTTP_TOKEN_FILE).isBlank()) {
            throw new ConfigurationException(
                    "http.token (from " + settingValue(Setting.HTTP_TOKEN).source()
                            + ") and http.token-file (from "
                            + settingValue(Setting.HTTP_TOKEN_FILE).source()
                            + ") are both set; remove one of them");
        }
        return new Secret(get(Setting.HTTP_TOKEN, Setting::token));
    }

    private Duration duration(Setting setting) {
        return duration(setting, 1);
    }

    private Duration duration(Setting setting, long minMillis) {
        return get(setting, text -> {
            Duration duration = Setting.duration(text);
            if (duration.compareTo(Duration.ofMillis(minMillis)) < 0 || duration.compareTo(MAX_DURATION) > 0) {
                throw new IllegalArgumentException(
                        "it must be from " + Units.millis(minMillis) + " to " + Units.duration(MAX_DURATION));
            }
            return duration;
        });
    }

    /** Reads the hint window. It has a minimum because delivery can take seconds and must finish within the window. */
    private Duration hintWindow() {
        return duration(Setting.HINT_WINDOW, MIN_HINT_WINDOW.toMillis());
    }

    private long maxBytes() {
        long bytes = size(Setting.MAX_BYTES, 0, 1L << 50);
        return bytes == 0 ? Long.MAX_VALUE : bytes;
    }

    private long size(Setting setting, long min, long max) {
        return get(setting, text -> {
            long bytes = Setting.bytes(text);
            if (bytes < min || bytes > max) {
                throw new IllegalArgumentException("it must be from " + Units.bytes(min) + " to " + Units.bytes(max));
            }
            return bytes;
        });
    }

    private OptionalLong optionalSize(Setting setting, long min, long max) {
        return raw(setting).isBlank() ? OptionalLong.empty() : OptionalLong.of(size(setting, min, max));
    }

    private OptionalLong memoryBytes() {
        return optionalSize(Setting.MEMORY, MemoryPlan.MIN_MEMORY_BYTES, 1L << 50);
    }

    /** Divides this JVM's heap, which the launcher has sized. In a larger JVM, {@code memory} selects a part of it. */
    private MemoryPlan memoryPlan() {
        long heapBytes = Runtime.getRuntime().maxMemory();
        OptionalLong memoryBytes = memoryBytes();
        if (memoryBytes.isPresent()) {
            heapBytes = Math.min(heapBytes, MemoryPlan.heapBytesFor(memoryBytes.getAsLong()));
        }
        int shards = number(Setting.SHARDS, 0, 256);
        if (shards == 0) {
            shards = MemoryPlan.defaultShards(heapBytes, Runtime.getRuntime().availableProcessors());
        }
        long memtableBytes = optionalSize(Setting.MEMTABLE_BYTES, 64 << 10, 16L << 30)
                .orElse(MemoryPlan.of(heapBytes, shards).memtableBytes());
        long available = MemoryPlan.of(heapBytes, shards, memtableBytes).rowCacheBytes();
        long requested = optionalSize(Setting.ROW_CACHE_BYTES, 0, 1L << 50).orElse(available);
        return new MemoryPlan(heapBytes, shards, memtableBytes, Math.min(requested, available));
    }

    private int bytes(Setting setting, long min, int max) {
        return (int) size(setting, min, max);
    }

    private static String notEmpty(String text) {
        if (text.isBlank()) {
            throw new IllegalArgumentException("it must not be empty");
        }
        return text.strip();
    }

    private static int partitions(String text) {
        int partitions = (int) Setting.number(text, 1, Slots.COUNT);
        if (Integer.bitCount(partitions) != 1) {
            throw new IllegalArgumentException("it must be a power of two");
        }
        return partitions;
    }

    private static Map<String, CacheSettings> caches(String text, int replicas) {
        Map<String, CacheSettings> caches = new LinkedHashMap<>();
        for (String item : Setting.list(text)) {
            List<String> parts = List.of(item.split(":", -1));
            CacheSettings cache = CacheSettingsParser.parse(parts.get(0), parts.subList(1, parts.size()), replicas);
            if (caches.put(cache.name(), cache) != null) {
                throw new IllegalArgumentException("'" + cache.name() + "' is defined twice");
            }
        }
        caches.putIfAbsent("default", CacheSettingsParser.parse("default", List.of(), replicas));
        if (caches.size() > CacheSteps.MAX_CACHES) {
            throw new IllegalArgumentException("a cluster can have at most " + CacheSteps.MAX_CACHES + " caches");
        }
        return caches;
    }
}
