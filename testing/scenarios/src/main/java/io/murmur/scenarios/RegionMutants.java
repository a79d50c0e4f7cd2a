package io.murmur.scenarios;

import static io.murmur.scenarios.Mutations.afterSending;
import static io.murmur.scenarios.Mutations.dropping;
import static io.murmur.scenarios.Mutations.onDisk;

import io.murmur.model.CacheSettings;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Caches;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.peer.PeerRequest;
import io.murmur.peer.RingMessage;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Message;
import io.murmur.simulation.ClusterScenario;
import io.murmur.simulation.ForwardingDisk;
import io.murmur.spi.RingSource;
import java.io.IOException;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Mutants of replication between regions, and of the recovery from the loss of a region. */
final class RegionMutants {

    /** The result of a LOCAL_SERIAL operation is not sent to the other regions. */
    static final Mutant KEEP_RESULTS_IN_REGION = new Mutant(
            "RegionRulesTest#resultReachesTheOtherRegionInOneTrip",
            dropping((peer, message) -> message instanceof PeerRequest.Write write && write.origin() == null));

    /** Deletions and internal rewrites use any majority of all replicas, as if there were only one region. */
    static final Mutant IGNORE_REGIONS = new Mutant("RegionRulesTest#rewriteUsesAMajorityOfEachRegion", new Mutation() {
        @Override
        RingSource mutateRings(RingSource rings, Supplier<@Nullable ClientRequest> currentRequest) {
            return new AlteredRings(rings, ring -> {
                List<Member> members = ring.members().stream()
                        .map(m -> new Member(m.id(), m.name(), m.host(), m.port(), "all", m.zone(), m.weight()))
                        .toList();
                List<List<NodeId>> owners = IntStream.range(0, ring.partitions())
                        .mapToObj(ring::owners)
                        .toList();
                int replicas = owners.getFirst().size();
                return new Ring(ring.epoch(), ring.partitions(), replicas, members, owners)
                        .withCaches(List.of(ClusterScenario.CACHE.withReplicas(replicas)), List.of());
            });
        }
    });

    /** Writes without a chosen level need only their region, while atomic operations need a global majority. */
    static final Mutant WRITE_REGIONALLY_BY_DEFAULT =
            new Mutant("DefaultLevelsTest#noCommandUndoesAnAcknowledgedChange", new Mutation() {
                @Override
                Caches mutateCaches(Caches caches) {
                    return Caches.of(caches.all().stream()
                            .collect(Collectors.toMap(
                                    CacheSettings::name,
                                    cache -> cache.withLevels(cache.chosenReadLevel(), cache.writeLevel(true)))));
                }
            });

    /** The proposer of a recovery counts an unreachable survivor as having voted. */
    static final Mutant RECOVER_WITHOUT_ALL_SURVIVORS =
            new Mutant("RegionLossTest#needsEverySurvivor", afterSending((peer, message) -> {
                if (message instanceof RingMessage.Recover
                        && !peer.environment().liveness().isAlive(peer.to())) {
                    peer.forgeReply(new RingMessage.RecoverReply(message.id(), true, null));
                }
            }));

    /** A vote for a recovery does not survive a restart. */
    static final Mutant FORGET_RECOVERY_VOTE =
            new Mutant("RegionLossTest#unanimousVoteIsFinal", onDisk(disk -> new ForwardingDisk(disk) {
                @Override
                public void rename(String from, String to) throws IOException {
                    super.rename(from, to.equals("ring/recovery") ? "ring/forgotten" : to);
                }
            }));

    /** A node that has voted for a recovery treats a ring from a lost node as if a survivor had sent it. */
    static final Mutant ADOPT_RING_OF_LOST_NODES = new Mutant("RegionLossTest#unanimousVoteIsFinal", new Mutation() {
        @Override
        NodeId mutateSender(NodeId from, Message message, Ring ring) {
            return message instanceof RingMessage.Decided
                    ? ring.members().getLast().id()
                    : from;
        }
    });

    /** A node handles the messages of fenced nodes like those of members. */
    static final Mutant TRUST_FENCED_NODES =
            new Mutant("RegionLossTest#survivorsIgnoreRequestsOfFencedNodes", new Mutation() {
                @Override
                NodeId mutateSender(NodeId from, Message message, Ring ring) {
                    return ring.isFenced(from) ? ring.voters().getFirst() : from;
                }
            });

    /** A node that had no part in a recovery adopts the recovered ring, and keeps running. */
    static final Mutant IGNORE_THE_FENCE =
            new Mutant("RegionLossTest#returningNodesStopWithoutDeliveringWrites", new Mutation() {
                @Override
                Ring mutateDecidedRing(Ring decided, Ring local, NodeId self) {
                    return decided.member(self) == null ? decided.withFenced(List.of()) : decided;
                }
            });

    /** A node accepts any newer ring, even one that does not descend from its own recovery. */
    static final Mutant ACCEPT_RING_WITHOUT_FENCES =
            new Mutant("RegionLossTest#rivalRecoveryDoesNotStopSurvivors", new Mutation() {
                @Override
                Ring mutateDecidedRing(Ring decided, Ring local, NodeId self) {
                    return decided.withFenced(Stream.concat(decided.fenced().stream(), local.fenced().stream())
                            .distinct()
                            .toList());
                }
            });

    private RegionMutants() {}
}
