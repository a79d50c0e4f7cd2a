package io.murmur.membership;

import static java.util.Objects.requireNonNull;

import io.murmur.model.NodeId;
import io.murmur.model.ring.AbandonSteps;
import io.murmur.model.ring.CacheChange;
import io.murmur.model.ring.CacheSteps;
import io.murmur.model.ring.ClusterUsers;
import io.murmur.model.ring.ClusterVersion;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.ReplicationSteps;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingChange;
import io.murmur.model.ring.RingSteps;
import io.murmur.model.ring.Transition;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * A requested transformation of one ring into the next. Has no side effects; {@link RingProposer} runs the consensus on
 * it.
 */
sealed interface RingUpdate {

    /** Returns whether {@code ring} already reflects this update or makes it unnecessary. */
    boolean isApplied(@Nullable Ring ring);

    /**
     * Applies this update to {@code ring}, and returns the ring of the next epoch.
     *
     * @throws RingSteps.Refused if the update is invalid for that ring
     */
    Ring applyTo(@Nullable Ring ring) throws RingSteps.Refused;

    /** A membership change. Idempotent: a change that the ring already contains counts as applied. */
    record Change(RingChange change) implements RingUpdate {

        @Override
        public boolean isApplied(@Nullable Ring ring) {
            return ring != null && (isInProgress(ring) || isDone(ring));
        }

        private boolean isInProgress(Ring ring) {
            Transition transition = ring.transition();
            if (transition == null) {
                return false;
            }
            RingChange inProgress = transition.change();
            return inProgress.equals(change)
                    // Match the node even if its address or weight differs; changing those is a separate request.
                    || (change instanceof RingChange.Join
                            && inProgress instanceof RingChange.Join
                            && inProgress.subject().equals(change.subject()))
                    || (change instanceof RingChange.Replace replace
                            && inProgress instanceof RingChange.Replace other
                            && other.subject().equals(replace.subject())
                            && other.dead().equals(replace.dead()));
        }

        private boolean isDone(Ring ring) {
            return switch (change) {
                case RingChange.Join join -> isMember(ring, join.subject());
                case RingChange.Leave leave -> ring.member(leave.subject()) == null;
                case RingChange.Remove remove -> ring.member(remove.subject()) == null;
                case RingChange.Replace replace ->
                    isMember(ring, replace.subject()) && ring.member(replace.dead()) == null;
                case RingChange.Move move -> {
                    Member member = ring.member(move.subject());
                    yield member != null
                            && isMember(ring, move.subject())
                            && member.zone().equals(move.zone())
                            && member.weight() == move.weight();
                }
                case RingChange.Relocate relocate -> {
                    Member member = ring.member(relocate.subject());
                    yield member != null && member.host().equals(relocate.host()) && member.port() == relocate.port();
                }
                case RingChange.SetReplicas set -> ReplicationSteps.isDone(ring, set);
                case RingChange.TestOnly ignored -> false;
                // Never counts as applied, so that the caller gets an error if there is nothing to abort.
                case RingChange.Abort ignored -> false;
            };
        }

        /** Returns whether the node is a member that the current transition neither removes nor modifies. */
        private static boolean isMember(Ring ring, NodeId node) {
            Member member = ring.member(node);
            Transition transition = ring.transition();
            return member != null
                    && ring.members().contains(member)
                    && (transition == null || transition.members().contains(member));
        }

        @Override
        public Ring applyTo(@Nullable Ring ring) throws RingSteps.Refused {
            return RingSteps.start(requireNonNull(ring, "cannot change membership: no ring exists"), change);
        }
    }

    /** A change of the cache definitions. */
    record Caches(CacheChange change) implements RingUpdate {

        @Override
        public boolean isApplied(@Nullable Ring ring) {
            return ring != null && CacheSteps.isApplied(ring, change);
        }

        @Override
        public Ring applyTo(@Nullable Ring ring) throws RingSteps.Refused {
            return CacheSteps.change(requireNonNull(ring, "cannot change caches: no ring exists"), change);
        }
    }

    /**
     * Records that a node has fetched all its partitions for a ring change.
     *
     * @param startEpoch the epoch in which that change started; the step does not apply to any other change
     */
    record Synced(NodeId node, long startEpoch) implements RingUpdate {

        @Override
        public boolean isApplied(@Nullable Ring ring) {
            return ring == null
                    || changeStartEpoch(ring) != startEpoch
                    || !RingSteps.pendingNodes(ring).contains(node);
        }

        @Override
        public Ring applyTo(@Nullable Ring ring) throws RingSteps.Refused {
            return RingSteps.synced(requireNonNull(ring, "cannot record a catch-up: no ring exists"), node);
        }
    }

    /**
     * Abandons a ring change because of dead nodes.
     *
     * @param startEpoch the epoch in which that change started; the step does not apply to a later attempt
     */
    record Abandon(long startEpoch, Set<NodeId> dead) implements RingUpdate {

        @Override
        public boolean isApplied(@Nullable Ring ring) {
            return ring == null || changeStartEpoch(ring) != startEpoch;
        }

        @Override
        public Ring applyTo(@Nullable Ring ring) throws RingSteps.Refused {
            return AbandonSteps.abandon(requireNonNull(ring, "cannot abandon a change: no ring exists"), dead);
        }
    }

    /**
     * A change of the users. It is not idempotent: {@link RingProposer} applies it again only after another ring has won
     * the epoch for which it was proposed.
     */
    record Users(UnaryOperator<ClusterUsers> change) implements RingUpdate {
        @Override
        public boolean isApplied(@Nullable Ring ring) {
            return false;
        }

        @Override
        public Ring applyTo(@Nullable Ring ring) throws RingSteps.Refused {
            Objects.requireNonNull(ring);
            try {
                return ClusterVersion.nextRing(ring, ring.version()).withUsers(change.apply(ring.users()));
            } catch (IllegalArgumentException e) {
                throw new RingSteps.Refused(String.valueOf(e.getMessage()));
            }
        }
    }

    /** Raises the cluster version; see {@link UpgradeProtocol}. */
    record Finalize(long pledgedEpoch, int version) implements RingUpdate {
        @Override
        public boolean isApplied(@Nullable Ring ring) {
            return ring != null && ring.version() >= version;
        }

        @Override
        public Ring applyTo(@Nullable Ring ring) throws RingSteps.Refused {
            return ClusterVersion.finalized(Objects.requireNonNull(ring), pledgedEpoch, version);
        }
    }

    /** Creates the first ring of a cluster. */
    record CreateCluster(Ring first, List<NodeId> seeds) implements RingUpdate {

        @Override
        public boolean isApplied(@Nullable Ring ring) {
            return ring != null;
        }

        @Override
        public Ring applyTo(@Nullable Ring ring) {
            return first;
        }
    }

    /** Forces a decision for one epoch, such as that of an accepted ring whose outcome is unknown. */
    record Finish(Ring accepted) implements RingUpdate {

        @Override
        public boolean isApplied(@Nullable Ring ring) {
            return ring != null && ring.epoch() >= accepted.epoch();
        }

        @Override
        public Ring applyTo(@Nullable Ring ring) {
            return accepted;
        }
    }

    /** Returns the epoch in which the current ring change started, or 0 if no partition is moving. */
    static long changeStartEpoch(Ring ring) {
        for (int partition = 0; partition < ring.partitions(); partition++) {
            if (ring.isMoving(partition)) {
                return ring.ownershipEpoch(partition);
            }
        }
        return 0;
    }
}
