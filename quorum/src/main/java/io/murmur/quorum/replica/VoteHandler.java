package io.murmur.quorum.replica;

import com.google.common.collect.Iterables;
import com.google.common.collect.Lists;
import io.murmur.model.Cell;
import io.murmur.model.CellView;
import io.murmur.model.Consistency;
import io.murmur.model.Digest;
import io.murmur.model.HybridClock;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.model.ring.Ring;
import io.murmur.peer.PeerMessage;
import io.murmur.peer.PeerReply.AncestryLink;
import io.murmur.peer.SyncReply.Shard;
import io.murmur.peer.TransactionMessage.Answer;
import io.murmur.peer.TransactionMessage.Forget;
import io.murmur.peer.TransactionMessage.Outcome;
import io.murmur.peer.TransactionMessage.Query;
import io.murmur.peer.TransactionMessage.Resolve;
import io.murmur.peer.TransactionMessage.Resolved;
import io.murmur.peer.TransactionMessage.Verdict;
import io.murmur.peer.TransactionMessage.Vote;
import io.murmur.peer.TransactionMessage.VoteState;
import io.murmur.peer.TransactionMessage.Voted;
import io.murmur.protocol.Failure;
import io.murmur.protocol.MemoryQuota;
import io.murmur.quorum.common.ParentBound;
import io.murmur.quorum.common.QuorumCounter;
import io.murmur.quorum.common.QuorumEnvironment;
import io.murmur.quorum.common.QuorumSettings;
import io.murmur.spi.HeapShare;
import io.murmur.spi.Storage;
import io.murmur.spi.Storage.PromiseOutcome;
import io.murmur.spi.VoteHeader;
import io.murmur.spi.VoteLog;
import io.murmur.spi.VotedKey;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Serves the votes of transactions and their outcomes, and starts the recovery of a vote whose coordinator has become
 * silent (docs/design/transactions.md#commit-protocol). Confined to the shard's thread.
 */
public final class VoteHandler {

    /** The first bytes of each transaction have a limit of their own, so that large ones delay no small one. */
    private static final int BASE_BYTES = 64 << 10;

    /** The age whose lease an implicit commit gets. It blocks no key, and is normally forgotten much sooner. */
    private static final long COMMITTED_AGE_MILLIS = 4000;

    private static final int MAX_RECOVERIES = 64;

    /** Determines the outcome of a transaction without its coordinator. */
    public interface Recovery {

        /** Reports whether the decision record holds the commit, or null if the outcome is still unknown. */
        void recover(VoteHeader vote, Consumer<@Nullable Boolean> callback);
    }

    /** Is notified of a yes vote before its coordinator is. */
    public interface Listener {

        /** Called for a key that may change to this version without a further step of this replica. */
        void onVote(Key key, Version version);
    }

    /** The recipient of acknowledgements. */
    private record Requester(NodeId node, long id) {}

    private final Replica replica;
    private final Votes votes;
    private final QuorumEnvironment environment;
    private final QuorumSettings settings;
    private final HybridClock hybridClock;
    private final RecentWrites recentWrites;
    private final PromiseBound promiseBound;
    private final MemoryQuota memory;
    private final Shard shard;
    private Map<Requester, List<Version>> unacknowledged = new LinkedHashMap<>();
    private Recovery recovery = (vote, callback) -> callback.accept(null);
    private Listener listener = (key, version) -> {};
    private long highestResolved;
    private int recoveries;
    private boolean isSweepScheduled;

    VoteHandler(
            Replica replica,
            QuorumEnvironment environment,
            QuorumSettings settings,
            HybridClock hybridClock,
            RecentWrites recentWrites,
            PromiseBound promiseBound) {
        this.replica = replica;
        this.votes = replica.votes();
        this.environment = environment;
        this.settings = settings;
        this.hybridClock = hybridClock;
        this.recentWrites = recentWrites;
        this.promiseBound = promiseBound;
        this.shard = new Shard(settings.shard(), settings.shards());
        this.memory =
                MemoryQuota.of(settings.bytes(HeapShare.COMMIT_LOG) / 2, BASE_BYTES, MemoryQuota.COMMANDS_EXHAUSTED);
        storage().votes().recovered().forEach(this::restore);
    }

    private void restore(VoteLog.Recovered recovered) {
        Votes.Entry entry = newEntry(recovered.header(), recovered.isCommitted() ? COMMITTED_AGE_MILLIS : 0);
        entry.setCommitted(recovered.isCommitted());
        hybridClock.observe(recovered.header().id());
        recovered
                .keys()
                .forEach(key -> replica.acceptor()
                        .recordArrival(key.key(), entry.header().id()));
        votes.hold(entry, Votes.RECOVERED_PART, recovered.keys());
        votes.endPending(entry, Votes.RECOVERED_PART, recovered.keys());
    }

    private Votes.Entry newEntry(VoteHeader header, long ageMillis) {
        return new Votes.Entry(
                header,
                new LockLease(ageMillis),
                memory.newAccount(),
                environment.clock().monotonicNanos());
    }

    public void setRecovery(Recovery newRecovery) {
        recovery = newRecovery;
    }

    public void setListener(Listener newListener) {
        listener = newListener;
    }

    Replica replica() {
        return replica;
    }

    Storage storage() {
        return environment.storage();
    }

    // ---- voting

    /** Votes on this shard's keys in a message. */
    public void handle(NodeId from, Vote vote) {
        List<VotedKey> keys = ownKeys(vote);
        for (VotedKey key : keys) {
            if (key.cell() != null) {
                replica.heldLeases().onChange(key.key());
            }
        }
        handle(from, vote, keys);
    }

    /** Votes on these keys of a message, or repeats the earlier reply. */
    void handle(NodeId from, Vote vote, List<VotedKey> keys) {
        Votes.Entry entry = votes.get(vote.transaction().id());
        if (entry != null && entry.isPendingPart(vote.part())) {
            entry.afterPending(() -> handle(from, vote, keys));
        } else if (entry != null && hasLogged(entry, vote, keys)) {
            reply(from, vote, Verdict.YES, null, null);
        } else if (vote.deadlineNanos() - environment.clock().monotonicNanos() > 0) {
            new VoteCheck(this, from, vote, keys).start();
        }
    }

    private List<VotedKey> ownKeys(Vote vote) {
        List<VotedKey> keys = new ArrayList<>(vote.keys());
        if (shard.count() > 1) {
            Ring ring = environment.ring().current();
            keys.removeIf(key -> !shard.has(ring.partitionOf(key.key().slot())));
        }
        return keys;
    }

    /** Returns whether this shard has voted yes on a message. The log does not have the numbers of the messages. */
    private boolean hasLogged(Votes.Entry entry, Vote vote, List<VotedKey> keys) {
        if (!entry.parts().containsKey(Votes.RECOVERED_PART)) {
            return entry.parts().containsKey(vote.part());
        }
        List<VotedKey> held = keys.stream().filter(VotedKey::isHeld).toList();
        return !held.isEmpty()
                && (entry.isCommitted()
                        || (!entry.isPending() && Iterables.all(held, key -> entry.equals(votes.on(key.key())))));
    }

    /**
     * Commits the open vote on a key if another transaction has read its cell. Its outcome is then still in flight to this
     * replica.
     */
    void inferCommit(Key key, @Nullable Digest parent) {
        Votes.Entry open = votes.on(key);
        if (open != null
                && parent != null
                && parent.version().equals(open.header().id())
                && !open.isPending()) {
            resolve(open, open.header().mayCommitImplicitly() ? Outcome.COMMITTED_IMPLICITLY : Outcome.COMMITTED);
        }
    }

    /** Returns whether this shard may hold keys for a transaction. An old one could commit below a purge boundary. */
    boolean admits(VoteHeader header) {
        Votes.Entry entry = votes.get(header.id());
        long oldMillis =
                environment.clock().wallMillis() - settings.minPurgeAge().toMillis() / 2;
        return header.decisionKey() != null
                && (header.level().isSerial() || header.level().equals(Consistency.EACH_QUORUM))
                && (entry == null || !entry.isCommitted())
                && header.id().wallMillis() >= oldMillis
                && replica.backupPause().admitsVote();
    }

    Votes.Entry entryFor(Vote vote) {
        hybridClock.observe(vote.transaction().id());
        scheduleSweep();
        Votes.Entry entry = votes.get(vote.transaction().id());
        entry = entry != null ? entry : newEntry(vote.transaction(), vote.ageMillis());
        entry.lease().renew();
        return entry;
    }

    /** Returns whether a read may have reported the expiry of a value that a transaction has seen before. */
    boolean hasExpiredSince(long readMillis, @Nullable CellView stored) {
        return stored != null
                && stored.originalExpiry() != Cell.NEVER
                && Cell.expiresBetween(stored, readMillis, environment.clock().wallMillis());
    }

    /** Logs a yes. An implicit one also raises the bound, so that no restart lets this shard vote on it again. */
    void log(VoteHeader header, List<VotedKey> keys, Consumer<PromiseOutcome> callback) {
        if (header.mayCommitImplicitly()) {
            promiseBound.whenCovered(header.id(), outcome -> {});
        }
        storage().votes().add(header, keys, callback);
    }

    void onLogged(List<VotedKey> keys, Version id) {
        for (VotedKey key : keys) {
            if (key.cell() != null) {
                listener.onVote(key.key(), id);
            }
        }
    }

    /** Votes no, once that is final. */
    void refuse(NodeId from, Vote vote, @Nullable Version conflict, @Nullable Failure failure) {
        votes.refuse(vote.transaction().id());
        // A shard that is damaged, or has been rebuilt under a newer ring, may have lost a yes.
        boolean knowsItsVotes = !(failure instanceof Failure.StaleRing)
                && vote.transaction().slots().stream().allMatch(this::isIntact);
        Consumer<PromiseOutcome> answer = outcome -> {
            Verdict verdict = knowsItsVotes && outcome instanceof PromiseOutcome.Recorded ? Verdict.NO : Verdict.FAILED;
            reply(from, vote, verdict, conflict, failure);
        };
        if (failure == null) {
            promiseBound.whenCovered(vote.transaction().id(), answer);
        } else {
            // A vote that the log has rejected may be on the disk until the next fsync.
            storage().promise(vote.transaction().id().timestamp(), answer);
        }
    }

    void reply(NodeId to, Vote vote, Verdict verdict, @Nullable Version conflict, @Nullable Failure failure) {
        if (verdict == Verdict.NEEDS_VALUES) {
            replica.counters().increment(QuorumCounter.DELTA_MISSES);
        }
        environment.network().send(to, new Voted(vote.id(), epoch(), vote.part(), shard, verdict, conflict, failure));
    }

    private long epoch() {
        return environment.ring().current().epoch();
    }

    void renew(Version id) {
        Votes.Entry entry = votes.get(id);
        if (entry != null) {
            entry.lease().renew();
        }
    }

    // ---- outcomes

    /** Applies an outcome and releases the transaction's locks. The next sweep acknowledges the message. */
    public void handle(NodeId from, Resolve message) {
        Version id = message.transactionId();
        Votes.Entry entry = votes.get(id);
        if (entry != null && entry.isPending()) {
            entry.afterPending(() -> handle(from, message));
            return;
        }
        boolean isTimely = replica.checkClockDrift(id) == null;
        if (isTimely && (entry == null || message.outcome() != Outcome.COMMITTED_IMPLICITLY)) {
            // A request for a vote may still be in flight.
            votes.refuse(id);
        }
        if (entry != null) {
            resolve(entry, message.outcome());
        }
        Version owner = message.owner();
        if (owner != null) {
            replica.unlock(owner, message.outcome() == Outcome.ABORTED ? Version.ZERO : id);
        }
        if (isTimely) {
            highestResolved = Math.max(highestResolved, id.timestamp());
            unacknowledged
                    .computeIfAbsent(new Requester(from, message.id()), ignored -> new ArrayList<>())
                    .add(id);
            scheduleSweep();
        }
    }

    private void resolve(Votes.Entry entry, Outcome outcome) {
        if (outcome != Outcome.ABORTED && !entry.isCommitted()) {
            commit(entry);
        }
        if (outcome != Outcome.COMMITTED_IMPLICITLY
                && entry.equals(votes.get(entry.header().id()))) {
            storage().votes().remove(entry.header().id());
            votes.remove(entry);
        }
    }

    private void commit(Votes.Entry entry) {
        Version id = entry.header().id();
        CasAcceptor acceptor = replica.acceptor();
        storage().votes().commit(id);
        entry.parts().forEach((part, keys) -> {
            for (VotedKey voted : keys) {
                Cell cell = voted.cell();
                if (cell == null) {
                    continue;
                }
                // The log does not have the parents. A missing link only makes the outcome of a retry unknown.
                if (part != Votes.RECOVERED_PART) {
                    acceptor.link(voted.key(), List.of(new AncestryLink(id, parentOf(voted, id))), id);
                }
                acceptor.onCommitted(voted.key(), cell.version());
                recentWrites.recordStored(voted.key(), cell.version(), null, true, entry.arrivedNanos());
            }
        });
        entry.setCommitted(true);
        entry.setLease(new LockLease(COMMITTED_AGE_MILLIS));
        votes.close(entry);
    }

    private static @Nullable Version parentOf(VotedKey voted, Version id) {
        if (voted.isBlind()) {
            return ParentBound.at(id.wallMillis());
        }
        return voted.parent() == null ? null : voted.parent().version();
    }

    /** Forgets implicit commits. */
    public void handle(Forget message) {
        for (Version id : message.transactionIds()) {
            Votes.Entry entry = votes.get(id);
            if (entry != null) {
                entry.afterPending(() -> resolve(entry, Outcome.COMMITTED));
            }
        }
    }

    // ---- recovery

    /** Reports the durable state of a transaction. Abstains if the shard may have lost its vote. */
    public void handle(NodeId from, Query query) {
        Version id = query.transactionId();
        Votes.Entry entry = votes.get(id);
        if (entry != null && entry.isPending()) {
            entry.afterPending(() -> handle(from, query));
            return;
        }
        if (replica.checkClockDrift(id) != null || !query.slots().stream().allMatch(this::isIntact)) {
            return;
        }
        VoteState state = entry == null ? VoteState.NONE : stateOf(entry);
        if (state == VoteState.NONE) {
            votes.refuse(id);
        }
        storage().promise(id.timestamp(), outcome -> {
            if (outcome instanceof PromiseOutcome.Recorded) {
                environment.network().send(from, new Answer(query.id(), epoch(), shard, state));
            }
        });
    }

    /** After a restart with other shards, an open vote may have the keys of only some of this shard's partitions. */
    private VoteState stateOf(Votes.Entry entry) {
        if (entry.isCommitted()) {
            return VoteState.COMMITTED;
        }
        Ring ring = environment.ring().current();
        BitSet missing = new BitSet();
        entry.header().slots().stream()
                .map(ring::partitionOf)
                .filter(shard::has)
                .forEach(missing::set);
        for (VotedKey key : Iterables.concat(entry.parts().values())) {
            missing.clear(ring.partitionOf(key.key().slot()));
        }
        return missing.isEmpty() ? VoteState.OPEN : VoteState.NONE;
    }

    private boolean isIntact(int slot) {
        return !shard.has(environment.ring().current().partitionOf(slot))
                || !storage().isDamaged(slot);
    }

    /** Starts the leases of recovered votes. Call it when the node has a ring. */
    void scheduleSweep() {
        if (!isSweepScheduled) {
            isSweepScheduled = true;
            environment.timers().after(LockLease.SWEEP_INTERVAL, this::sweep);
        }
    }

    private void sweep() {
        isSweepScheduled = false;
        acknowledge();
        for (Votes.Entry entry : List.copyOf(votes.all())) {
            votes.onSweep(entry);
            if (entry.lease().onSweep() && !entry.isRecovering() && recoveries < MAX_RECOVERIES) {
                recover(entry);
            }
        }
        if (!votes.all().isEmpty()) {
            scheduleSweep();
        }
    }

    /** Acknowledges the recent outcomes with one fsync. It also makes the refusals of their ids durable. */
    private void acknowledge() {
        if (unacknowledged.isEmpty()) {
            return;
        }
        Map<Requester, List<Version>> resolved = unacknowledged;
        unacknowledged = new LinkedHashMap<>();
        storage().promise(highestResolved, outcome -> {
            if (outcome instanceof PromiseOutcome.Recorded) {
                resolved.forEach((to, ids) -> Lists.partition(ids, PeerMessage.MAX_PARTS)
                        .forEach(some ->
                                environment.network().send(to.node(), new Resolved(to.id(), epoch(), shard, some))));
            }
        });
    }

    /** Reports whether a transaction's decision record has no majority until a rebuild or a ring recovery ends. */
    public void setStranded(Version id, boolean isStranded) {
        Votes.Entry entry = votes.get(id);
        if (entry != null) {
            votes.setStranded(entry, isStranded);
        }
    }

    private void recover(Votes.Entry entry) {
        entry.setRecovering(true);
        recoveries++;
        recovery.recover(entry.header(), isCommitted -> {
            entry.setRecovering(false);
            recoveries--;
            if (isCommitted == null) {
                entry.setLease(new LockLease(0));
                return;
            }
            entry.afterPending(() -> {
                if (entry.equals(votes.get(entry.header().id()))) {
                    votes.refuse(entry.header().id());
                    resolve(entry, isCommitted ? Outcome.COMMITTED : Outcome.ABORTED);
                }
            });
        });
    }
}
