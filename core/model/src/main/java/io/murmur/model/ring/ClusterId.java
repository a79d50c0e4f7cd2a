package io.murmur.model.ring;

import io.murmur.model.NodeId;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.TreeSet;
import java.util.UUID;

/**
 * The UUID of a cluster, independent of its name. It is assigned with the first ring and inherited by every later ring.
 */
public record ClusterId(long high, long low) {

    /** The id of a newly constructed ring, until {@link Ring#withCluster} assigns it to a cluster. */
    public static final ClusterId NONE = new ClusterId(0, 0);

    /**
     * Derives a cluster's id from its founding members, in any order. The id is unique because node ids are random and
     * each node belongs to one cluster.
     */
    public static ClusterId of(Collection<Member> members) {
        TreeSet<NodeId> ids = new TreeSet<>();
        members.forEach(member -> ids.add(member.id()));
        UUID hash = UUID.nameUUIDFromBytes(("murmur cluster of " + ids).getBytes(StandardCharsets.UTF_8));
        return new ClusterId(hash.getMostSignificantBits(), hash.getLeastSignificantBits());
    }

    @Override
    public String toString() {
        return new UUID(high, low).toString();
    }
}
