package io.murmur.model.ring;

import io.murmur.model.NodeId;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.TreeSet;
import java.util.UUID;

/**
 * Id of the cluster that a ring belongs to, whatever the cluster is called: a UUID that its first ring gives it and every later ring carries on. So
 * whoever has a ring knows it, and all have the same.
 */
public record ClusterId(long high, long low) {

    /** The id of a newly constructed ring, until {@link Ring#in} assigns it to a cluster. */
    public static final ClusterId NONE = new ClusterId(0, 0);

    /**
     * The id that a cluster gets from these members. No other cluster gets the same: a node's own id is random, and it is in one cluster only.
     *
     * @param members in any order
     */
    public static ClusterId of(Collection<Member> members) {
        TreeSet<NodeId> ids = new TreeSet<>();
        members.forEach(member -> ids.add(member.id()));
        UUID hash = UUID.nameUUIDFromBytes(("murmur cluster of " + ids).getBytes(StandardCharsets.UTF_8));
        return new ClusterId(hash.getMostSignificantBits(), hash.getLeastSignificantBits());
    }

    /** The first eight hexadecimal digits, for people. */
    public String abbreviated() {
        return toString().substring(0, 8);
    }

    @Override
    public String toString() {
        return new UUID(high, low).toString();
    }
}
