package io.murmur.antientropy;

import io.murmur.model.Cell;
import io.murmur.model.Conflicts;
import io.murmur.model.Digest;
import io.murmur.model.Key;
import io.murmur.model.NameFormat;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Ring;
import io.murmur.spi.Storage.KeyedCell;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks all replicas about keys on which the two replicas of a {@link MerkleDiff} cannot both be right, and restores the
 * cell that the {@link KeyVerdict} chooses on those two. Such a key has {@linkplain Conflicts conflicting} cells, or only one
 * of the two has it although it is older than the other's purge boundary. Neither happens unless a replica has lost or
 * altered data that its checksums did not cover. Confined to the shard's thread.
 */
final class ReplicaVote {

    private static final Logger LOG = LoggerFactory.getLogger(ReplicaVote.class);

    /**
     * A cell is restored only within the purge delay divided by this number after it was read. The tombstone of a later
     * deletion still exists then, and supersedes it (invariant 5).
     */
    private static final int RESTORE_WINDOW_DIVISOR = 4;

    /**
     * The result of a vote.
     *
     * @param confirmed the keys whose value the replicas have confirmed, and which this node now has
     * @param problem why some key was not repaired, or null
     * @param lacksAnswer whether a replica that is alive has not answered, although it might have confirmed a key
     */
    record Result(Set<Key> confirmed, @Nullable String problem, boolean lacksAnswer) {}

    private final SyncContext context;
    private final MerkleDiff.Mode mode;
    private final CellTransfer transfer;
    private final long purgeBoundaryMillis;
    private final Ring ring;
    private final List<Key> keys;
    private final Consumer<Result> callback;
    private final Map<Key, List<KeyVerdict.Copy>> copies = new HashMap<>();
    private final Set<NodeId> answered = new HashSet<>();
    private final Map<NodeId, TreeMap<Key, KeyVerdict.Chosen>> chosenByReplica = new TreeMap<>();
    private final Set<Key> confirmed = new HashSet<>();
    private @Nullable String problem;
    private boolean lacksAnswer;
    private long expiryNanos;

    /**
     * Creates a vote.
     *
     * @param transfer the transfer between the two replicas of the diff
     * @param purgeBoundaryMillis the higher of their purge boundaries
     * @param keys the disputed keys, sorted
     * @param callback called once, unless the diff ends first
     */
    ReplicaVote(
            SyncContext context,
            MerkleDiff.Mode mode,
            CellTransfer transfer,
            long purgeBoundaryMillis,
            List<Key> keys,
            Consumer<Result> callback) {
        this.context = context;
        this.mode = mode;
        this.transfer = transfer;
        this.purgeBoundaryMillis = purgeBoundaryMillis;
        this.ring = context.environment().ring().current();
        this.keys = keys;
        this.callback = callback;
    }

    /** Starts the vote. In a catch-up this node does not vote, because it may have copied its cells from a voter. */
    void start() {
        ask(ring.owners(transfer.scope().partition()).stream()
                .filter(replica -> mode == MerkleDiff.Mode.REPAIR || !replica.equals(self()))
                .sorted(Comparator.comparing(replica -> !replica.equals(self())))
                .iterator());
    }

    private NodeId self() {
        return context.environment().self();
    }

    private List<NodeId> replicasOf(Key key) {
        return ring.owners(transfer.scope().partition(), context.replicas().of(key.cache()));
    }

    private void ask(Iterator<NodeId> voters) {
        if (!voters.hasNext()) {
            keys.forEach(this::decide);
            restore(chosenByReplica.entrySet().iterator());
            return;
        }
        NodeId voter = voters.next();
        read(
                voter,
                keys.stream().filter(key -> replicasOf(key).contains(voter)).toList(),
                (entries, next) -> {
                    entries.forEach(entry -> copies.computeIfAbsent(entry.key(), key -> new ArrayList<>())
                            .add(new KeyVerdict.Copy(voter, Digest.of(entry.cell()), isLive(entry.cell()))));
                    if (transfer.replica().isActive()) {
                        next.run();
                    }
                },
                isComplete -> {
                    if (isComplete) {
                        answered.add(voter);
                    }
                    ask(voters);
                });
    }

    private boolean isLive(Cell cell) {
        return Cell.visible(cell, context.environment().clock().wallMillis()) != null;
    }

    /** Reads a replica's cells, and reports whether it has returned all of them. */
    private void read(NodeId replica, List<Key> wanted, CellTransfer.PageHandler onPage, Consumer<Boolean> done) {
        if (!transfer.replica().isActive()) {
            return;
        }
        if (replica.equals(self())) {
            transfer.readLocal(wanted, onPage, () -> done.accept(true));
        } else {
            transfer.withSource(replica, reason -> {
                        problem = "'" + context.environment().ring().nameOf(replica) + "' failed: " + reason;
                        lacksAnswer |= context.environment().liveness().isAlive(replica);
                        done.accept(false);
                    })
                    .readRemote(wanted, onPage, () -> done.accept(true));
        }
    }

    private void decide(Key key) {
        List<NodeId> replicas = replicasOf(key);
        int voters = (int) replicas.stream().filter(answered::contains).count();
        int minCopies = (mode == MerkleDiff.Mode.REPAIR ? replicas.size() : voters) / 2 + 1;
        switch (KeyVerdict.of(copies.getOrDefault(key, List.of()), minCopies, purgeBoundaryMillis)) {
            case KeyVerdict.Absent ignored -> {}
            case KeyVerdict.Chosen chosen -> {
                if (needs(self(), key, chosen) || needs(transfer.source().node(), key, chosen)) {
                    chosenByReplica
                            .computeIfAbsent(chosen.copy().replica(), replica -> new TreeMap<>())
                            .put(key, chosen);
                }
            }
            case KeyVerdict.Undecided undecided -> {
                if (mode == MerkleDiff.Mode.REPAIR && voters == replicas.size()) {
                    problem = undecided.problem() + "; the log of '"
                            + context.environment().ring().nameOf(self()) + "' names the key";
                    LOG.error("could not repair {}: {}", NameFormat.of(key), undecided.problem());
                }
            }
        }
    }

    /** Returns whether a replica must store the chosen cell. A replica without the key needs no tombstone. */
    private boolean needs(NodeId replica, Key key, KeyVerdict.Chosen chosen) {
        if (mode == MerkleDiff.Mode.CATCH_UP) {
            return replica.equals(self())
                    && (chosen.hasConflict() || chosen.copy().isLive());
        }
        return chosen.hasConflict()
                || copies.getOrDefault(key, List.of()).stream()
                        .filter(copy -> copy.replica().equals(replica))
                        .findFirst()
                        .map(copy -> !copy.digest().equals(chosen.copy().digest()))
                        .orElse(chosen.copy().isLive());
    }

    /** Reads the chosen cells again, because the vote keeps only their digests, and restores them. */
    private void restore(Iterator<Map.Entry<NodeId, TreeMap<Key, KeyVerdict.Chosen>>> remaining) {
        if (!remaining.hasNext()) {
            if (transfer.replica().isActive()) {
                callback.accept(new Result(confirmed, problem, lacksAnswer && confirmed.size() < keys.size()));
            }
            return;
        }
        Map.Entry<NodeId, TreeMap<Key, KeyVerdict.Chosen>> next = remaining.next();
        startRestoreWindow();
        read(
                next.getKey(),
                List.copyOf(next.getValue().keySet()),
                (entries, done) -> restorePage(entries, next.getValue(), done),
                isComplete -> restore(remaining));
    }

    private void startRestoreWindow() {
        expiryNanos = context.environment().clock().monotonicNanos()
                + context.settings().purgeAfter().toNanos() / RESTORE_WINDOW_DIVISOR;
    }

    private void restorePage(List<KeyedCell> entries, Map<Key, KeyVerdict.Chosen> verdicts, Runnable done) {
        List<KeyedCell> local = new ArrayList<>();
        List<KeyedCell> remote = new ArrayList<>();
        for (KeyedCell entry : entries) {
            KeyVerdict.Chosen chosen = Objects.requireNonNull(verdicts.get(entry.key()));
            // Any other cell was written after the vote, and reaches the replicas as usual.
            if (Digest.matches(chosen.copy().digest(), entry.cell())) {
                KeyedCell restored =
                        chosen.hasConflict() ? new KeyedCell(entry.key(), Conflicts.superseding(entry.cell())) : entry;
                if (needs(self(), entry.key(), chosen)) {
                    local.add(restored);
                }
                if (needs(transfer.source().node(), entry.key(), chosen)) {
                    remote.add(restored);
                }
                confirmed.add(entry.key());
            }
        }
        transfer.restore(local, remote, expiryNanos, () -> {
            startRestoreWindow();
            done.run();
        });
    }
}
