package io.murmur.engine;

import io.murmur.model.NodeId;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.peer.LogPosition;
import io.murmur.peer.NodeProgress;
import io.murmur.peer.ProgressMessage;
import io.murmur.spi.RingSource;
import io.murmur.storage.ReplicaStore;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects that this node's data directory was replaced by an older copy, such as a disk snapshot. Each node sends its
 * {@link NodeProgress} to its peers, which store it. After a start, the node asks its peers for the progress that they
 * have stored. If a peer remembers more progress than the directory had, all slots are marked damaged, and are then
 * rebuilt like those of a corrupt file.
 *
 * <p>New writes must not hide a rollback from a peer that is down. The progress before the start is therefore stored
 * for each peer, and that peer gets no updates until it has answered and this entry is durably removed.
 *
 * <p>A rolled-back node may also have forgotten its vote on the next ring. It abstains until the other voters have
 * decided a ring after its rebuild, and proposes an unchanged ring for that purpose.
 *
 * <p>Use it only on the control loop.
 */
final class RollbackDetector {
    private static final Logger LOG = LoggerFactory.getLogger(RollbackDetector.class);

    private static final Duration UPDATE_INTERVAL = Duration.ofSeconds(1);
    private static final int UPDATES_PER_SAVE = 5;
    private static final Duration RETRY_DELAY = Duration.ofMillis(100);

    /**
     * How long the gate stays closed after the first answer, to wait for the other peers, which may remember more
     * progress.
     */
    private static final Duration ANSWER_TIMEOUT = Duration.ofSeconds(1);

    private final NodeId self;
    private final EngineEnvironment.ControlEnvironment control;
    private final Executor blocking;
    private final RingSource rings;
    private final ReplicaStore store;
    private final PeerGate gate;
    private final Consumer<Ring> endEpoch;
    private final Runnable onLossAccepted;
    private final PeerProgressFile file;
    private final long queryId;

    /** The latest progress of each peer. For this field and the next, see {@link PeerProgressFile.Content}. */
    private final Map<NodeId, NodeProgress> progressOfPeers;

    private final Map<NodeId, NodeProgress> unchecked;

    /** The peers that have answered a query of this process. */
    private final Set<NodeId> checked = new TreeSet<>();

    /** The nodes that have answered a query of this process, including nodes outside the ring. */
    private final Set<NodeId> answered = new TreeSet<>();

    private final Set<NodeId> beingAsked = new TreeSet<>();

    /** The other participants of the ring. */
    private List<NodeId> peers = List.of();

    private PeerProgressFile.Content saved;
    private Set<NodeId> durablyChecked = Set.of();
    private NodeProgress beforeStart;
    private long generation;
    private boolean isStarted;
    private boolean isSaving;
    private boolean isMarkingDamage;
    private volatile boolean isAbstaining;

    /**
     * The ring that was current when the rebuild ended. This node abstains from voting until a later ring is decided.
     */
    private @Nullable Ring ringAfterRebuild;

    private boolean hasTimedOut;

    /**
     * Loads the stored state. Blocks. Call it before the store's first write.
     *
     * @param endEpoch proposes a successor of a ring
     * @param onLossAccepted called when an operator has accepted the loss of this node's damaged data
     */
    RollbackDetector(
            Membership.Settings settings,
            EngineEnvironment environment,
            @Nullable Ring storedRing,
            RingSource rings,
            ReplicaStore store,
            PeerGate gate,
            Consumer<Ring> endEpoch,
            Runnable onLossAccepted)
            throws IOException {
        this.self = settings.self().id();
        this.control = environment.control();
        this.blocking = environment.reads();
        this.rings = rings;
        this.store = store;
        this.gate = gate;
        this.endEpoch = endEpoch;
        this.onLossAccepted = onLossAccepted;
        this.file = new PeerProgressFile(environment.disk());
        this.saved = file.read();
        this.progressOfPeers = new TreeMap<>(saved.peers());
        this.unchecked = new TreeMap<>(saved.unchecked());
        this.isAbstaining = saved.isAbstaining();
        this.beforeStart = unchecked.computeIfAbsent(self, any -> new NodeProgress(saved.generation(), store.logEnd()));
        this.generation = Math.max(settings.generation(), saved.generation() + 1);
        this.queryId = generation;
        if (storedRing != null && file.write(content())) {
            saved = content();
        }
    }

    /** Switches to the current ring. The first call starts the detector. */
    void ringChanged() {
        boolean isFirst = !isStarted;
        isStarted = true;
        peers = rings.current().participants().stream()
                .map(Member::id)
                .filter(node -> !node.equals(self))
                .toList();
        progressOfPeers.keySet().retainAll(peers);
        unchecked.keySet().removeIf(node -> !node.equals(self) && !peers.contains(node));
        peers.stream()
                .filter(peer -> !checked.contains(peer))
                .forEach(peer -> unchecked.putIfAbsent(peer, beforeStart));
        updateGate();
        if (isFirst) {
            tick(0);
        }
        peers.forEach(this::askIfConnected);
    }

    private void tick(long count) {
        peers.forEach(this::askIfConnected);
        peers.stream().filter(durablyChecked::contains).forEach(this::sendUpdate);
        if (isAbstaining && store.damage().isEmpty()) {
            regainVote();
        }
        if (count % UPDATES_PER_SAVE == 0) {
            save();
        }
        control.loop().timers().after(UPDATE_INTERVAL, () -> tick(count + 1));
    }

    private void regainVote() {
        Ring ring = rings.current();
        ringAfterRebuild = Objects.requireNonNullElse(ringAfterRebuild, ring);
        // With two voters, no vote can be lost: every decision needs both, so the other voter knows it.
        if (ring.epoch() > ringAfterRebuild.epoch()
                || !ring.voters().contains(self)
                || ring.voters().size() <= 2) {
            isAbstaining = false;
            save();
        } else {
            endEpoch.accept(ring);
        }
    }

    private void sendUpdate(NodeId peer) {
        if (control.connected().test(peer)) {
            send(peer, 0, new ProgressMessage.Update(new NodeProgress(saved.generation(), store.logEnd())));
        }
    }

    private void send(NodeId to, long id, ProgressMessage.Body body) {
        control.network().send(to, new ProgressMessage(id, body));
    }

    private void askIfConnected(NodeId node) {
        if (control.connected().test(node)) {
            ask(node);
        }
    }

    /**
     * Asks a node which progress of this node it remembers, if that answer is still needed. The answer of a non-member
     * may reveal a newer ring.
     */
    void ask(NodeId node) {
        boolean isUnchecked = isStarted && !node.equals(self) && unchecked.containsKey(node);
        boolean isAwaited = !gate.admits(node) && !answered.contains(node);
        if ((isUnchecked || isAwaited) && beingAsked.add(node)) {
            send(node, queryId, new ProgressMessage.Query());
            control.loop().timers().after(RETRY_DELAY, () -> {
                beingAsked.remove(node);
                askIfConnected(node);
            });
        }
    }

    void receive(NodeId from, ProgressMessage message) {
        NodeProgress known = progressOfPeers.getOrDefault(from, NodeProgress.NONE);
        switch (message.body()) {
            case ProgressMessage.Update(NodeProgress progress) -> {
                if (progress.isAfter(known)) {
                    progressOfPeers.put(from, progress);
                }
                if (progress.generation() > known.generation()) {
                    save();
                }
            }
            case ProgressMessage.Query ignored ->
                send(
                        from,
                        message.id(),
                        new ProgressMessage.Answer(isStarted ? rings.current().epoch() : 0, known));
            case ProgressMessage.Answer answer -> {
                if (isUsable(from, message.id(), answer.epoch())) {
                    check(from, answer.progress());
                }
            }
            case ProgressMessage.AcceptLoss ignored -> acceptOwnLoss();
        }
    }

    /**
     * Returns whether an answer can be used. It cannot while its sender has a newer ring, because a rebuild covers only
     * the partitions that this node owns in its current ring.
     */
    private boolean isUsable(NodeId from, long id, long epoch) {
        if (!isStarted || id != queryId || isMarkingDamage) {
            return false;
        }
        if (epoch > rings.current().epoch()) {
            rings.fetchNewerFrom(from);
            return false;
        }
        return true;
    }

    private void check(NodeId peer, NodeProgress remembered) {
        NodeProgress found = unchecked.get(peer);
        if (found != null && remembered.isAfter(found)) {
            String cause = "the data directory has gone back in time: its commit log ended at " + found + ", but node "
                    + rings.nameOf(peer) + " has seen " + remembered;
            LOG.error(
                    "{}; rebuilding all data from the other replicas. If they were rolled back too, run"
                            + " './murmur accept-loss'",
                    cause);
            isAbstaining = true;
            ringAfterRebuild = null;
            isMarkingDamage = true;
            store.markAllDamaged(
                    cause,
                    () -> runOnControlLoop(() -> {
                        isMarkingDamage = false;
                        generation = Math.max(generation, remembered.generation() + 1);
                        disregardEarlierGenerations();
                        check(peer, remembered);
                    }));
        } else if (found != null) {
            unchecked.remove(peer);
            unchecked.remove(self);
            checked.add(peer);
            save();
            onAnswered(peer);
        } else if (!peers.contains(peer)) {
            answered.add(peer);
        }
    }

    /** Prevents a second rebuild when further peers report the same loss. */
    private void disregardEarlierGenerations() {
        beforeStart = new NodeProgress(generation, LogPosition.START);
        unchecked.replaceAll((peer, found) -> beforeStart);
        save();
    }

    private void onAnswered(NodeId node) {
        control.loop().timers().after(ANSWER_TIMEOUT, () -> {
            hasTimedOut = true;
            updateGate();
        });
        answered.add(node);
        updateGate();
    }

    private void updateGate() {
        Set<NodeId> silent = new TreeSet<>(peers);
        silent.removeIf(peer -> answered.contains(peer) || gate.admits(peer));
        if (!isMarkingDamage && (gate.isOpen() || hasTimedOut || silent.isEmpty())) {
            gate.openExcept(silent);
        }
    }

    /** Returns whether this node must not vote on the next ring. Thread-safe. */
    boolean isAbstaining() {
        return isAbstaining;
    }

    /** Lets all reachable nodes complete their pending rebuilds with the data that is available. */
    void acceptLoss() {
        acceptOwnLoss();
        peers.forEach(peer -> send(peer, 0, new ProgressMessage.AcceptLoss()));
    }

    private void acceptOwnLoss() {
        if (isStarted && !isMarkingDamage && (isAbstaining || !store.damage().isEmpty())) {
            LOG.warn("an operator has accepted the loss of the data that cannot be rebuilt");
            isAbstaining = false;
            save();
            onLossAccepted.run();
        }
    }

    private PeerProgressFile.Content content() {
        return new PeerProgressFile.Content(
                generation, new TreeMap<>(progressOfPeers), new TreeMap<>(unchecked), isAbstaining);
    }

    /** Stores the state if it has changed. A later tick retries after a failure. */
    private void save() {
        PeerProgressFile.Content content = content();
        if (isSaving || !isStarted || (content.equals(saved) && checked.equals(durablyChecked))) {
            return;
        }
        isSaving = true;
        Set<NodeId> checkedNow = new TreeSet<>(checked);
        blocking.execute(() -> {
            boolean isDurable = file.write(content);
            runOnControlLoop(() -> {
                isSaving = false;
                if (isDurable) {
                    onSaved(content, checkedNow);
                }
            });
        });
    }

    private void onSaved(PeerProgressFile.Content content, Set<NodeId> checkedThen) {
        saved = content;
        checkedThen.stream().filter(peer -> !durablyChecked.contains(peer)).forEach(this::sendUpdate);
        durablyChecked = checkedThen;
        if (!checked.equals(durablyChecked)) {
            save();
        }
    }

    private void runOnControlLoop(Runnable task) {
        try {
            control.loop().execute(task);
        } catch (RejectedExecutionException ignored) {
            // The node is shutting down.
        }
    }
}
