package io.murmur.membership;

import io.murmur.model.ring.Ring;

/** A node's durable pledge to run only builds that support {@code version} while its ring has {@code epoch}. */
record VersionPledge(long epoch, int version) {

    static final VersionPledge NONE = new VersionPledge(0, 0);

    /** Returns the pledged version, or 0 if the pledge was made for an earlier ring. */
    int versionFor(Ring ring) {
        return ring.epoch() <= epoch ? version : 0;
    }
}
