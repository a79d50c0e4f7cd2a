package io.murmur.peer;

import static io.murmur.protocol.schema.WireLimits.MAX_PORT;

import io.murmur.protocol.schema.Wire.Max;

/**
 * The numbers under which clients reach a node's cluster-mode port or its Sentinel port.
 *
 * @param port the listening port, 1 to 65535
 * @param externalPort the port on the host of the node's {@link ExternalAddress}, 1 to 65535; unused without one
 */
public record AdvertisedPorts(
        @Max(MAX_PORT) int port, @Max(MAX_PORT) int externalPort) {

    public AdvertisedPorts {
        if (port < 1 || port > 65535 || externalPort < 1 || externalPort > 65535) {
            throw new IllegalArgumentException("advertised ports must be 1 to 65535: " + port + ", " + externalPort);
        }
    }
}
