/**
 * Leaderless consensus on the ring, and online membership changes. {@link io.murmur.model.ring.RingSteps} defines the
 * valid changes; this package makes nodes agree on them and carry them out. All code runs on the control loop.
 *
 * <p>In reading order:
 * <ul>
 *   <li>{@link RingConsensus} is the entry point and explains the protocol.
 *   <li>{@link RingVoter} is the Paxos acceptor, with its durable state in {@link Vote}.
 *   <li>{@link RingProposer} proposes each {@link RingUpdate}, with one {@link BallotAttempt} per ballot, and reports a
 *       {@link RingChangeResult}.
 *   <li>{@link RingFetcher} fetches newer rings from other nodes.
 *   <li>{@link RingStore}, {@link DiskRingStore} and {@link RingFiles} persist the consensus state.
 *   <li>{@link ClusterFounding} creates a cluster's first ring.
 *   <li>{@link JoinProtocol} adds this node to the ring.
 *   <li>{@link IdentityVerifier} detects processes that run on a copy of a node's data directory.
 *   <li>{@link BootstrapScheduler} fetches newly assigned partitions through {@link PartitionSyncs}, and reports
 *       {@link BootstrapProgress}.
 *   <li>{@link MembershipSettings} defines timeouts and retry delays.
 * </ul>
 */
@NullMarked
package io.murmur.membership;

import org.jspecify.annotations.NullMarked;
