package io.murmur.peer;

import static io.murmur.model.Checks.checkArgument;
import static io.murmur.protocol.schema.WireLimits.MAX_PORT;

import io.murmur.model.ring.Member;
import io.murmur.model.ring.VersionRange;
import io.murmur.protocol.schema.Wire.Max;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * The rarely changing attributes that a node gossips about itself.
 *
 * @param member the node's identity, location and weight
 * @param httpPort the HTTP port, or 0 if disabled
 * @param respPort the Redis port, or 0 if disabled
 * @param status the node's lifecycle state
 * @param load the node's load statistics
 * @param release the software version for display, at most {@link Member#MAX_TEXT_BYTES} bytes of UTF-8
 * @param versions the cluster versions that the node supports
 * @param external the address for clients outside the nodes' network, or null
 * @param clusterMode the ports for Redis cluster clients, or null if they use {@code respPort}
 * @param sentinel the ports for Sentinel clients, or null if there are none
 * @param faults what keeps the node from serving all requests
 */
public record EndpointAttributes(
        Member member,
        @Max(MAX_PORT) int httpPort,
        @Max(MAX_PORT) int respPort,
        EndpointStatus status,
        EndpointLoad load,
        @Max(Member.MAX_TEXT_BYTES) String release,
        VersionRange versions,
        @Nullable ExternalAddress external,
        @Nullable AdvertisedPorts clusterMode,
        @Nullable AdvertisedPorts sentinel,
        EndpointFaults faults) {

    public EndpointAttributes {
        checkArgument(httpPort >= 0 && httpPort <= 65535, "http port must be 0 to 65535: %s", httpPort);
        checkArgument(respPort >= 0 && respPort <= 65535, "resp port must be 0 to 65535: %s", respPort);
        if (release.getBytes(StandardCharsets.UTF_8).length > Member.MAX_TEXT_BYTES) {
            throw new IllegalArgumentException("release name exceeds " + Member.MAX_TEXT_BYTES + " bytes: " + release);
        }
    }

    public EndpointAttributes withStatus(EndpointStatus next) {
        return new EndpointAttributes(
                member, httpPort, respPort, next, load, release, versions, external, clusterMode, sentinel, faults);
    }

    public EndpointAttributes withLoad(EndpointLoad next) {
        return new EndpointAttributes(
                member, httpPort, respPort, status, next, release, versions, external, clusterMode, sentinel, faults);
    }

    public EndpointAttributes withFaults(EndpointFaults next) {
        return new EndpointAttributes(
                member, httpPort, respPort, status, load, release, versions, external, clusterMode, sentinel, next);
    }
}
