package io.murmur.peer;

import static io.murmur.model.Checks.checkArgument;
import static io.murmur.protocol.schema.WireLimits.MAX_PORT;

import io.murmur.model.ring.Member;
import io.murmur.protocol.schema.Wire.Max;
import java.nio.charset.StandardCharsets;

/**
 * The address at which clients outside the nodes' network reach a node.
 *
 * @param host at most {@link Member#MAX_TEXT_BYTES} bytes of UTF-8
 * @param port the port for Java clients, 1 to 65535
 * @param respPort the Redis port, or 0 if it equals the listening port
 * @param httpPort the HTTP port, or 0 if it is not published
 */
public record ExternalAddress(
        @Max(Member.MAX_TEXT_BYTES) String host,
        @Max(MAX_PORT) int port,
        @Max(MAX_PORT) int respPort,
        @Max(MAX_PORT) int httpPort) {

    public ExternalAddress {
        if (host.getBytes(StandardCharsets.UTF_8).length > Member.MAX_TEXT_BYTES) {
            throw new IllegalArgumentException("a host must not exceed " + Member.MAX_TEXT_BYTES + " bytes");
        }
        checkArgument(port >= 1 && port <= 65535, "external port must be 1 to 65535: %s", port);
    }

    /** Returns a copy of the member with this host and port. */
    public Member applyTo(Member member) {
        return new Member(member.id(), member.name(), host, port, member.region(), member.zone(), member.weight());
    }

    /** Returns the external Redis port of a node, or 0 if {@code listeningPort} is 0 because the port is disabled. */
    public int respPortFor(int listeningPort) {
        return respPort == 0 || listeningPort == 0 ? listeningPort : respPort;
    }
}
