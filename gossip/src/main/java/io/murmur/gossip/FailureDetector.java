package io.murmur.gossip;

import io.murmur.peer.EndpointState;
import io.murmur.peer.GossipMessage.Ping;
import io.murmur.peer.GossipMessage.PingRequest;
import io.murmur.spi.Network;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;

/**
 * The failure detector. A node counts as alive while it passes two independent checks:
 * <ul>
 *   <li><b>Its heartbeat advances</b>, whether received directly or relayed. If {@link PhiAccrual} finds the silence
 *       too long, the node becomes a suspect and is pinged indirectly for several rounds (SWIM, section 4.1). A newer
 *       heartbeat clears the suspicion; otherwise the node is marked dead. Verdicts are not gossiped, so a false
 *       positive stays local.
 *   <li><b>It replies to direct messages.</b> A node that does not reply is pinged every round, and after several
 *       rounds is marked unreachable even if its heartbeat advances. This detects network partitions, including one-way
 *       ones. The first reply makes it reachable again.
 * </ul>
 *
 * <p>There is no flap damping, because treating a live node as dead fails requests needlessly. Timeouts are counted in
 * local gossip rounds: after a local pause, timers would fire before the queued replies are read, so the first round
 * after a pause counts against no node.
 */
final class FailureDetector {

    /** Receives liveness changes. */
    interface Listener {
        void alive(Endpoint endpoint);

        void dead(Endpoint endpoint);
    }

    /** A node's status according to its heartbeats, direct or relayed. */
    private enum Verdict {
        /** The node is known, but its heartbeat has not advanced since, so it may be long gone. */
        UNCONFIRMED,
        ALIVE,
        SUSPECT,
        DEAD
    }

    /** The detector's state for one node. Times are milliseconds of {@link PauseAwareClock}. */
    static final class NodeHealth {

        private Verdict verdict = Verdict.UNCONFIRMED;
        private PhiAccrual accrual;

        /** Rounds of indirect pings since the node became a suspect. */
        private int probes;

        /** Number of times that peers have requested an indirect ping of the node since its last heartbeat. */
        private int peerSuspicions;

        private long heartbeatAtConviction;

        /** Whether the last direct message was answered or is not overdue yet. */
        private boolean isReachable;

        /** Id of the first direct message since the last answer, or 0 if none is unanswered. */
        private long firstPendingId;

        private long lastPendingId;
        private int lastRequestRound;
        private int missedRounds;

        /** Whether the heartbeat has advanced although the node had long stopped answering direct messages. */
        private boolean isCutOff;

        private boolean alive;
        private long changedAtMillis;

        NodeHealth(PhiAccrual accrual, long nowMillis) {
            this.accrual = accrual;
            this.changedAtMillis = nowMillis;
        }

        boolean isAlive() {
            return alive;
        }

        boolean isCutOff() {
            return isCutOff;
        }

        /** Returns how long {@link #isAlive} has had its current value. */
        long millisSinceChange(long nowMillis) {
            return nowMillis - changedAtMillis;
        }

        LivenessState liveness() {
            if (verdict == Verdict.DEAD) {
                return LivenessState.DEAD;
            }
            if (!alive) {
                return LivenessState.UNREACHABLE;
            }
            return verdict == Verdict.SUSPECT ? LivenessState.SUSPECT : LivenessState.ALIVE;
        }
    }

    /**
     * Maximum pings per node and round. More pings are sent as replies are missed, so that packet loss is not mistaken
     * for a partition.
     */
    private static final int MAX_PINGS = 3;

    /**
     * How far a dead node's relayed heartbeat must advance to revive it. A smaller advance could be delayed gossip from
     * before its failure.
     */
    private static final int HEARTBEATS_TO_REVIVE = 10;

    private final FailureDetectorSettings settings;
    private final int intervalMillis;
    private final EndpointTable table;
    private final Network network;
    private final RandomGenerator random;
    private final LongSupplier ids;
    private final LongSupplier millis;
    private final Listener listener;

    private final List<Endpoint> live = new ArrayList<>();
    private final List<Endpoint> down = new ArrayList<>();
    /** Nodes from which a reply is needed, in the order in which they will be pinged. */
    private final Set<Endpoint> toPing = new LinkedHashSet<>();

    private final Set<Endpoint> suspects = new LinkedHashSet<>();
    private int rounds;
    private long suspicions;

    FailureDetector(
            GossipSettings settings,
            EndpointTable table,
            Network network,
            RandomGenerator random,
            LongSupplier ids,
            LongSupplier millis,
            Listener listener) {
        this.settings = settings.detection();
        this.intervalMillis = Math.toIntExact(settings.interval().toMillis());
        this.table = table;
        this.network = network;
        this.random = random;
        this.ids = ids;
        this.millis = millis;
        this.listener = listener;
    }

    /** Returns the live nodes, in no particular order. */
    List<Endpoint> live() {
        return live;
    }

    /** Returns the dead and unreachable nodes, in no particular order. */
    List<Endpoint> down() {
        return down;
    }

    /** Returns how many times any node became a suspect. */
    long suspicions() {
        return suspicions;
    }

    double phi(Endpoint endpoint) {
        return endpoint.health().accrual.phi(millis.getAsLong());
    }

    // ---- incoming gossip

    /** Creates the entry for a newly discovered node. */
    Endpoint createEndpoint(EndpointState state) {
        return new Endpoint(state, new NodeHealth(accrual(), millis.getAsLong()));
    }

    private PhiAccrual accrual() {
        return new PhiAccrual(settings.window(), 2 * intervalMillis, intervalMillis / 2, millis.getAsLong());
    }

    void onDiscovered(Endpoint endpoint, boolean direct) {
        down.add(endpoint);
        schedulePing(endpoint);
        if (direct) {
            onHeartbeat(endpoint, true);
        }
    }

    void onHeartbeat(Endpoint endpoint, boolean direct) {
        NodeHealth health = endpoint.health();
        long now = millis.getAsLong();
        health.peerSuspicions = 0;
        health.isCutOff = health.verdict != Verdict.DEAD && health.missedRounds >= settings.unansweredRounds();
        switch (health.verdict) {
            case ALIVE -> {
                health.accrual.recordHeartbeat(now);
                if (health.alive) {
                    return; // The common case.
                }
            }
            case SUSPECT -> {
                health.accrual.recordHeartbeat(now);
                suspects.remove(endpoint);
                health.verdict = Verdict.ALIVE;
            }
            case UNCONFIRMED -> {
                health.accrual.recordRecovery(now);
                health.verdict = Verdict.ALIVE;
            }
            case DEAD -> {
                schedulePing(endpoint);
                // A relayed heartbeat may be new to this node but date from before the failure.
                if (direct || endpoint.digest().heartbeat() - health.heartbeatAtConviction >= HEARTBEATS_TO_REVIVE) {
                    health.accrual.recordRecovery(now);
                    health.missedRounds = 0;
                    health.verdict = Verdict.ALIVE;
                }
            }
        }
        updateLiveness(endpoint);
        if (direct && !health.isReachable && endpoint.isServing()) {
            ping(endpoint, 1); // It just contacted this node, so check reachability without waiting a round.
        }
    }

    void onRestarted(Endpoint endpoint, boolean direct) {
        NodeHealth health = endpoint.health();
        health.accrual = accrual();
        health.heartbeatAtConviction = 0;
        health.missedRounds = 0;
        schedulePing(endpoint);
        onHeartbeat(endpoint, direct);
    }

    /** Re-evaluates a node after its attributes changed, because it may have announced a shutdown. */
    void onAttributesChanged(Endpoint endpoint) {
        if (!endpoint.isServing()) {
            toPing.remove(endpoint);
        } else if (!endpoint.health().isReachable) {
            schedulePing(endpoint);
        }
        updateLiveness(endpoint);
    }

    void remove(Endpoint endpoint) {
        live.remove(endpoint);
        down.remove(endpoint);
        toPing.remove(endpoint);
        suspects.remove(endpoint);
    }

    // ---- direct requests

    /** Records that a message expecting a reply was sent to the node. */
    void onRequestSent(Endpoint endpoint, long id) {
        NodeHealth health = endpoint.health();
        if (health.firstPendingId == 0) {
            health.firstPendingId = id;
        }
        health.lastPendingId = id;
        health.lastRequestRound = rounds;
        if (health.verdict != Verdict.DEAD) {
            schedulePing(endpoint);
        }
    }

    /** Records a ping sent on behalf of a peer that suspects the node. */
    void onIndirectPingSent(Endpoint endpoint, long id) {
        endpoint.health().peerSuspicions++;
        onRequestSent(endpoint, id);
    }

    /** Records a direct reply from the node. */
    void onReply(Endpoint endpoint, long id) {
        NodeHealth health = endpoint.health();
        if (health.firstPendingId == 0 || id < health.firstPendingId || id > health.lastPendingId) {
            return;
        }
        health.firstPendingId = 0;
        health.missedRounds = 0;
        health.isReachable = true;
        health.isCutOff = false;
        toPing.remove(endpoint);
        updateLiveness(endpoint);
        if (health.verdict == Verdict.DEAD && endpoint.isServing()) {
            // The reply carried no newer heartbeat than gossip had. The next round's ping will fetch one.
            schedulePing(endpoint);
        }
    }

    private void schedulePing(Endpoint endpoint) {
        if (endpoint.isServing()) {
            toPing.add(endpoint);
        }
    }

    // ---- per-round checks

    /**
     * Runs one round of failure detection.
     *
     * @param paused whether this process was paused since the previous round
     */
    void round(boolean paused) {
        rounds++;
        if (!paused) {
            suspectSilentNodes();
            sendIndirectPings();
        }
        sendDirectPings(paused);
    }

    private void suspectSilentNodes() {
        long now = millis.getAsLong();
        long minSilence = settings.minSilence().toMillis();
        for (Endpoint next = table.oldest(); next != null; next = next.newer()) {
            NodeHealth health = next.health();
            long silence = health.accrual.silenceMillis(now);
            if (silence < minSilence) {
                return;
            }
            boolean canBeSuspected = health.verdict == Verdict.ALIVE || health.verdict == Verdict.UNCONFIRMED;
            if (canBeSuspected && silence > health.accrual.meanMillis() && health.accrual.phi(now) >= threshold(next)) {
                health.verdict = Verdict.SUSPECT;
                health.probes = 0;
                suspects.add(next);
                suspicions++;
                updateLiveness(next);
            }
        }
    }

    /**
     * Returns the suspicion level (phi) at which the node becomes a suspect. Each round without a reply, and each
     * peer's request to ping the node, lowers the threshold. A peer's suspicion alone is never enough: the node's
     * heartbeat must also be overdue locally.
     */
    private double threshold(Endpoint endpoint) {
        NodeHealth health = endpoint.health();
        return settings.phiThreshold() / (1 + health.missedRounds + health.peerSuspicions);
    }

    private void sendIndirectPings() {
        for (Endpoint suspect : first(suspects, settings.suspectsPerRound())) {
            NodeHealth health = suspect.health();
            if (health.probes >= settings.probeRounds()) {
                convict(suspect);
                continue;
            }
            health.probes++;
            schedulePing(suspect);
            for (Endpoint helper : helpers(suspect)) {
                network.send(helper.node(), new PingRequest(ids.getAsLong(), suspect.node()));
            }
        }
    }

    private void convict(Endpoint endpoint) {
        NodeHealth health = endpoint.health();
        suspects.remove(endpoint);
        toPing.remove(endpoint);
        health.verdict = Verdict.DEAD;
        health.heartbeatAtConviction = endpoint.digest().heartbeat();
        health.isCutOff = false;
        health.isReachable = false;
        updateLiveness(endpoint);
    }

    private List<Endpoint> helpers(Endpoint suspect) {
        List<Endpoint> helpers = new ArrayList<>();
        for (int tries = 4 * settings.helpers(); tries > 0 && !live.isEmpty(); tries--) {
            Endpoint helper = live.get(random.nextInt(live.size()));
            if (helpers.size() < settings.helpers() && helper != suspect && !helpers.contains(helper)) {
                helpers.add(helper);
            }
        }
        return helpers;
    }

    private void sendDirectPings(boolean paused) {
        for (Endpoint endpoint : first(toPing, settings.pingsPerRound())) {
            NodeHealth health = endpoint.health();
            if (health.firstPendingId != 0 && health.lastRequestRound < rounds && !paused) {
                health.missedRounds++;
            }
            if (health.missedRounds >= settings.unansweredRounds()) {
                health.isReachable = false;
                updateLiveness(endpoint);
                if (health.verdict == Verdict.DEAD) {
                    toPing.remove(endpoint);
                    health.missedRounds = 0;
                    continue;
                }
            }
            ping(endpoint, health.isReachable ? Math.min(MAX_PINGS, 1 + health.missedRounds / 2) : 1);
        }
    }

    private void ping(Endpoint endpoint, int times) {
        long id = ids.getAsLong();
        onRequestSent(endpoint, id);
        for (int i = 0; i < times; i++) {
            network.send(endpoint.node(), new Ping(id));
        }
    }

    /** Returns a limited number of elements from the front of the set, and rotates them to the back. */
    private static List<Endpoint> first(Set<Endpoint> set, int limit) {
        List<Endpoint> first = new ArrayList<>(Math.min(limit, set.size()));
        for (Iterator<Endpoint> all = set.iterator(); all.hasNext() && first.size() < limit; ) {
            first.add(all.next());
        }
        if (first.size() < set.size()) {
            first.forEach(set::remove);
            set.addAll(first);
        }
        return first;
    }

    // ---- liveness

    private void updateLiveness(Endpoint endpoint) {
        NodeHealth health = endpoint.health();
        // A suspect stays alive until it is marked dead.
        boolean hasHeartbeat = health.verdict == Verdict.ALIVE || (health.verdict == Verdict.SUSPECT && health.alive);
        boolean isHealthy = hasHeartbeat && health.isReachable && endpoint.isServing();
        if (isHealthy == health.alive) {
            return;
        }
        health.alive = isHealthy;
        health.changedAtMillis = millis.getAsLong();
        if (isHealthy) {
            down.remove(endpoint);
            live.add(endpoint);
            listener.alive(endpoint);
        } else {
            live.remove(endpoint);
            down.add(endpoint);
            listener.dead(endpoint);
        }
    }
}
