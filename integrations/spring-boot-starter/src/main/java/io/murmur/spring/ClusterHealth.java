package io.murmur.spring;

import io.murmur.client.Codec;
import io.murmur.client.InvalidRequestException;
import io.murmur.client.MurmurClient;
import io.murmur.client.MurmurException;
import io.murmur.client.RequestOptions;
import io.murmur.client.UnauthorizedException;
import io.murmur.spring.MurmurProperties.OnFailure;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The result of the Actuator health check for the Murmur cluster. */
record ClusterHealth(String status, Map<String, Object> details) {

    private static final String UNREACHABLE = "unreachable";

    /**
     * Checks the cluster by reading one key. With {@code on-failure=miss}, the status is UP even if the read fails.
     *
     * @param caches null if the application defines its own cache manager
     */
    static ClusterHealth check(MurmurClient client, @Nullable MurmurCacheManager caches, MurmurProperties properties) {
        String cache = caches == null
                ? "default"
                : caches.getCacheNames().stream().sorted().findFirst().orElse("default");
        int nodes = client.connectedNodeCount();
        RequestOptions options = RequestOptions.defaults().timeout(properties.getHealthTimeout());
        String cluster = nodes > 0 ? probe(client, cache, options) : UNREACHABLE;
        return new ClusterHealth(
                !cluster.equals(UNREACHABLE) || properties.getOnFailure() == OnFailure.MISS ? "UP" : "DOWN",
                Map.of("cluster", cluster, "connectedNodes", nodes));
    }

    private static String probe(MurmurClient client, String cache, RequestOptions options) {
        try {
            client.cache(MurmurClient.sanitizeCacheName(cache), Codec.string(), Codec.bytes())
                    .ttl("murmur-health", options);
            return "available";
        } catch (MurmurException e) {
            // A missing cache or permission does not show whether the cluster is healthy.
            return e instanceof InvalidRequestException || e instanceof UnauthorizedException
                    ? "connected"
                    : UNREACHABLE;
        }
    }
}
