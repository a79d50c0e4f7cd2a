package io.murmur.membership.legacy;

import io.murmur.model.CacheSettings;
import io.murmur.model.legacy.Version7Levels;
import io.murmur.model.ring.ClusterVersion;
import io.murmur.model.ring.Ring;
import io.murmur.protocol.wire.RingCodec;
import io.murmur.protocol.wire.WireReader;
import java.util.List;

/**
 * Converts the stored rings of cluster version 7, decided or only proposed, to the oldest version of this release.
 *
 * <p>The conversion keeps the epoch, and depends only on the ring. Nodes that convert a ring independently therefore
 * agree on the result, and a Paxos instance continues with the votes that it had. Nodes that have not converted their
 * rings are rejected in the handshake.
 */
public final class Version7Rings {

    public static final int VERSION = 7;

    private Version7Rings() {}

    /** Reads the rest of a ring whose version has already been read. */
    public static Ring read(WireReader in) {
        Ring ring = RingCodec.readRing(in, VERSION);
        List<CacheSettings> caches =
                ring.caches().values().stream().map(Version7Levels::upgrade).toList();
        return ring.withCaches(caches, ring.closed()).withVersion(ClusterVersion.RELEASED.oldest());
    }
}
