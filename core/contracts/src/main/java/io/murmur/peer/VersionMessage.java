package io.murmur.peer;

import io.murmur.model.ring.VersionRange;
import io.murmur.protocol.schema.Wire;
import io.murmur.protocol.schema.Wire.Max;

/** A message with which a node confirms that all participants of the ring support a new cluster version. */
public sealed interface VersionMessage extends PeerMessage {

    /** Asks which cluster versions the receiver supports. */
    @Wire(120)
    record Query(long id) implements VersionMessage {}

    /** Asks the receiver to run only builds that support {@code version} for as long as its ring has {@code epoch}. */
    @Wire(121)
    record Pledge(
            long id, long epoch, @Max(Integer.MAX_VALUE) int version) implements VersionMessage {}

    /** The reply to both requests. If {@code versions} includes the version of a pledge, that pledge is durable. */
    @Wire(122)
    record Supported(long id, VersionRange versions) implements VersionMessage {}
}
