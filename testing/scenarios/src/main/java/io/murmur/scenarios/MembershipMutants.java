package io.murmur.scenarios;

import static io.murmur.scenarios.Mutations.dropping;
import static io.murmur.scenarios.Mutations.onSent;

import io.murmur.membership.IdentityVerifier;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Abandonment;
import io.murmur.model.ring.ClusterId;
import io.murmur.model.ring.ClusterUsers;
import io.murmur.model.ring.ClusterVersion;
import io.murmur.model.ring.Ring;
import io.murmur.peer.EndpointDigest;
import io.murmur.peer.GossipMessage;
import io.murmur.peer.RingMessage;
import io.murmur.peer.VersionMessage;
import io.murmur.protocol.Handshake;
import io.murmur.protocol.IdentityClaim;
import io.murmur.protocol.Message;
import io.murmur.simulation.NodeEnvironment;
import io.murmur.simulation.SimulatedProcess;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Mutants of membership: failure detection, node identity and cluster versions. */
final class MembershipMutants {

    /** A node ignores the reconnection of a peer that it considers dead, and waits for gossip to revive the peer. */
    static final Mutant IGNORE_RECONNECTION = new Mutant(Scenario.CUTS, new Mutation() {
        @Override
        boolean noticesReconnection(NodeId connected) {
            return false;
        }
    });

    /** A restart discards the node's pledge, so it can be rolled back while an upgrade is being finalized. */
    static final Mutant FORGET_VERSION_PLEDGE =
            new Mutant("FinalizationTest#mutantAllowsRollbackAfterPledge", new Mutation() {
                @Override
                NodeEnvironment mutateEnvironment(NodeEnvironment environment, SimulatedProcess process)
                        throws IOException {
                    environment.disk().delete("ring/pledge");
                    return environment;
                }
            });

    /** Finalization counts any reply as support for the new cluster version. */
    static final Mutant FINALIZE_WITH_OUTDATED_NODE = new Mutant(
            Scenario.UPGRADE,
            onSent(
                    VersionMessage.Supported.class,
                    message -> new VersionMessage.Supported(message.id(), ClusterVersion.KNOWN)));

    /** The first ring is announced with the newest cluster version, even if a founder does not support it. */
    static final Mutant FOUND_WITH_NEWEST_VERSION = new Mutant(
            "FinalizationTest#mutantSendsNewestVersionToOutdatedFounder",
            onSent(
                    Message.class,
                    message -> message instanceof RingMessage.Decided(long id, Ring ring) && ring.epoch() == 1
                            ? new RingMessage.Decided(id, ring.withVersion(ClusterVersion.TEST_ONLY))
                            : message));

    /** The first ring does not record the settings that all nodes must share. */
    static final Mutant OMIT_FIXED_SETTINGS =
            new Mutant("ConflictingSettingsTest#mutantAdmitsNodeWithDifferentHintWindow", new Mutation() {
                @Override
                Map<String, String> mutateFixedSettings(Map<String, String> settings) {
                    return Map.of();
                }
            });

    /** A node accepts handshakes and rings from other clusters. */
    static final Mutant ACCEPT_FOREIGN_CLUSTER = new Mutant(Scenario.IDENTITY, new Mutation() {
        @Override
        boolean acceptsAnyCluster() {
            return true;
        }

        @Override
        RingMessage mutateRingMessage(RingMessage message, @Nullable ClusterId localCluster) {
            return message instanceof RingMessage.Decided decided && localCluster != null
                    ? new RingMessage.Decided(decided.id(), decided.ring().withCluster(localCluster))
                    : message;
        }
    });

    /** A node accepts every identity claim, including one from a copied data directory. */
    static final Mutant ACCEPT_COPIED_NODE = new Mutant(Scenario.IDENTITY, new Mutation() {
        @Override
        IdentityVerifier.Verdict mutateVerdict(IdentityVerifier.Verdict verdict) {
            return IdentityVerifier.Verdict.HOLDER;
        }
    });

    /** A seed without a ring founds a cluster although no operator has asked for one. */
    static final Mutant FOUND_WITHOUT_REQUEST =
            new Mutant("WipedNodeTest#wipedSeedWaitsForTheOtherMembers", new Mutation() {
                @Override
                boolean foundsWithoutRequest() {
                    return true;
                }
            });

    /** A standalone node accepts peers, and so becomes a member that would found a second cluster without its disk. */
    static final Mutant JOIN_STANDALONE_NODE = new Mutant("WipedNodeTest#standaloneNodeCannotBeJoined", new Mutation() {
        @Override
        IdentityVerifier.Verdict mutateVerdict(IdentityVerifier.Verdict verdict) {
            return verdict == IdentityVerifier.Verdict.STANDALONE ? IdentityVerifier.Verdict.HOLDER : verdict;
        }
    });

    /** A seed without a ring founds a cluster before any member can connect to it. */
    static final Mutant FOUND_WITHOUT_DELAY =
            new Mutant("WipedNodeTest#onlySeedReplacesItsPreviousIdentity", new Mutation() {
                @Override
                Duration mutateFoundingDelay(Duration delay) {
                    return Duration.ZERO;
                }
            });

    /** A seed learns of an existing cluster only through gossip, and not from a handshake. */
    static final Mutant OMIT_CLUSTER_FROM_HANDSHAKE =
            new Mutant("WipedNodeTest#handshakeOfMemberPreventsFounding", onSent(Handshake.Hello.class, hello -> {
                IdentityClaim claim = Objects.requireNonNull(hello.claim());
                IdentityClaim ringless = new IdentityClaim(
                        null,
                        claim.address(),
                        claim.generation(),
                        claim.previousGenerations(),
                        claim.lastCleanGeneration());
                return new Handshake.Hello(
                        hello.versions(), hello.cluster(), hello.node(), hello.name(), null, ringless);
            }));

    /** A node outside the ring cannot abort the change that waits for its previous identity. */
    static final Mutant KEEP_BLOCKED_CHANGE =
            new Mutant("WipedNodeTest#nodeThatIsWipedWhileItCopiesStartsAgain", new Mutation() {
                @Override
                NodeEnvironment mutateEnvironment(NodeEnvironment environment, SimulatedProcess process) {
                    return environment.withNetwork((to, message) -> {
                        boolean isAbort = message instanceof RingMessage.Accept accept
                                && accept.ring().transition() == null
                                && accept.ring().member(environment.id()) == null;
                        if (!isAbort) {
                            environment.network().send(to, message);
                        }
                    });
                }
            });

    /** A ring change waits for a dead node until an operator aborts it. */
    static final Mutant WAIT_FOR_DEAD_NODE = new Mutant(
            "AbandonedChangeTest#requestsSucceedSoonAfterJoiningNodeDies",
            dropping((peer, message) -> isAbandonment(message)));

    /** A joining node takes the abandonment of its join for an operator's abort. */
    static final Mutant STAY_OUT_AFTER_ABANDONMENT =
            new Mutant("AbandonedChangeTest#joiningNodeThatWasCutOffJoinsAgainAtOnce", new Mutation() {
                @Override
                Ring mutateDecidedRing(Ring decided, Ring local, NodeId self) {
                    return decided.member(self) == null ? decided.withAbandonment(null) : decided;
                }
            });

    /** A starting node counts any pong as a confirmation of its stored users, even from a node with a newer ring. */
    static final Mutant CONFIRM_OUTDATED_USERS = new Mutant(
            "ClusterUsersTest#restartedNodeNeverServesRemovedUser", onSent(GossipMessage.Pong.class, pong -> {
                EndpointDigest real = pong.digest();
                return new GossipMessage.Pong(
                        pong.id(),
                        new EndpointDigest(real.node(), real.generation(), real.heartbeat(), real.version(), 0));
            }));

    /** A ring whose last user was removed looks like one that has never had users. */
    static final Mutant TREAT_NO_USERS_AS_UNSET = new Mutant(
            "ClusterUsersTest#joiningNodeDoesNotRestoreInitialUsers",
            onSent(
                    RingMessage.Decided.class,
                    decided -> decided.ring().users().json().equals("[]")
                            ? new RingMessage.Decided(
                                    decided.id(), decided.ring().withUsers(ClusterUsers.UNSET))
                            : decided));

    private MembershipMutants() {}

    private static boolean isAbandonment(Message message) {
        if (!(message instanceof RingMessage.Accept accept)) {
            return false;
        }
        Abandonment abandonment = accept.ring().abandonment();
        return abandonment != null && abandonment.epoch() == accept.ring().epoch();
    }
}
