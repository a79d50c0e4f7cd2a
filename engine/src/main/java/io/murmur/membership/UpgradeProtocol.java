package io.murmur.membership;

import io.murmur.model.NodeId;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.VersionRange;
import io.murmur.peer.RingMessage;
import io.murmur.peer.VersionMessage;
import io.murmur.spi.Network;
import io.murmur.spi.Timers;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;

/**
 * Finalizes a rolling upgrade by raising the cluster version.
 *
 * <p><b>Problem.</b> No participant may run an older build once the version is raised. A check is not enough, because a
 * node can be rolled back, or an older node can join, between the check and the decision.
 *
 * <p><b>Approach.</b> The coordinator takes three steps, all for the ring of one epoch e:
 * <ol>
 *   <li>It queries every participant. If one is down or too old, nothing has changed.
 *   <li>Every participant stores a {@link VersionPledge}, after which older builds refuse its data directory.
 *   <li>It proposes the new version for epoch e + 1 only. A concurrent join competes for the same epoch.
 * </ol>
 *
 * <p>Any later ring ends the pledges. If finalization fails or its coordinator crashes, the nodes that have pledged
 * propose an unchanged ring, so that they can be rolled back again.
 *
 * <p>Use only on the control loop.
 */
public final class UpgradeProtocol {

    private static final Duration RESEND_INTERVAL = Duration.ofMillis(500);
    private static final int MAX_SENDS = 10;

    /** Exceeds the time that a coordinator may take for the pledges and the proposal. */
    private static final Duration PLEDGE_TIMEOUT = Duration.ofSeconds(20);

    private final VersionRange supported;
    private final RingConsensus consensus;
    private final RingStore store;
    private final Network network;
    private final Timers timers;
    private final RandomGenerator random;
    private final Map<Long, Round> rounds = new HashMap<>();
    private VersionPledge pledge;

    /**
     * Restores this node's pledge. Performs blocking I/O.
     *
     * @param supported the cluster versions that this node supports
     * @throws IOException if the stored pledge is damaged
     */
    public UpgradeProtocol(
            VersionRange supported,
            RingConsensus consensus,
            RingStore store,
            Network network,
            Timers timers,
            RandomGenerator random)
            throws IOException {
        this.supported = supported;
        this.consensus = consensus;
        this.store = store;
        this.network = network;
        this.timers = timers;
        this.random = random;
        this.pledge = RingFiles.loadPledge(store);
        Ring ring = consensus.ring();
        if (ring != null && pledge.versionFor(ring) > 0) {
            schedulePledgeTimeout(ring);
        }
    }

    /**
     * Raises the cluster version to the newest that any participant supports, provided that all of them do.
     *
     * @param callback called once, within about 20 seconds; also reports success if the cluster has that version already
     */
    public void finalizeUpgrade(Consumer<RingChangeResult> callback) {
        Ring ring = consensus.ring();
        if (ring == null) {
            callback.accept(new RingChangeResult.Refused("this node has no ring yet; retry on a cluster member", true));
            return;
        }
        new Round(ring, new VersionMessage.Query(random.nextLong()), callback, version -> {
                    if (version <= ring.version()) {
                        callback.accept(new RingChangeResult.Started(ring.epoch()));
                    } else {
                        collectPledges(ring, version, callback);
                    }
                })
                .start();
    }

    private void collectPledges(Ring ring, int version, Consumer<RingChangeResult> callback) {
        VersionMessage request = new VersionMessage.Pledge(random.nextLong(), ring.epoch(), version);
        RingUpdate update = new RingUpdate.Finalize(ring.epoch(), version);
        new Round(ring, request, callback, ignored -> consensus.change(update, callback)).start();
    }

    public void receive(NodeId from, VersionMessage message) {
        switch (message) {
            case VersionMessage.Query query -> reply(from, query);
            case VersionMessage.Pledge request -> pledge(from, request);
            case VersionMessage.Supported reply -> {
                Round round = rounds.get(reply.id());
                if (round != null) {
                    round.receive(from, reply.versions());
                }
            }
        }
    }

    private void reply(NodeId to, VersionMessage request) {
        network.send(to, new VersionMessage.Supported(request.id(), supported));
    }

    private void pledge(NodeId from, VersionMessage.Pledge request) {
        Ring ring = consensus.ring();
        if (ring == null || ring.epoch() < request.epoch()) {
            consensus.epochSeen(from, request.epoch());
        } else if (ring.epoch() > request.epoch()) {
            network.send(from, new RingMessage.Decided(request.id(), ring));
        } else if (!supported.contains(request.version())) {
            reply(from, request);
        } else {
            if (pledge.versionFor(ring) < request.version()) {
                pledge = new VersionPledge(ring.epoch(), request.version());
                schedulePledgeTimeout(ring);
            }
            store.save(RingFiles.PLEDGE, RingFiles.pledge(pledge), () -> reply(from, request));
        }
    }

    private void schedulePledgeTimeout(Ring ring) {
        timers.after(PLEDGE_TIMEOUT, () -> consensus.endEpoch(ring));
    }

    /** Sends a request to all participants, and succeeds with the newest version if they all support it. */
    private final class Round {
        private final Ring ring;
        private final VersionMessage request;
        private final Consumer<RingChangeResult> onFailure;
        private final IntConsumer onSuccess;
        private final Map<NodeId, VersionRange> replies = new TreeMap<>();
        private Timers.Timer timer = () -> {};

        Round(Ring ring, VersionMessage request, Consumer<RingChangeResult> onFailure, IntConsumer onSuccess) {
            this.ring = ring;
            this.request = request;
            this.onFailure = onFailure;
            this.onSuccess = onSuccess;
        }

        void start() {
            rounds.put(request.id(), this);
            send(MAX_SENDS);
        }

        private void send(int sendsLeft) {
            if (!ring.equals(consensus.ring())) {
                fail("the ring changed during finalization; run the command again");
            } else if (sendsLeft == 0) {
                fail("no response from " + names(unresponsive()) + "; start or remove each node that is down");
            } else {
                timer = timers.after(RESEND_INTERVAL, () -> send(sendsLeft - 1));
                unresponsive().forEach(node -> network.send(node, request));
            }
        }

        private List<NodeId> unresponsive() {
            return ring.participants().stream()
                    .map(Member::id)
                    .filter(node -> !replies.containsKey(node))
                    .toList();
        }

        void receive(NodeId from, VersionRange versions) {
            replies.put(from, versions);
            if (!unresponsive().isEmpty()) {
                return;
            }
            int version = request instanceof VersionMessage.Pledge pledged
                    ? pledged.version()
                    : replies.values().stream()
                            .mapToInt(VersionRange::newest)
                            .max()
                            .orElseThrow();
            List<NodeId> outdated = replies.entrySet().stream()
                    .filter(reply -> !reply.getValue().contains(version))
                    .map(Map.Entry::getKey)
                    .toList();
            if (outdated.isEmpty()) {
                end();
                onSuccess.accept(version);
            } else {
                fail("cluster version " + version + " is not supported by " + names(outdated)
                        + "; upgrade every node first");
            }
        }

        private String names(List<NodeId> nodes) {
            return nodes.stream()
                    .map(node -> "'" + Ring.nameOf(ring, node) + "'")
                    .sorted()
                    .collect(Collectors.joining(", "));
        }

        private void fail(String reason) {
            end();
            onFailure.accept(new RingChangeResult.Refused(reason, true));
        }

        private void end() {
            timer.cancel();
            rounds.remove(request.id());
        }
    }
}
