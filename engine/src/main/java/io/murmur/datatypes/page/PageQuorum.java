package io.murmur.datatypes.page;

import io.murmur.model.Consistency;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Ring;
import org.jspecify.annotations.Nullable;

/**
 * The replicas that hold a page: a majority of each region, of one region, or of all replicas.
 *
 * @param level the level at which this node reaches them
 * @param id identifies the quorum on every node. The id changes whenever a lost node is fenced, because that node may
 *     have held the pages.
 */
record PageQuorum(Consistency level, String id) {

    /** A majority of each region. Only pages that are stored in this quorum survive the loss of any region. */
    static final PageQuorum ALL_REGIONS = new PageQuorum(Consistency.EACH_QUORUM, "");

    /** Returns the quorum that must hold the pages of a change that {@code self} coordinates at a level. */
    static PageQuorum of(Ring ring, NodeId self, Consistency level) {
        if (level.equals(Consistency.EACH_QUORUM) || level.equals(Consistency.ALL)) {
            return ALL_REGIONS;
        }
        boolean isGlobal = level.equals(Consistency.SERIAL) || level.equals(Consistency.QUORUM);
        String region = isGlobal ? null : ring.regionOf(self);
        return new PageQuorum(
                region == null ? Consistency.QUORUM : Consistency.LOCAL_QUORUM,
                ring.hasOneRegion() ? ALL_REGIONS.id : ring.fenced().size() + (region == null ? "" : " " + region));
    }

    boolean isInAllRegions() {
        return id.equals(ALL_REGIONS.id);
    }

    /** Returns whether a page that was written to {@code holders} is durable in this quorum. */
    boolean isCoveredBy(@Nullable PageQuorum holders) {
        return holders != null && (holders.isInAllRegions() || id.equals(holders.id));
    }
}
