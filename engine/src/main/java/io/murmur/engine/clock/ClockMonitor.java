package io.murmur.engine.clock;

import static io.murmur.engine.clock.ClusterClock.NANOS_PER_MILLI;

import io.murmur.engine.clock.ClusterClock.Snapshot;
import io.murmur.model.Clock;
import io.murmur.model.NodeId;
import io.murmur.model.Units;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.peer.ClockMessage;
import io.murmur.peer.ClockMessage.Probe;
import io.murmur.peer.ClockMessage.Reading;
import io.murmur.peer.Uptime;
import io.murmur.spi.ClockStatus;
import io.murmur.spi.Loop;
import io.murmur.spi.Network;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compares this node's system clock with those of the ring's members (Cristian 1989), and adjusts the cluster time
 * ({@link ClusterClock}).
 * <ul>
 *   <li>If a majority agrees with the system clock, the cluster time moves forward to it. A cluster time that is ahead
 *       does not move back; the difference is called the lead.
 *   <li>If the system clock is outvoted, the node takes the cluster time from a synchronized peer.
 *   <li>If a member's high-water mark (its newest stored timestamp) is far ahead, the cluster time moves forward to it,
 *       so that every stored version can be overwritten.
 * </ul>
 *
 * <p>Use it only on the control loop, unless a method is documented as thread-safe.
 */
public final class ClockMonitor {

    private static final Logger LOG = LoggerFactory.getLogger(ClockMonitor.class);

    private static final Duration INTERVAL = Duration.ofSeconds(1);
    private static final Duration INTERVAL_WHILE_UNSET = Duration.ofMillis(200);
    private static final int PROBES_PER_INTERVAL = 2;

    /** How long requests wait for the first comparison. */
    private static final Duration STARTUP_TIMEOUT = Duration.ofSeconds(1);

    /** Replies with a longer round trip are too imprecise to use. */
    private static final long MAX_ROUND_TRIP_MILLIS = 2_000;

    /**
     * The parts of the node that the monitor uses.
     *
     * @param connected tests whether there is a connection to a node
     * @param onRound called periodically; should lead to calls of {@link #raiseHighWater}
     * @param onStatus called when the status changes
     */
    public record Environment(
            NodeId self,
            Clock system,
            Loop loop,
            Network network,
            Supplier<Uptime> uptime,
            Predicate<NodeId> connected,
            Runnable onRound,
            Consumer<ClockStatus> onStatus) {}

    /** A peer's reading, taken within {@code errorMillis} of this node's monotonic time {@code nanos}. */
    private record Sample(Reading reading, long nanos, long errorMillis) {

        /** Returns how far this node's system clock is ahead of the peer's. */
        long aheadMillis(Snapshot now) {
            return now.systemMillis() - reading.systemMillis() - (now.nanos() - nanos) / NANOS_PER_MILLI;
        }
    }

    private final Environment environment;
    private final long toleranceMillis;
    private final ClusterClock clock;
    private final Map<NodeId, Sample> samples = new LinkedHashMap<>();
    private final AtomicLong highWaterMillis = new AtomicLong();
    private List<NodeId> peers = List.of();
    private int members;
    private int nextPeer;
    private int handledSteps;
    private boolean isStarting = true;

    /** The high-water mark at the start of the current evaluation. */
    private long earlierHighWaterMillis;

    /** Whether the cluster time is known. Until then the system time is used in its place. */
    private volatile boolean isSet;

    private volatile boolean isStopped;
    private volatile ClockStatus status = ClockStatus.STARTING;

    /** Creates a monitor, which starts with the first call of {@link #ringChanged}. */
    public ClockMonitor(Environment environment, Duration maxDrift) {
        this.environment = environment;
        this.toleranceMillis = maxDrift.toMillis() + 2 * ClusterClock.MAX_READ_MILLIS;
        this.clock = new ClusterClock(
                environment.system(), toleranceMillis, () -> environment.loop().execute(this::evaluate));
    }

    /** Returns the cluster time. Thread-safe. */
    public Clock clock() {
        return clock;
    }

    /**
     * Returns a clock for code that discards data by age. Until the cluster time is known, it returns the newest stored
     * timestamp, so that a wrong system clock at startup cannot discard data early. Thread-safe.
     */
    public Clock retentionClock() {
        return new Clock() {
            @Override
            public long monotonicNanos() {
                return clock.monotonicNanos();
            }

            @Override
            public long wallMillis() {
                return isSet ? clock.wallMillis() : highWaterMillis.get();
            }
        };
    }

    /** Returns the result of the latest comparison with the peers' clocks. Thread-safe. */
    public ClockStatus status() {
        return status;
    }

    /** Records that this node has a version, promise or purge boundary of the given cluster time. Thread-safe. */
    public void raiseHighWater(long millis) {
        highWaterMillis.accumulateAndGet(millis, Math::max);
    }

    /** Sets the peers to compare clocks with to the members of {@code ring}. The first call starts the monitor. */
    public void ringChanged(Ring ring) {
        boolean isFirst = members == 0;
        members = ring.members().size();
        peers = ring.members().stream()
                .map(Member::id)
                .filter(id -> !id.equals(environment.self()))
                .toList();
        samples.keySet().retainAll(peers);
        if (isFirst) {
            environment.loop().timers().after(STARTUP_TIMEOUT, () -> {
                isStarting = false;
                evaluate();
            });
            round();
        }
    }

    /** Compares clocks with a node to which a connection has just been opened. */
    public void connected(NodeId node) {
        probe(node, true);
    }

    /** Handles a message from another node. */
    public void receive(NodeId from, ClockMessage message) {
        Snapshot now = clock.read();
        switch (message) {
            case Probe probe -> {
                Reading reading = new Reading(
                        probe.id(), now.systemMillis(), now.offsetMillis(), highWaterMillis.get(), isSynchronized(now));
                environment.network().send(from, reading);
                if (probe.hasChanged()) {
                    probe(from, false);
                }
            }
            case Reading reading -> {
                long tripNanos = now.nanos() - reading.id();
                if (tripNanos >= 0 && tripNanos <= MAX_ROUND_TRIP_MILLIS * NANOS_PER_MILLI && peers.contains(from)) {
                    Sample sample = new Sample(reading, reading.id() + tripNanos / 2, tripNanos / 2 / NANOS_PER_MILLI);
                    samples.merge(
                            from,
                            sample,
                            (old, next) -> reading.id() - old.reading().id() < 0 ? old : next);
                    evaluate();
                }
            }
        }
    }

    /** Stops comparing clocks. Thread-safe. */
    public void stop() {
        isStopped = true;
    }

    private void round() {
        if (isStopped) {
            return;
        }
        environment.onRound().run();
        evaluate();
        int count = isSynchronized(clock.read()) ? Math.min(PROBES_PER_INTERVAL, peers.size()) : peers.size();
        for (int i = 0; i < count; i++) {
            nextPeer = (nextPeer + 1) % peers.size();
            probe(peers.get(nextPeer), false);
        }
        environment.loop().timers().after(isSet ? INTERVAL : INTERVAL_WHILE_UNSET, this::round);
    }

    private void probe(NodeId node, boolean hasChanged) {
        if (environment.connected().test(node)) {
            environment
                    .network()
                    .send(
                            node,
                            new Probe(
                                    clock.monotonicNanos(),
                                    hasChanged,
                                    environment.uptime().get()));
        }
    }

    private void announceChange() {
        peers.forEach(peer -> probe(peer, true));
    }

    private boolean isSynchronized(Snapshot now) {
        return isSet && now.offsetMillis() == now.leadMillis();
    }

    private void evaluate() {
        if (members == 0 || isStopped) {
            return;
        }
        // Read the high-water mark before the clock. In the other order, a stall between the two reads would make a new
        // version seem to be from the future.
        earlierHighWaterMillis = highWaterMillis.get();
        Snapshot now = clock.read();
        discardStaleSamples(now);
        List<Sample> agreeing = new ArrayList<>();
        List<Sample> disagreeing = new ArrayList<>();
        for (Sample sample : samples.values()) {
            boolean agrees = Math.abs(sample.aheadMillis(now)) <= toleranceMillis + sample.errorMillis();
            (agrees ? agreeing : disagreeing).add(sample);
        }
        List<Sample> agreeingPeers = synchronizedOf(agreeing);
        List<Sample> disagreeingPeers = synchronizedOf(disagreeing);
        int ownVote = members - peers.size();
        int support = agreeingPeers.size() + (isSynchronized(now) ? 1 : 0);

        if (agreeing.size() + ownVote > members / 2) {
            synchronize(now, agreeingPeers);
        } else if (isOutvoted(now, support, disagreeingPeers)) {
            follow(now, disagreeingPeers.getFirst());
        } else if (support > 0 || (!isSet && !isStarting && !agreeing.isEmpty() && disagreeing.isEmpty())) {
            // No majority agrees, but the reachable nodes do not outvote this clock.
            synchronize(now, agreeingPeers);
        } else {
            remainUndecided(now, disagreeing);
        }
    }

    private void discardStaleSamples(Snapshot now) {
        if (now.steps() != handledSteps) {
            handledSteps = now.steps();
            LOG.warn("the system clock has stepped by more than max-clock-drift; comparing it with other nodes");
            // Discard all samples: a peer may have made the same step and undone it since its last sample.
            samples.clear();
            announceChange();
        }
        long maxAgeNanos = 3 * INTERVAL.toNanos() * (1 + peers.size() / PROBES_PER_INTERVAL);
        samples.values().removeIf(sample -> now.nanos() - sample.nanos() > maxAgeNanos);
    }

    /** Returns the samples of synchronized peers, the most precise one first. */
    private static List<Sample> synchronizedOf(List<Sample> samples) {
        return samples.stream()
                .filter(sample -> sample.reading().isSynchronized())
                .sorted(Comparator.comparingLong(Sample::errorMillis))
                .toList();
    }

    /**
     * Returns whether more synchronized nodes disagree with the system clock than support it. In a tie the clock that
     * is ahead loses, because late expiry does less harm than early expiry.
     */
    private static boolean isOutvoted(Snapshot now, int support, List<Sample> disagreeingPeers) {
        return disagreeingPeers.size() > support
                || (disagreeingPeers.size() == support
                        && disagreeingPeers.stream().anyMatch(peer -> peer.aheadMillis(now) > 0));
    }

    /**
     * Accepts the system clock as correct, and adopts the greatest cluster time offset among the synchronized nodes
     * that agree with it.
     */
    private void synchronize(Snapshot now, List<Sample> agreeingPeers) {
        boolean wasSynchronized = isSynchronized(now);
        long lead = wasSynchronized || (isSet && agreeingPeers.isEmpty()) ? now.offsetMillis() : 0;
        for (Sample peer : agreeingPeers) {
            lead = Math.max(lead, peer.reading().offsetMillis());
        }
        lead = coverHighWater(now, lead > toleranceMillis ? lead : 0);
        if (!clock.adjust(now, lead, lead)) {
            return;
        }
        isSet = true;
        report(ClockStatus.TRUSTED);
        if (lead != now.leadMillis()) {
            LOG.warn(
                    "the cluster time now leads the system clocks by {} after a clock error; no action is needed",
                    Units.millis(lead));
        }
        if (!wasSynchronized || lead != now.leadMillis()) {
            announceChange();
        }
    }

    /** Moves the cluster time to that of {@code peer}, unless the error of the sample explains the difference. */
    private void follow(Snapshot now, Sample peer) {
        long lead = peer.reading().offsetMillis();
        long target = lead - peer.aheadMillis(now);
        long offset = Math.clamp(now.offsetMillis(), target - peer.errorMillis(), target + peer.errorMillis());
        if (clock.adjust(now, coverHighWater(now, offset), lead)) {
            isSet = true;
            report(new ClockStatus(ClockStatus.State.OUTVOTED, peer.aheadMillis(now)));
        }
    }

    /**
     * Handles an inconclusive clock comparison: keeps the cluster time if it is known, and otherwise uses the system
     * time.
     */
    private void remainUndecided(Snapshot now, List<Sample> disagreeing) {
        long offset = coverHighWater(now, isSet ? now.offsetMillis() : 0);
        if (!clock.adjust(now, offset, isSet ? now.leadMillis() : offset) || (!isSet && isStarting)) {
            return;
        }
        if (!disagreeing.isEmpty()) {
            ClockStatus.State state = isSet ? ClockStatus.State.OUTVOTED : ClockStatus.State.DISPUTED;
            report(new ClockStatus(state, disagreeing.getFirst().aheadMillis(now)));
        } else {
            report(isSet ? ClockStatus.TRUSTED : ClockStatus.UNCHECKED);
        }
    }

    /**
     * Returns {@code offset}, raised to reach the newest timestamp stored on any node if that is further ahead than
     * clock drift can explain.
     */
    private long coverHighWater(Snapshot now, long offset) {
        long highest = earlierHighWaterMillis;
        for (Sample sample : samples.values()) {
            highest = Math.max(highest, sample.reading().highWaterMillis());
        }
        long needed = highest - now.systemMillis();
        return needed - offset > 2 * toleranceMillis + MAX_ROUND_TRIP_MILLIS / 2 ? needed : offset;
    }

    private void report(ClockStatus next) {
        ClockStatus previous = status;
        if (next.equals(previous)) {
            return;
        }
        environment.onStatus().accept(next);
        status = next;
        if (next.isWrong() && next.state() != previous.state()) {
            LOG.error("not ready: {}", next.problem());
        } else if (previous.isWrong() && !next.isWrong()) {
            LOG.info("the system clock no longer disagrees with other nodes");
        }
    }
}
