package io.murmur.spring;

import io.murmur.client.CacheNames;
import io.murmur.client.CallOptions;
import io.murmur.client.Codec;
import io.murmur.client.MurmurClient;
import io.murmur.client.MurmurException;
import io.murmur.spring.MurmurProperties.OnFailure;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Health of an application, as far as its cluster goes. */
record ClusterHealth(String status, Map<String, Object> details) {

    private static final String AWAY = "is away";

    /**
     * Reads one key, as the application would. An application that does without its cache is up when that fails.
     *
     * @param caches null where the application has a cache manager of its own
     */
    static ClusterHealth check(MurmurClient client, @Nullable SpringCaches caches, MurmurProperties properties) {
        String cache = caches == null
                ? "default"
                : caches.getCacheNames().stream().sorted().findFirst().orElse("default");
        int nodes = client.connectedNodes();
        CallOptions options = CallOptions.DEFAULT.withTimeout(properties.getHealthTimeout());
        String cluster = nodes > 0 ? ask(client, cache, options) : AWAY;
        return new ClusterHealth(
                !cluster.equals(AWAY) || properties.getOnFailure() == OnFailure.MISS ? "UP" : "DOWN",
                Map.of("cluster", cluster, "connectedNodes", nodes));
    }

    private static String ask(MurmurClient client, String cache, CallOptions options) {
        try {
            client.cache(CacheNames.of(cache), Codec.string(), Codec.stored())
                    .blocking()
                    .get("murmur-health", options);
            return "answers";
        } catch (MurmurException e) {
            // A cache that does not exist, or that this user may not read, tells nothing of the cluster.
            return e instanceof MurmurException.BadRequest || e instanceof MurmurException.Forbidden
                    ? "is connected"
                    : AWAY;
        }
    }
}
