package io.murmur.model.ring;

import static io.murmur.model.Checks.checkArgument;

import io.murmur.model.NodeId;
import java.nio.charset.StandardCharsets;

/**
 * A node in the ring. Each string is limited to {@link #MAX_TEXT_BYTES} bytes of UTF-8.
 *
 * @param id the node's permanent identity
 * @param name the display name, unique in the cluster
 * @param host the host that nodes and clients connect to
 * @param port the port for nodes and Java clients, 1 to 65535
 * @param region the group of zones to which LOCAL consistency levels apply
 * @param zone the failure domain; a partition's owners are spread over the zones of a region
 * @param weight the node's relative share of the load, 1 to 1000
 */
public record Member(NodeId id, String name, String host, int port, String region, String zone, int weight) {

    public static final int MAX_WEIGHT = 1000;

    public static final int MAX_TEXT_BYTES = 255;

    public Member {
        checkLength("name", name);
        checkLength("host", host);
        checkLength("region", region);
        checkLength("zone", zone);
        checkArgument(port >= 1 && port <= 65535, "port of member '%s' must be 1 to 65535: %s", name, port);
        checkArgument(
                weight >= 1 && weight <= MAX_WEIGHT,
                "weight of member '%s' must be 1 to %s: %s",
                name,
                MAX_WEIGHT,
                weight);
    }

    /** Returns the address as {@code host:port}. */
    public String address() {
        return host + ":" + port;
    }

    private static void checkLength(String field, String text) {
        checkArgument(
                text.getBytes(StandardCharsets.UTF_8).length <= MAX_TEXT_BYTES,
                "member %s must not exceed %s bytes: '%s'",
                field,
                MAX_TEXT_BYTES,
                text);
    }
}
