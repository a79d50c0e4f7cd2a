package io.murmur.spring;

import io.murmur.client.CallOptions;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;

/** Settings under {@code spring.murmur}. Spring sets them while it starts. */
@ConfigurationProperties("spring.murmur")
public class MurmurProperties {

    /** What becomes of a call when the cluster does not answer. */
    public enum OnFailure {
        /** It goes on as if the cache held nothing. */
        MISS,
        /** It fails. */
        FAIL
    }

    /** Nodes to learn the cluster from, as host:port. */
    private List<String> seeds = List.of("127.0.0.1:7101");

    /** A user of the cluster, if it has any. */
    private @Nullable String user;

    /** The user's password. */
    private @Nullable String password;

    /** Whether to speak TLS. */
    private boolean tls;

    /** How long a call of the cache may take. */
    private Duration timeout = Duration.ofSeconds(1);

    /** How long the read of a health check may take. The default is less than the second that Kubernetes gives a probe. */
    private Duration healthTimeout = Duration.ofMillis(800);

    /** What becomes of a call when the cluster does not answer. */
    private OnFailure onFailure = OnFailure.MISS;

    /** Settings of all caches. Each holds where a cache does not have that setting itself. */
    private CacheProperties defaults = new CacheProperties();

    /** Settings of single caches, by name. */
    private Map<String, CacheProperties> caches = new HashMap<>();

    public List<String> getSeeds() {
        return seeds;
    }

    public void setSeeds(List<String> seeds) {
        this.seeds = seeds;
    }

    public @Nullable String getUser() {
        return user;
    }

    public void setUser(@Nullable String user) {
        this.user = user;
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

    public Duration getTimeout() {
        return timeout;
    }

    public void setTimeout(Duration timeout) {
        this.timeout = timeout;
    }

    public Duration getHealthTimeout() {
        return healthTimeout;
    }

    public void setHealthTimeout(Duration healthTimeout) {
        // What no call would take is refused at the start, and not by each check.
        CallOptions.DEFAULT.withTimeout(healthTimeout);
        this.healthTimeout = healthTimeout;
    }

    public OnFailure getOnFailure() {
        return onFailure;
    }

    public void setOnFailure(OnFailure onFailure) {
        this.onFailure = onFailure;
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

    /** Settings that hold for a cache. */
    record CacheSettings(
            @Nullable Duration timeToLive,
            Duration staleWhileRevalidate,
            double jitter,
            long nearBytes,
            Duration nearStaleness) {}

    /** Returns each setting as the cache has it, else as the defaults have it, else as it is built in. */
    CacheSettings of(String cache) {
        CacheProperties own = caches.getOrDefault(cache, defaults);
        return new CacheSettings(
                own.timeToLive != null ? own.timeToLive : defaults.timeToLive,
                first(own.staleWhileRevalidate, defaults.staleWhileRevalidate, Duration.ZERO),
                first(own.jitter, defaults.jitter, 0.0),
                first(own.nearBytes, defaults.nearBytes, 0L),
                first(own.nearStaleness, defaults.nearStaleness, Duration.ofSeconds(1)));
    }

    private static <T> T first(@Nullable T own, @Nullable T ofDefaults, T builtIn) {
        if (own != null) {
            return own;
        }
        return ofDefaults != null ? ofDefaults : builtIn;
    }

    /** Settings of a cache; null for those that are not set. */
    public static class CacheProperties {

        /** For how long values stay; as long as the cluster's cache says if nothing is said. */
        private @Nullable Duration timeToLive;

        /** For so long after its time to live a value is still answered, while one caller loads it anew. */
        private @Nullable Duration staleWhileRevalidate;

        /** By up to so much of it each time to live is shorter, at random, 0 to 0.9. */
        private @Nullable Double jitter;

        /** Bytes of values that each process holds itself; 0 for none. */
        private @Nullable Long nearBytes;

        /** How old a value may be that a process holds itself; 1s if nothing is said. */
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

        public @Nullable Long getNearBytes() {
            return nearBytes;
        }

        public void setNearBytes(@Nullable Long nearBytes) {
            this.nearBytes = nearBytes;
        }

        public @Nullable Duration getNearStaleness() {
            return nearStaleness;
        }

        public void setNearStaleness(@Nullable Duration nearStaleness) {
            this.nearStaleness = nearStaleness;
        }
    }
}
