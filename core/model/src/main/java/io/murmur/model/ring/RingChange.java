package io.murmur.model.ring;

import io.murmur.model.NodeId;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A change of the members or of a replication factor. Only one can be in progress at a time.
 * {@link RingSteps} computes the resulting rings.
 */
public sealed interface RingChange {

    /** Returns the node that the change applies to. */
    NodeId subject();

    /** Returns the oldest supported {@link ClusterVersion} that has this kind of change. */
    default int sinceVersion() {
        return ClusterVersion.RELEASED.oldest();
    }

    /** Adds a new member (bootstrap). */
    record Join(Member member) implements RingChange {
        @Override
        public NodeId subject() {
            return member.id();
        }
    }

    /** Removes a live member after it has handed over its partitions (decommission). */
    record Leave(NodeId subject) implements RingChange {}

    /**
     * Removes a dead member and restores its data from the other replicas. Writes that only it stored, at levels below
     * a quorum, are lost.
     */
    record Remove(NodeId subject) implements RingChange {}

    /** Replaces a dead member with a new node. */
    record Replace(NodeId dead, Member replacement) implements RingChange {
        @Override
        public NodeId subject() {
            return replacement.id();
        }
    }

    /** Changes a member's weight, or its zone within the same region. */
    record Move(NodeId subject, String zone, int weight) implements RingChange {}

    /** Changes a member's address. No data moves. */
    record Relocate(NodeId subject, String host, int port) implements RingChange {}

    /**
     * Changes a replication factor. When the cluster's factor changes, caches that had that factor get the new one, and
     * the other caches keep theirs unless it exceeds the new one.
     *
     * @param cache the name of a cache, or null for the cluster
     * @param replicas the new number of replicas per region, 1 to {@link Ring#MAX_CONFIGURED_REPLICAS}
     */
    record SetReplicas(@Nullable String cache, int replicas) implements RingChange {

        /** Returns an id that belongs to no node, and identifies this change in an {@link Abort}. */
        @Override
        public NodeId subject() {
            return new NodeId(Objects.hashCode(cache), replicas);
        }
    }

    /**
     * Advances the epoch and changes nothing else. It is the only feature of {@link ClusterVersion#TEST_ONLY}, with
     * which tests observe that a feature is rejected before finalization, and accepted afterwards.
     */
    record TestOnly(NodeId subject) implements RingChange {
        @Override
        public int sinceVersion() {
            return ClusterVersion.TEST_ONLY;
        }
    }

    /**
     * Aborts the change in progress and keeps the current owners.
     *
     * @param subject the subject of that change, so that a delayed request cannot abort a different one
     */
    record Abort(NodeId subject) implements RingChange {}
}
