package io.murmur.membership;

import io.murmur.model.NodeId;
import io.murmur.model.ring.ClusterUsers;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.peer.GossipMessage.Ping;
import io.murmur.peer.GossipMessage.Pong;
import io.murmur.spi.Network;
import io.murmur.spi.Timers;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Passes the users of each ring to a listener, once this node has caught up with the rings that it missed while it was
 * down. The stored ring may contain a user who has since been removed.
 *
 * <p>The node pings the members, and has caught up when a majority has reported no newer epoch than its own. After
 * {@link #MAJORITY_TIMEOUT}, half of its region is enough, so that a region can restart nodes while it is cut off.
 *
 * <p>Use only on the control loop.
 */
public final class UserFollower {

    private static final Duration PING_INTERVAL = Duration.ofMillis(100);
    private static final Duration MAJORITY_TIMEOUT = Duration.ofSeconds(10);

    private final Member self;
    private final RingConsensus consensus;
    private final Network network;
    private final Timers timers;

    /** The epoch that each node has reported since this process started. */
    private final Map<NodeId, Long> epochs = new HashMap<>();

    private Runnable update = () -> {};
    private long pingId;
    private boolean isRegionEnough;
    private boolean hasCaughtUp;

    public UserFollower(Member self, RingConsensus consensus, Network network, Timers timers) {
        this.self = self;
        this.consensus = consensus;
        this.network = network;
        this.timers = timers;
    }

    /**
     * Starts to follow the ring. Call it at most once.
     *
     * @param id a random id for the pings
     * @param initial the users to propose if the cluster has never had any, or {@link ClusterUsers#UNSET}
     * @param listener may receive the same users repeatedly
     */
    public void start(long id, ClusterUsers initial, Consumer<ClusterUsers> listener) {
        pingId = id;
        epochs.put(self.id(), 0L);
        update = () -> update(initial, listener);
        consensus.onAdopted(ring -> update.run());
        timers.after(MAJORITY_TIMEOUT, () -> isRegionEnough = true);
        poll();
    }

    private void poll() {
        update.run();
        if (hasCaughtUp) {
            return;
        }
        timers.after(PING_INTERVAL, this::poll);
        Ring ring = consensus.ring();
        if (ring != null) {
            ring.members().stream()
                    .filter(member -> !epochs.containsKey(member.id()))
                    .forEach(member -> network.send(member.id(), new Ping(pingId)));
        }
    }

    /** Handles a pong, ignoring it unless it answers a ping of this class. */
    public void receive(NodeId from, Pong pong) {
        if (pong.id() == pingId) {
            epochs.put(from, pong.digest().ringEpoch());
            consensus.epochSeen(from, pong.digest().ringEpoch());
            update.run();
        }
    }

    private void update(ClusterUsers initial, Consumer<ClusterUsers> listener) {
        Ring ring = consensus.ring();
        if (ring == null) {
            return;
        }
        hasCaughtUp |= confirmedShare(ring, member -> true) > 0.5
                || (isRegionEnough
                        && confirmedShare(ring, member -> member.region().equals(self.region())) >= 0.5);
        boolean isUnset = ring.users().equals(ClusterUsers.UNSET);
        if (isUnset && !initial.equals(ClusterUsers.UNSET)) {
            // If another ring wins the epoch, its adoption repeats this check.
            consensus.endEpoch(ring.withUsers(initial));
        } else if (hasCaughtUp || isUnset) {
            listener.accept(ring.users());
        }
    }

    /** Returns the fraction of the selected members that have reported no newer ring. */
    private double confirmedShare(Ring ring, Predicate<Member> selection) {
        return ring.members().stream()
                .filter(selection.and(member -> !ring.isFenced(member.id())))
                .mapToInt(member -> epochs.getOrDefault(member.id(), Long.MAX_VALUE) <= ring.epoch() ? 1 : 0)
                .average()
                .orElse(0);
    }
}
