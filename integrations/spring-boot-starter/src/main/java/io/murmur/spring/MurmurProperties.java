package io.murmur.spring;

import io.murmur.client.CacheOptions;
import io.murmur.client.ConsistencyLevel;
import io.murmur.client.LoadingOptions;
import io.murmur.client.RequestOptions;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.util.unit.DataSize;

/**
 * The configuration properties under {@code spring.murmur}. An unknown property stops the application from starting,
 * unless it comes from an environment variable or a system property. Not thread-safe.
 */
@ConfigurationProperties(prefix = "spring.murmur", ignoreUnknownFields = false)
public class MurmurProperties {

    private static final Duration MIN_DEFAULT_CLIENT_TIMEOUT = Duration.ofSeconds(5);

    /** How lookups behave when the cluster is unavailable. Evictions and updates always report a failure. */
    public enum OnFailure {
        /** Treats the failure as a cache miss, so that the application continues. */
        MISS,
        /** Throws the exception to the caller. */
        FAIL
    }

    /** Nodes from which to discover the cluster, as host:port. */
    private List<String> seeds = List.of("127.0.0.1:7101");

    /** Zone that the application runs in. Replicas in that zone are preferred. */
    private @Nullable String zone;

    /** Region that the application runs in. Defaults to the region of the zone, or else of the first seed. */
    private @Nullable String region;

    /** Level of atomic operations, synchronized loads and sessions: SERIAL, or LOCAL_SERIAL, which also keeps reads and writes in one region. */
    private String serialConsistency = "SERIAL";

    /** User name, if the cluster requires authentication. */
    private @Nullable String username;

    /** The user's password. */
    private @Nullable String password;

    /** Whether to connect with TLS. */
    private boolean tls;

    /** Name of the SSL bundle with the trusted CAs and the client certificate. Enables TLS. */
    private @Nullable String sslBundle;

    /** Timeout of each operation of Spring's caches. */
    private Duration timeout = Duration.ofSeconds(1);

    /**
     * Timeout of the operations of the MurmurClient bean. Defaults to 5s, or to the caches' timeout if that is longer.
     */
    private @Nullable Duration clientTimeout;

    /** Timeout of the health check's read. The default is below the one-second probe timeout of Kubernetes. */
    private Duration healthTimeout = Duration.ofMillis(800);

    /** How lookups behave when the cluster is unavailable. Evictions and updates always report a failure. */
    private OnFailure onFailure = OnFailure.MISS;

    /** Whether puts and evictions wait for the commit of the current Spring transaction. Requires spring-tx. */
    private boolean transactionAware;

    /** Whether to auto-configure Murmur. */
    private boolean enabled = true;

    /** Packages and classes that stored values may contain, besides the application's packages and JDK value types. */
    private List<String> allowedTypes = List.of();

    /** Default settings for all caches. Each can be overridden per cache. */
    private CacheProperties defaults = new CacheProperties();

    /** Settings of individual caches, by name. */
    private Map<String, CacheProperties> caches = new HashMap<>();

    private final Sessions session = new Sessions();

    /** Returns the settings for Spring Session. */
    public Sessions getSession() {
        return session;
    }

    public List<String> getSeeds() {
        return seeds;
    }

    public void setSeeds(List<String> seeds) {
        this.seeds = seeds;
    }

    public @Nullable String getZone() {
        return zone;
    }

    public void setZone(@Nullable String zone) {
        this.zone = zone;
    }

    public @Nullable String getRegion() {
        return region;
    }

    public void setRegion(@Nullable String region) {
        this.region = region;
    }

    public String getSerialConsistency() {
        return serialConsistency;
    }

    public void setSerialConsistency(String serialConsistency) {
        this.serialConsistency = serialConsistency;
    }

    public @Nullable String getUsername() {
        return username;
    }

    public void setUsername(@Nullable String username) {
        this.username = username;
    }

    public @Nullable String getPassword() {
        return password;
    }

    public void setPassword(@Nullable String password) {
        this.password = password;
    }

    public boolean isTls() {
        return tls;
    }

    public void setTls(boolean tls) {
        this.tls = tls;
    }

    public @Nullable String getSslBundle() {
        return sslBundle;
    }

    public void setSslBundle(@Nullable String sslBundle) {
        this.sslBundle = sslBundle;
    }

    public Duration getTimeout() {
        return timeout;
    }

    public void setTimeout(Duration timeout) {
        this.timeout = timeout;
    }

    public @Nullable Duration getClientTimeout() {
        return clientTimeout;
    }

    public void setClientTimeout(@Nullable Duration clientTimeout) {
        this.clientTimeout = clientTimeout;
    }

    Duration effectiveClientTimeout() {
        return clientTimeout != null ? clientTimeout : Collections.max(List.of(timeout, MIN_DEFAULT_CLIENT_TIMEOUT));
    }

    public Duration getHealthTimeout() {
        return healthTimeout;
    }

    public void setHealthTimeout(Duration healthTimeout) {
        // Reject an invalid timeout at startup, instead of in every health check.
        RequestOptions.defaults().timeout(healthTimeout);
        this.healthTimeout = healthTimeout;
    }

    public OnFailure getOnFailure() {
        return onFailure;
    }

    public void setOnFailure(OnFailure onFailure) {
        this.onFailure = onFailure;
    }

    public boolean isTransactionAware() {
        return transactionAware;
    }

    public void setTransactionAware(boolean transactionAware) {
        this.transactionAware = transactionAware;
    }

    public boolean isEnabled() {
        return enabled;
    }

    public void setEnabled(boolean enabled) {
        this.enabled = enabled;
    }

    public List<String> getAllowedTypes() {
        return allowedTypes;
    }

    public void setAllowedTypes(List<String> allowedTypes) {
        this.allowedTypes = allowedTypes;
    }

    public CacheProperties getDefaults() {
        return defaults;
    }

    public void setDefaults(CacheProperties defaults) {
        this.defaults = defaults;
    }

    public Map<String, CacheProperties> getCaches() {
        return caches;
    }

    public void setCaches(Map<String, CacheProperties> caches) {
        this.caches = caches;
    }

    /** The effective settings of a cache. */
    record CacheSettings(
            @Nullable Duration timeToLive,
            Duration staleWhileRevalidate,
            double jitter,
            String serializer,
            String keyPrefix,
            Optional<ConsistencyLevel> readConsistency,
            Optional<ConsistencyLevel> writeConsistency,
            Optional<CacheOptions> clusterOptions,
            Optional<Integer> replicas,
            long nearBytes,
            Duration nearStaleness) {}

    /** Resolves each setting from the cache's properties, then the configured defaults, then the built-in default. */
    CacheSettings of(String cache) {
        CacheProperties own = caches.getOrDefault(cache, defaults);
        String prefix = first(own.keyPrefix, defaults.keyPrefix, "");
        return new CacheSettings(
                own.timeToLive != null ? own.timeToLive : defaults.timeToLive,
                first(own.staleWhileRevalidate, defaults.staleWhileRevalidate, Duration.ZERO),
                first(own.jitter, defaults.jitter, 0.0),
                first(own.serializer, defaults.serializer, "json"),
                prefix.isEmpty() || prefix.endsWith(":") ? prefix : prefix + ":",
                level(own.readConsistency, defaults.readConsistency),
                level(own.writeConsistency, defaults.writeConsistency),
                ClusterOptions.of(own, defaults),
                Optional.ofNullable(own.replicas != null ? own.replicas : defaults.replicas),
                first(own.nearBytes, defaults.nearBytes, DataSize.ofBytes(0)).toBytes(),
                first(own.nearStaleness, defaults.nearStaleness, Duration.ofSeconds(1)));
    }

    private static Optional<ConsistencyLevel> level(@Nullable String own, @Nullable String ofDefaults) {
        return Optional.ofNullable(own != null ? own : ofDefaults).map(ConsistencyLevel::parse);
    }

    private static <T> T first(@Nullable T own, @Nullable T ofDefaults, T builtIn) {
        if (own != null) {
            return own;
        }
        return ofDefaults != null ? ofDefaults : builtIn;
    }

    /** The properties of one cache. Unset properties are null. */
    public static class CacheProperties {

        /** TTL of cached values. Defaults to the TTL of the cache in the cluster. */
        private @Nullable Duration timeToLive;

        /** How long after its TTL a value is still returned while it is reloaded in the background. */
        private @Nullable Duration staleWhileRevalidate;

        /** Maximum fraction, 0 to 0.9, by which each TTL is randomly shortened. */
        private @Nullable Double jitter;

        /** Format of stored values: json, java or the name of a Codec bean. */
        private @Nullable String serializer;

        /** Prefix of all keys. A colon is appended if it is missing. Clearing the cache then deletes only these keys. */
        private @Nullable String keyPrefix;

        /** Consistency level of lookups. Defaults to the level of the cache in the cluster. */
        private @Nullable String readConsistency;

        /** Consistency level of puts and evictions. Defaults to the level of the cache in the cluster. */
        private @Nullable String writeConsistency;

        /** Size limit on each node. Defaults to the limit of the cache in the cluster. */
        private @Nullable DataSize maxBytes;

        /** Maximum number of entries on each node. Defaults to the limit of the cache in the cluster. */
        private @Nullable Long maxEntries;

        /** Eviction policy of the cache in the cluster, such as lru; none rejects writes to a full cache. */
        private @Nullable String eviction;

        /** Number of replicas per region of the cache in the cluster. */
        private @Nullable Integer replicas;

        /** Whether the cache in the cluster uses read leases. */
        private @Nullable Boolean readLeases;

        /** Keyspace notifications of the cache in the cluster, as in Redis' notify-keyspace-events. */
        private @Nullable String keyspaceEvents;

        /** TTL of the cache in the cluster, for the writes of all clients that set none. */
        private @Nullable Duration defaultTtl;

        /** Read level of the cache in the cluster, for all clients that set none. */
        private @Nullable String defaultReadConsistency;

        /** Write level of the cache in the cluster, for all clients that set none. */
        private @Nullable String defaultWriteConsistency;

        /** Size limit of the in-process near cache; 0 disables it. */
        private @Nullable DataSize nearBytes;

        /** Maximum staleness of values in the near cache. Defaults to 1s. */
        private @Nullable Duration nearStaleness;

        public @Nullable Duration getTimeToLive() {
            return timeToLive;
        }

        public void setTimeToLive(@Nullable Duration timeToLive) {
            this.timeToLive = timeToLive;
        }

        public @Nullable Duration getStaleWhileRevalidate() {
            return staleWhileRevalidate;
        }

        public void setStaleWhileRevalidate(@Nullable Duration staleWhileRevalidate) {
            this.staleWhileRevalidate = staleWhileRevalidate;
        }

        public @Nullable Double getJitter() {
            return jitter;
        }

        public void setJitter(@Nullable Double jitter) {
            this.jitter = jitter;
        }

        public @Nullable String getSerializer() {
            return serializer;
        }

        public void setSerializer(@Nullable String serializer) {
            this.serializer = serializer;
        }

        public @Nullable String getKeyPrefix() {
            return keyPrefix;
        }

        public void setKeyPrefix(@Nullable String keyPrefix) {
            this.keyPrefix = keyPrefix;
        }

        public @Nullable String getReadConsistency() {
            return readConsistency;
        }

        public void setReadConsistency(@Nullable String readConsistency) { // Reject an invalid level at startup.
            Optional.ofNullable(readConsistency)
                    .map(ConsistencyLevel::parse)
                    .ifPresent(LoadingOptions.defaults()::readConsistency);
            this.readConsistency = readConsistency;
        }

        public @Nullable String getWriteConsistency() {
            return writeConsistency;
        }

        public void setWriteConsistency(@Nullable String writeConsistency) { // Reject an invalid level at startup.
            Optional.ofNullable(writeConsistency)
                    .map(ConsistencyLevel::parse)
                    .ifPresent(LoadingOptions.defaults()::writeConsistency);
            this.writeConsistency = writeConsistency;
        }

        public @Nullable DataSize getMaxBytes() {
            return maxBytes;
        }

        public void setMaxBytes(@Nullable DataSize maxBytes) {
            this.maxBytes = maxBytes;
        }

        public @Nullable Long getMaxEntries() {
            return maxEntries;
        }

        public void setMaxEntries(@Nullable Long maxEntries) {
            this.maxEntries = maxEntries;
        }

        public @Nullable String getEviction() {
            return eviction;
        }

        public void setEviction(@Nullable String eviction) {
            this.eviction = eviction;
        }

        public @Nullable Integer getReplicas() {
            return replicas;
        }

        public void setReplicas(@Nullable Integer replicas) {
            this.replicas = replicas;
        }

        public @Nullable Boolean getReadLeases() {
            return readLeases;
        }

        public void setReadLeases(@Nullable Boolean readLeases) {
            this.readLeases = readLeases;
        }

        public @Nullable String getKeyspaceEvents() {
            return keyspaceEvents;
        }

        public void setKeyspaceEvents(@Nullable String keyspaceEvents) {
            this.keyspaceEvents = keyspaceEvents;
        }

        public @Nullable Duration getDefaultTtl() {
            return defaultTtl;
        }

        public void setDefaultTtl(@Nullable Duration defaultTtl) {
            this.defaultTtl = defaultTtl;
        }

        public @Nullable String getDefaultReadConsistency() {
            return defaultReadConsistency;
        }

        public void setDefaultReadConsistency(@Nullable String defaultReadConsistency) {
            this.defaultReadConsistency = defaultReadConsistency;
        }

        public @Nullable String getDefaultWriteConsistency() {
            return defaultWriteConsistency;
        }

        public void setDefaultWriteConsistency(@Nullable String defaultWriteConsistency) {
            this.defaultWriteConsistency = defaultWriteConsistency;
        }

        public @Nullable DataSize getNearBytes() {
            return nearBytes;
        }

        public void setNearBytes(@Nullable DataSize nearBytes) {
            this.nearBytes = nearBytes;
        }

        public @Nullable Duration getNearStaleness() {
            return nearStaleness;
        }

        public void setNearStaleness(@Nullable Duration nearStaleness) {
            this.nearStaleness = nearStaleness;
        }
    }

    /** The settings for Spring Session. */
    public static class Sessions {

        /** The cache of all applications that do not name their own. */
        public static final String DEFAULT_CACHE = "spring-sessions";

        /** Whether to store servlet or WebFlux sessions in Murmur if Spring Session is present. */
        private boolean enabled = true;

        /** Cache for the sessions and their index by user. Applications with the same cache and prefix share logins. */
        private String cache = DEFAULT_CACHE;

        /**
         * Prefix of the keys of the sessions and their index. A colon is appended. Changing it logs all users out. In
         * the default cache, it defaults to the name of the application.
         */
        private @Nullable String keyPrefix;

        /** Timeout of each request for a session. Defaults to that of the client. */
        private @Nullable Duration requestTimeout;

        /** Format of session attributes: java, json or the name of a Codec bean. */
        private String serializer = "java";

        public boolean isEnabled() {
            return enabled;
        }

        public void setEnabled(boolean enabled) {
            this.enabled = enabled;
        }

        public String getCache() {
            return cache;
        }

        public void setCache(String cache) {
            this.cache = cache;
        }

        public @Nullable String getKeyPrefix() {
            return keyPrefix;
        }

        public void setKeyPrefix(@Nullable String keyPrefix) {
            this.keyPrefix = keyPrefix;
        }

        public @Nullable Duration getRequestTimeout() {
            return requestTimeout;
        }

        public void setRequestTimeout(@Nullable Duration requestTimeout) {
            this.requestTimeout = requestTimeout;
        }

        public String getSerializer() {
            return serializer;
        }

        public void setSerializer(String serializer) {
            this.serializer = serializer;
        }
    }
}
