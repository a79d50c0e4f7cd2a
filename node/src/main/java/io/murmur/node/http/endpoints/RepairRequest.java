package io.murmur.node.http.endpoints;

import static io.murmur.node.http.HttpStatusException.checkRequest;

import com.fasterxml.jackson.databind.JsonNode;
import io.murmur.model.CacheSettings;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Caches;
import io.murmur.model.ring.Ring;
import io.murmur.node.http.HttpStatusException;
import java.util.Collection;
import java.util.Set;
import java.util.TreeSet;

/**
 * Parses the body of {@code POST /repairs}: {@code {"partitions": [0, 17]}}, or {@code {}} for all locally owned
 * partitions. The optional {@code "cache"} must exist but does not narrow the repair, because partitions hold keys of
 * all caches. Unknown fields are rejected.
 *
 * @param isFull the field {@code "full"}: whether to compare all cells, and not only the unrepaired ones
 */
record RepairRequest(Collection<Integer> partitions, boolean isFull) {

    private static final String EXAMPLE = "such as {\"partitions\": [0, 17]}, or {} for all partitions of this node";

    /** Parses a request. {@code caches} holds the names of the existing caches. */
    static RepairRequest read(String json, Ring ring, NodeId self, Set<String> caches) throws HttpStatusException {
        JsonNode body = StrictJson.readObject(json, EXAMPLE);
        StrictJson.allowFields(body, "a repair", "partitions", "cache", "full");
        checkRequest(!body.has("full") || body.path("full").isBoolean(), "\"full\" must be true or false");
        boolean isFull = body.path("full").asBoolean();
        if (body.has("cache") && !caches.contains(body.path("cache").asText())) {
            throw HttpStatusException.badRequest(unknownCache(body.path("cache").asText(), caches));
        }
        Set<Integer> partitions = new TreeSet<>();
        if (!body.has("partitions")) {
            for (int partition = 0; partition < ring.partitions(); partition++) {
                if (ring.owners(partition).contains(self)) {
                    partitions.add(partition);
                }
            }
            return new RepairRequest(partitions, isFull);
        }
        checkRequest(body.path("partitions").isArray(), "\"partitions\" must be a list of numbers, " + EXAMPLE);
        for (JsonNode partition : body.path("partitions")) {
            if (!partition.isIntegralNumber()
                    || !partition.canConvertToInt()
                    || partition.intValue() < 0
                    || partition.intValue() >= ring.partitions()) {
                throw HttpStatusException.badRequest(noPartition(partition.asText(), ring));
            }
            partitions.add(partition.intValue());
        }
        return new RepairRequest(partitions, isFull);
    }

    static String noPartition(String text, Ring ring) {
        return "there is no partition '" + text + "'; they are numbered 0 to " + (ring.partitions() - 1);
    }

    /** Returns the named cache, or throws a 404 error. */
    static CacheSettings cache(Caches caches, String name) throws HttpStatusException {
        CacheSettings cache = caches.getForClient(name);
        if (cache == null) {
            throw HttpStatusException.notFound(unknownCache(name, caches.names()));
        }
        return cache;
    }

    /** Throws a 404 error for an unknown cache or an internal one such as {@link Caches#FUNCTIONS}. */
    static void requireListed(Caches caches, String name) throws HttpStatusException {
        Set<String> names = caches.names();
        if (!names.contains(name)) {
            throw HttpStatusException.notFound(unknownCache(name, names));
        }
    }

    private static String unknownCache(String name, Set<String> caches) {
        return "there is no cache '" + name + "'; existing caches: " + String.join(", ", new TreeSet<>(caches));
    }
}
