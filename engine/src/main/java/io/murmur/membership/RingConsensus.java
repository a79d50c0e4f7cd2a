package io.murmur.membership;

import io.murmur.model.Invariants;
import io.murmur.model.NodeId;
import io.murmur.model.ring.CacheChange;
import io.murmur.model.ring.ClusterUsers;
import io.murmur.model.ring.ClusterVersion;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingChange;
import io.murmur.model.ring.VersionRange;
import io.murmur.peer.RingMessage;
import io.murmur.spi.Network;
import io.murmur.spi.OperatorException;
import io.murmur.spi.Timers;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs leaderless consensus on the ring: votes, proposes changes and stores the newest decided ring.
 *
 * <p><b>Problem.</b> All nodes must see the same sequence of rings despite crashes and lost messages. Two different
 * rings with the same epoch would give a partition two disjoint quorums (invariant 7).
 *
 * <p><b>Approach.</b> The ring of epoch e + 1 is one Paxos instance (Lamport, "Paxos Made Simple", 2001), whose
 * acceptors are the voters in the ring of epoch e. A proposer applies a step of {@link io.murmur.model.ring.RingSteps}
 * to the newest ring and proposes the result. This is a compare-and-swap register without a log or leader, as in
 * CASPaxos (Rystsov 2018). Unlike there, changing the acceptors needs no special procedure, because each decision fixes
 * the acceptors of the next. A voter that lacks the previous ring replies {@code Behind}, receives that ring, and then
 * votes.
 *
 * <p>A decided ring is final and spreads in {@code Decided} messages. A voter that has adopted it can discard its vote
 * for that epoch.
 *
 * <p><b>Adoption.</b> A ring is first persisted, then published through {@link #ring()}, and then passed to listeners.
 * A node therefore never reverts to an older ring, even after a crash, although it may skip epochs.
 *
 * <p><b>The first ring</b> must be accepted by all seeds; see {@link ClusterFounding}.
 *
 * <p><b>Trade-off.</b> A step costs two round trips and three fsyncs on a majority, or tens of milliseconds, and
 * conflicts are retried with random backoff. This is acceptable because rings rarely change. Without a majority of
 * voters only a {@link RingRecovery} can change the ring, but data is still served.
 *
 * <p>Use only on the control loop, except for {@link #ring()}.
 */
public final class RingConsensus {

    private static final Logger LOG = LoggerFactory.getLogger(RingConsensus.class);

    /** Maximum number of messages waiting for a ring to be persisted. More are dropped, and their senders retry. */
    private static final int MAX_PARKED = 64;

    private final NodeId self;
    private final MembershipSettings settings;
    private final RingStore store;
    private final Network network;
    private final Timers timers;
    private final RandomGenerator random;
    private final RingVoter voter;
    private final RingProposer proposer;
    private final RingFetcher fetcher;
    private final List<Consumer<Ring>> listeners = new ArrayList<>();
    private final List<Runnable> parked = new ArrayList<>();
    private volatile @Nullable Ring ring;
    private @Nullable Ring persisting;
    private @Nullable Ring waiting;
    private BiPredicate<NodeId, Ring> mayAdopt = (from, decided) -> true;
    private long locallyDecidedEpoch;
    private long lastMessageId;

    private RingConsensus(
            NodeId self,
            MembershipSettings settings,
            RingStore store,
            Network network,
            Timers timers,
            RandomGenerator random,
            @Nullable Ring ring,
            Vote vote,
            long round) {
        this.self = self;
        this.settings = settings;
        this.store = store;
        this.network = network;
        this.timers = timers;
        this.random = random;
        this.ring = ring;
        this.voter = new RingVoter(store, network, vote, this::scheduleCompletion);
        this.proposer = new RingProposer(self, settings, store, network, timers, random, new LocalRings(), round);
        this.fetcher =
                new RingFetcher(network, timers, Duration.ofMillis(settings.fetchTimeoutMillis()), this::newestEpoch);
    }

    private final class LocalRings implements RingProposer.Rings {
        @Override
        public @Nullable Ring ring() {
            return ring;
        }

        @Override
        public boolean isAdopting() {
            return persisting != null;
        }

        @Override
        public void decided(Ring decided) {
            decideLocally(decided);
        }
    }

    /**
     * Restores the consensus state from {@code store}. Performs blocking I/O.
     *
     * @throws IOException if the stored state is damaged; the message includes the remedy
     */
    public static RingConsensus open(
            NodeId self,
            MembershipSettings settings,
            RingStore store,
            Network network,
            Timers timers,
            RandomGenerator random)
            throws IOException {
        Ring ring = RingFiles.loadRing(store);
        long next = ring == null ? 1 : ring.epoch() + 1;
        Vote vote = RingFiles.loadVote(store, ring, ClusterVersion.KNOWN);
        if (vote.epoch() > next) {
            throw new OperatorException("ring/" + RingFiles.DECIDED + " in the data directory has epoch " + (next - 1)
                    + ", but this node has voted under a newer ring: the file is an old copy; copy it from a node"
                    + " that is running in this cluster");
        }
        RingConsensus consensus = new RingConsensus(
                self, settings, store, network, timers, random, ring, vote, RingFiles.loadRound(store));
        if (vote.accepted() != null) {
            consensus.scheduleCompletion();
        }
        return consensus;
    }

    /**
     * Reads the ring that {@link #open} would start with. Performs blocking I/O.
     *
     * @return null if no ring is stored
     * @throws IOException if the stored ring is damaged, or the data directory needs a version outside
     *     {@code supported}
     */
    public static @Nullable Ring storedRing(RingStore store, VersionRange supported) throws IOException {
        Ring ring = RingFiles.loadRing(store, supported);
        int pledged = ring == null ? 0 : RingFiles.loadPledge(store).versionFor(ring);
        if (pledged > supported.newest()) {
            throw new OperatorException(ClusterVersion.unsupported(
                    "the upgrade that was being finalized when this node stopped", pledged, supported));
        }
        RingFiles.loadVote(store, ring, supported);
        return ring;
    }

    /** Returns the newest adopted ring, or null if there is none yet. Thread-safe. */
    public @Nullable Ring ring() {
        return ring;
    }

    private long epoch() {
        Ring known = ring;
        return known == null ? 0 : known.epoch();
    }

    /** Registers a listener for every ring adopted from now on, in epoch order. */
    public void onAdopted(Consumer<Ring> listener) {
        listeners.add(listener);
    }

    // ---- proposals

    /**
     * Proposes a membership change.
     *
     * @param callback called once, synchronously or within about {@link MembershipSettings#changeMillis}
     */
    public void change(RingChange change, Consumer<RingChangeResult> callback) {
        change(new RingUpdate.Change(change), callback);
    }

    /**
     * Proposes a change of the cache definitions, and reports the result like {@link #change(RingChange, Consumer)}.
     */
    public void change(CacheChange change, Consumer<RingChangeResult> callback) {
        change(new RingUpdate.Caches(change), callback);
    }

    /**
     * Proposes a change of the users, and reports the result like {@link #change(RingChange, Consumer)}.
     *
     * @param change a pure function, which rejects the change with an {@link IllegalArgumentException}
     */
    public void changeUsers(UnaryOperator<ClusterUsers> change, Consumer<RingChangeResult> callback) {
        change(new RingUpdate.Users(change), callback);
    }

    void change(RingUpdate step, Consumer<RingChangeResult> callback) {
        if (ring == null) {
            callback.accept(new RingChangeResult.Refused("this node has no ring yet; retry on a cluster member", true));
        } else {
            proposer.propose(step, callback);
        }
    }

    /**
     * Proposes a cluster's first ring; see {@link ClusterFounding}.
     *
     * @param first a ring with epoch 1
     * @param seeds the acceptors, all of which must agree
     * @param callback called once; also reports success if a different first ring was decided
     */
    void proposeFirstRing(Ring first, List<NodeId> seeds, Consumer<RingChangeResult> callback) {
        proposer.propose(new RingUpdate.CreateCluster(first, seeds), callback);
    }

    /**
     * Records in the ring that this node has fetched all its partitions for the change in {@code joint}. Retries until
     * that is recorded or the change ends, but not across a restart.
     */
    void reportCaughtUp(Ring joint) {
        proposer.proposeUntilApplied(new RingUpdate.Synced(self, RingUpdate.changeStartEpoch(joint)));
    }

    /** Ends the epoch of {@code current} by proposing the same ring for the next, until any later ring is adopted. */
    public void endEpoch(Ring current) {
        proposer.proposeUntilApplied(new RingUpdate.Finish(ClusterVersion.nextRing(current, current.version())));
    }

    /**
     * Proposes the accepted ring if it is still undecided after a delay, so that an abandoned change cannot take effect
     * unexpectedly days later.
     */
    private void scheduleCompletion() {
        Ring accepted = voter.accepted();
        Duration delay = Duration.ofMillis(settings.finishMillis() + random.nextLong(settings.finishMillis()));
        timers.after(delay, () -> {
            Ring now = voter.accepted();
            // Skip the first ring: the seeds are unknown here, and its proposer retries anyway.
            if (now != null && now.equals(accepted) && ring != null) {
                proposer.proposeUntilApplied(new RingUpdate.Finish(now));
            }
        });
    }

    // ---- messages

    /** Fetches the ring from a node that is known to have a newer one. */
    public void fetchNewerRingFrom(NodeId node) {
        epochSeen(node, newestEpoch() + 1);
    }

    /** Fetches the ring from {@code node} if {@code epoch} is newer than the local epoch. */
    public void epochSeen(NodeId node, long epoch) {
        if (!node.equals(self)) {
            fetcher.onEpochSeen(node, epoch);
        }
    }

    /** Handles a consensus message. */
    public void receive(NodeId from, RingMessage message) {
        switch (message) {
            case RingMessage.Prepare prepare ->
                vote(from, prepare, prepare.epoch(), () -> voter.prepare(from, prepare));
            case RingMessage.Accept accept ->
                vote(from, accept, accept.ring().epoch(), () -> voter.accept(from, accept));
            case RingMessage.Promise promise -> proposer.receive(from, promise);
            case RingMessage.Accepted accepted -> proposer.receive(from, accepted);
            case RingMessage.Preempted preempted -> proposer.receive(from, preempted);
            case RingMessage.Behind behind -> proposer.receive(from, behind);
            case RingMessage.FetchRing request -> {
                Ring known = ring;
                if (known != null && known.epoch() > request.epoch()) {
                    network.send(from, new RingMessage.Decided(request.id(), known));
                }
            }
            case RingMessage.Decided decided -> {
                fetcher.onReply(from);
                onDecided(from, decided.ring());
            }
            case RingMessage.Change change -> change(change.change(), reply -> reply(from, change.id(), reply));
            case RingMessage.Recover ignored -> throw new IllegalArgumentException("for RingRecovery: " + message);
            case RingMessage.RecoverReply ignored -> throw new IllegalArgumentException("for RingRecovery: " + message);
            case RingMessage.ChangeReply ignored -> {
                // Not expected: nodes propose their changes directly.
            }
        }
    }

    private void reply(NodeId to, long id, RingChangeResult reply) {
        RingMessage.ChangeReply response = switch (reply) {
            case RingChangeResult.Started started -> new RingMessage.ChangeReply(id, started.epoch(), null);
            case RingChangeResult.Refused refused -> new RingMessage.ChangeReply(id, 0, refused.reason());
            case RingChangeResult.Unknown unknown -> new RingMessage.ChangeReply(id, 0, "unknown: " + unknown.reason());
        };
        network.send(to, response);
    }

    private void vote(NodeId from, RingMessage message, long epoch, Runnable castVote) {
        Ring known = ring;
        if (known != null && epoch <= known.epoch()) {
            network.send(from, new RingMessage.Decided(message.id(), known));
        } else if (epoch > epoch() + 1) {
            awaitPreviousRing(from, message, epoch);
        } else if (known == null || known.voters().contains(self)) {
            castVote.run();
        }
    }

    private void awaitPreviousRing(NodeId from, RingMessage message, long epoch) {
        if (epoch <= newestEpoch() + 1) {
            if (parked.size() < MAX_PARKED) {
                parked.add(() -> receive(from, message));
            }
        } else {
            network.send(from, new RingMessage.Behind(message.id(), epoch()));
            fetcher.onEpochSeen(from, epoch - 1);
        }
    }

    // ---- adopting

    /** Returns the epoch of the newest known ring, even if it is not persisted yet. */
    long newestEpoch() {
        Ring newest = newestRing();
        return newest == null ? 0 : newest.epoch();
    }

    /** Returns the newest known ring, even if it is not persisted yet, or null if there is none. */
    @Nullable
    Ring newestRing() {
        return waiting != null ? waiting : persisting != null ? persisting : ring;
    }

    /** Sets the condition for adopting a newer ring. It receives the sender, or this node for a local decision. */
    void adoptOnlyIf(BiPredicate<NodeId, Ring> condition) {
        mayAdopt = condition;
    }

    /** Adopts and broadcasts a ring for which this node has collected the votes. */
    void decideLocally(Ring decided) {
        locallyDecidedEpoch = Math.max(locallyDecidedEpoch, decided.epoch());
        onDecided(self, decided);
    }

    private void onDecided(NodeId from, Ring decided) {
        Ring known = ring;
        if (known != null && !known.belongsTo(decided.cluster())) {
            LOG.warn("rejected a ring from cluster {}; this node belongs to {}", decided.cluster(), known.cluster());
            return;
        }
        if (decided.epoch() <= newestEpoch() || !mayAdopt.test(from, decided)) {
            return;
        }
        if (persisting == null) {
            persist(decided);
        } else {
            waiting = decided;
        }
    }

    private void persist(Ring decided) {
        persisting = decided;
        store.save(RingFiles.DECIDED, RingFiles.ring(decided), () -> adopt(decided));
    }

    private void adopt(Ring adopted) {
        Invariants.check(adopted.epoch() > epoch(), "the ring went from epoch %s to %s", epoch(), adopted.epoch());
        Ring previous = ring;
        ring = adopted;
        persisting = null;
        voter.advancePast(adopted.epoch());
        LOG.debug("{}", adopted);
        if (adopted.epoch() == locallyDecidedEpoch) {
            broadcast(adopted, previous);
        }
        Ring next = waiting;
        waiting = null;
        if (next != null) {
            persist(next);
        }
        fetcher.onRingAdopted();
        proposer.adopted(adopted);
        List<Runnable> unparked = List.copyOf(parked);
        parked.clear();
        unparked.forEach(Runnable::run);
        // Iterate over a copy: a listener registered during this loop reads the current ring itself.
        List.copyOf(listeners).forEach(listener -> listener.accept(adopted));
    }

    /** Sends a decided ring to all previous and current participants. Nodes that miss it fetch it later. */
    private void broadcast(Ring decided, @Nullable Ring previous) {
        Set<NodeId> nodes = new LinkedHashSet<>();
        decided.participants().stream().map(Member::id).forEach(nodes::add);
        if (previous != null) {
            previous.participants().stream().map(Member::id).forEach(nodes::add);
        }
        nodes.remove(self);
        nodes.forEach(node -> network.send(node, new RingMessage.Decided(++lastMessageId, decided)));
    }
}
