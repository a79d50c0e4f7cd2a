package io.murmur.model.ring;

/**
 * Lists the cluster versions. A version fixes the messages between nodes, the file formats and the rules that all nodes
 * share. Nodes use only what the {@linkplain Ring#version ring's version} includes, so two releases can run together.
 * CONTRIBUTING.md explains how to change a format.
 */
public final class ClusterVersion {

    /** The newest version of this release. Its formats may change until a release with this version is published. */
    public static final int CURRENT = 8;

    /** The versions of the clusters in which this release can run. */
    public static final VersionRange RELEASED = new VersionRange(CURRENT, CURRENT);

    /**
     * The version after the newest one of this release. It exists so that tests can upgrade a cluster of this release.
     */
    public static final int TEST_ONLY = RELEASED.newest() + 1;

    /** The versions that this build can encode and decode. */
    public static final VersionRange KNOWN = new VersionRange(RELEASED.oldest(), TEST_ONLY);

    /** The system property with which a test lets a process support {@link #TEST_ONLY}. It is not a setting. */
    public static final String TEST_ONLY_PROPERTY = "murmur.test.unsafe-next-cluster-version";

    /** The versions of the clusters in which this process can run. */
    public static final VersionRange SUPPORTED = Boolean.getBoolean(TEST_ONLY_PROPERTY) ? KNOWN : RELEASED;

    /**
     * The client protocol versions of this build. Each connection negotiates one, regardless of the cluster's version.
     * Protocol version n includes the requests and the ring format of cluster version n.
     */
    public static final VersionRange CLIENT_PROTOCOLS = new VersionRange(CURRENT, CURRENT);

    private ClusterVersion() {}

    /**
     * Rejects a ring change that needs a newer version than the ring has.
     *
     * @param feature see {@link #notFinalized}
     */
    public static void require(Ring ring, int version, String feature) throws RingSteps.Refused {
        if (ring.version() < version) {
            throw new RingSteps.Refused(notFinalized(feature, version));
        }
    }

    /**
     * Returns the error message for a feature that the cluster's version does not include yet.
     *
     * @param feature the subject of the message, such as "changing the replication factor"
     */
    public static String notFinalized(String feature, int version) {
        return feature + " needs cluster version " + version
                + "; upgrade all nodes, and then run 'murmur upgrade finalize'";
    }

    /** Returns the ring of the next epoch, which has the given version and is otherwise unchanged. */
    public static Ring nextRing(Ring ring, int version) {
        return ring.next(ring.members(), ring.owners(), ring.voters(), ring.ownershipEpoch(), ring.transition())
                .withVersion(version);
    }

    /**
     * Returns the ring that finalizes an upgrade.
     *
     * @param pledgedEpoch the epoch of the ring whose participants have all pledged to support {@code version}
     * @throws RingSteps.Refused if {@code ring} is a later ring, to which the pledges do not apply
     */
    public static Ring finalized(Ring ring, long pledgedEpoch, int version) throws RingSteps.Refused {
        if (ring.epoch() != pledgedEpoch) {
            throw new RingSteps.Refused("the ring changed during finalization; run the command again", true);
        }
        return nextRing(ring, version);
    }

    /**
     * Returns the error message for a version outside {@code supported}.
     *
     * @param subject the thing that has this version, such as "the data directory"
     */
    public static String unsupported(String subject, int version, VersionRange supported) {
        return subject + " has cluster version " + version + ", which is "
                + (version > supported.newest() ? "newer" : "older") + " than this build supports (" + supported
                + "); use a release that supports version " + version;
    }
}
