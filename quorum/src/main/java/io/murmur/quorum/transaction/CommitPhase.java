package io.murmur.quorum.transaction;

import com.google.common.collect.Iterables;
import com.google.common.collect.Lists;
import io.murmur.model.Cell;
import io.murmur.model.Digest;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.peer.TransactionMessage.Outcome;
import io.murmur.peer.TransactionMessage.Voted;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Failure.Effect;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.common.QuorumCounter;
import io.murmur.quorum.plan.ReplicaPlan;
import io.murmur.spi.Timers;
import io.murmur.spi.Timers.Timer;
import io.murmur.spi.VoteHeader;
import io.murmur.spi.VotedKey;
import io.murmur.spi.atomic.CasOutcome;
import io.murmur.spi.timing.WaitRecorder;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Commits the changes of a {@link Transaction}. All replicas vote on its keys, and those that vote yes hold the keys until
 * they know the outcome. Once a majority holds each key, all values that the transaction has read are current. That is
 * its place in the serial order.
 *
 * <p>If all keys have the replicas of the {@linkplain DecisionRecords decision record}, and all of these vote yes, the
 * votes are an <i>implicit commit</i>. Otherwise the record decides. Once this phase has asked the record, it obeys only
 * the record, because a late vote could contradict it.
 *
 * <p>A key that is only read is merely <i>checked</i> if the transaction writes nothing, or if the key has other replicas
 * than the record. It is then never blocked on behalf of unrelated nodes. The last check starts after all votes. Otherwise
 * a client could change the checked key, and then read an old value of another one.
 */
final class CommitPhase {

    /** The minimum time for which a majority waits for the last votes, which is much cheaper than using the record. */
    private static final long MIN_GRACE_NANOS = Duration.ofMillis(10).toNanos();

    /**
     * Limits that wait in a fast network, so that it does not double the time that a vote has waited for a read lease.
     */
    private static final long MAX_GRACE_NANOS = Duration.ofMillis(40).toNanos();

    private final Transaction transaction;
    private final TransactionCoordinator coordinator;
    private final CallContext context;
    private final Version id;
    private final long readMillis;
    private final DecisionRecords.@Nullable Lease record;
    private final boolean hasChanges;

    /** The keys of the first round, starting with those that are held. */
    private final List<KeyState> voted = new ArrayList<>();

    private final List<KeyState> checked = new ArrayList<>(0);
    private final List<VotedKey> requests = new ArrayList<>();
    private final int heldCount;
    private final VoteHeader header;
    private @Nullable VoteRound votes;
    private @Nullable VoteRound checks;
    private @Nullable Timer grace;

    /** Whether the outcome is known, or only the record may determine it. */
    private boolean isDecided;

    /**
     * Prepares the commit.
     *
     * @param used the keys that the functions have used, with their {@linkplain KeyState#written new cells}
     * @param record null if no key is written
     * @param readMillis the time at which the first function has run
     */
    CommitPhase(
            Transaction transaction,
            List<KeyState> used,
            Version id,
            DecisionRecords.@Nullable Lease record,
            boolean hasChanges,
            long readMillis) {
        this.transaction = transaction;
        this.coordinator = transaction.coordinator();
        this.context = coordinator.context();
        this.id = id;
        this.record = record;
        this.hasChanges = hasChanges;
        this.readMillis = readMillis;
        ReplicaPlan recordPlan = record == null ? null : coordinator.decisions().replicasNear(record.key());
        boolean sharesReplicas = true;
        for (KeyState key : used) {
            boolean isNearRecord = recordPlan != null && key.plan().hasSameReplicas(recordPlan);
            sharesReplicas &= isNearRecord && !key.plan().isJoint();
            (isNearRecord || key.written() != null ? voted : checked).add(key);
        }
        heldCount = voted.size();
        voted.forEach(key -> requests.add(requestFor(key, true)));
        // A cell of a single replica must be shown to be chosen before the last check starts.
        checked.stream().filter(key -> key.near() != 0).forEach(key -> {
            voted.add(key);
            requests.add(requestFor(key, false));
        });
        List<NodeId> replicas = sharesReplicas && recordPlan != null ? implicitReplicas(recordPlan) : List.of();
        header = new VoteHeader(
                id,
                record == null ? null : record.key(),
                transaction.level(),
                replicas,
                replicas.isEmpty() ? List.of() : heldSlots());
    }

    private static VotedKey requestFor(KeyState key, boolean isHeld) {
        Cell found = key.found();
        return new VotedKey(
                key.key(),
                key.plan().epoch(),
                found == null ? null : Digest.of(found),
                key.written(),
                isHeld,
                key.isBlind());
    }

    /** Returns the replicas whose votes are a commit, or none if only the record can commit the transaction. */
    private List<NodeId> implicitReplicas(ReplicaPlan plan) {
        int acceptors = plan.acceptors(transaction.level());
        boolean isPossible = transaction.level().isSerial()
                // Either of two replicas must be able to restore the other, and one vote does not show a commit.
                && Integer.bitCount(acceptors) != 2
                && (acceptors & ~context.plans().alive(plan)) == 0
                && VoteRound.fitsInOneSlice(requests)
                // A replica may refuse the implicit votes of a slow coordinator again and again.
                && !Iterables.any(transaction.calls(), TransactionCall::hasFailedAttempt);
        if (!isPossible) {
            return List.of();
        }
        return acceptors == plan.all()
                ? plan.owners()
                : plan.owners().stream()
                        .filter(node -> (acceptors & (1 << plan.indexOf(node))) != 0)
                        .toList();
    }

    /** Returns the first slot of each partition with a held key. */
    private List<Integer> heldSlots() {
        BitSet partitions = new BitSet();
        voted.subList(0, heldCount).forEach(key -> partitions.set(key.plan().partition()));
        return Participants.firstSlots(context.ring(), partitions);
    }

    void start() {
        if (record != null) {
            transaction.participants().setTransactionId(id);
        }
        if (header.mayCommitImplicitly()) {
            transaction.batch().setInDoubt(true, hasChanges);
        }
        votes = newRound(voted, requests, transaction.isOptimistic(), this::onMajorities);
        transaction.startRound(votes);
    }

    private VoteRound newRound(List<KeyState> keys, List<VotedKey> asked, boolean isOptimistic, Runnable next) {
        return new VoteRound(transaction, keys, asked, header, readMillis, isOptimistic, new KeyRound.Listener() {
            @Override
            public void onNoMajority(KeyState key, @Nullable Failure failure) {
                abort(() -> transaction.onNoVotes(key.key(), failure));
            }

            @Override
            public void onDone() {
                next.run();
            }
        });
    }

    void onVote(NodeId from, Voted vote) {
        if (checks != null) {
            checks.receive(from, vote);
        }
        VoteRound round = Objects.requireNonNull(votes);
        round.receive(from, vote);
        if (grace != null && !isDecided) {
            commitIfUnanimous(round);
        }
    }

    private void onMajorities() {
        VoteRound round = Objects.requireNonNull(votes);
        if (header.mayCommitImplicitly()) {
            commitIfUnanimous(round);
        } else if (checked.isEmpty()) {
            onValidated();
        } else {
            checks = newRound(
                    checked, Lists.transform(checked, key -> requestFor(key, false)), false, this::onValidated);
            transaction.startRound(checks);
        }
    }

    private void commitIfUnanimous(VoteRound round) {
        if (round.isUnanimous()) {
            stopWaiting();
            onCommitted(Outcome.COMMITTED_IMPLICITLY);
        } else if (!round.mayBecomeUnanimous() || Iterables.any(header.replicas(), this::isLate)) {
            decide(true, transaction::retry);
        } else if (grace == null) {
            long maxNanos = context.times().allowForRoundTrips(MAX_GRACE_NANOS);
            long graceNanos = Math.clamp(context.now() - round.startedNanos(), MIN_GRACE_NANOS, maxNanos);
            grace = context.timers().after(graceNanos, () -> {
                header.replicas().stream().filter(round::awaits).forEach(coordinator.lateVoters()::add);
                decide(true, transaction::retry);
            });
        }
    }

    private boolean isLate(NodeId replica) {
        return coordinator.lateVoters().contains(replica)
                && Objects.requireNonNull(votes).awaits(replica);
    }

    private void stopWaiting() {
        isDecided = true;
        Timers.cancel(grace);
    }

    private void onValidated() {
        if (record == null) {
            transaction.end();
            transaction.unlock();
            transaction.calls().forEach(call -> call.complete(id, 0));
        } else if (coordinator.decisions().isTooLateToCommit(record)) {
            transaction.retry();
        } else if (transaction.batch().arePending()) {
            transaction.batch().setInDoubt(true, hasChanges);
            decide(true, transaction::retry);
        } else {
            // A request has already failed without effect, so its changes must not commit.
            transaction.abort(Duration.ZERO);
        }
    }

    /** Runs a task that aborts the transaction, unless a recovery may have committed it and the record confirms that. */
    void abort(Runnable task) {
        if (isDecided) {
            return;
        }
        if (mayBeRecoveredAsCommit()) {
            Objects.requireNonNull(votes).cancel();
            decide(false, task);
        } else {
            stopWaiting();
            transaction.batch().setInDoubt(false, false);
            task.run();
        }
    }

    private boolean mayBeRecoveredAsCommit() {
        // After the commit window, a replica may have lost all traces of its yes.
        return header.mayCommitImplicitly()
                && (!Objects.requireNonNull(votes).isRuledOut()
                        || coordinator.decisions().isTooLateToCommit(Objects.requireNonNull(record)));
    }

    private void decide(boolean isCommit, Runnable ifAborted) {
        stopWaiting();
        Decision decision = Decision.of(id, isCommit, header.mayCommitImplicitly() ? header.slots() : heldSlots());
        WaitRecorder waits = WaitRecorder.all(transaction.calls());
        coordinator.decisions().decide(Objects.requireNonNull(record), decision, waits, outcome -> {
            switch (outcome) {
                case CasOutcome.Done<Boolean> done when done.result() -> onCommitted(Outcome.COMMITTED);
                case CasOutcome.Done<Boolean> ignored -> {
                    transaction.batch().setInDoubt(false, false);
                    ifAborted.run();
                }
                case CasOutcome.Failed<Boolean> failed -> onDecisionFailed(failed.failure());
            }
        });
    }

    private void onDecisionFailed(Failure failure) {
        if (failure.effect() == Effect.NONE && !header.mayCommitImplicitly()) {
            transaction.batch().setInDoubt(false, false);
            transaction.batch().fail(failure);
            transaction.abort(Duration.ZERO);
        } else {
            coordinator.decisions().abandon(Objects.requireNonNull(record));
            transaction.onOutcomeUnknown(failure);
        }
    }

    private void onCommitted(Outcome outcome) {
        context.counters().increment(QuorumCounter.TRANSACTION_COMMITS);
        if (outcome == Outcome.COMMITTED_IMPLICITLY) {
            context.counters().increment(QuorumCounter.TRANSACTION_IMPLICIT_COMMITS);
        }
        transaction.onCommitted();
        int holders = release(outcome).holders();
        transaction.calls().forEach(call -> call.complete(id, holders));
    }

    /** Frees the keys of a transaction that is certain never to commit. */
    void rollBack() {
        stopWaiting();
        if (record == null) {
            transaction.unlock();
        } else {
            release(Outcome.ABORTED);
        }
    }

    private ReleasePhase release(Outcome outcome) {
        ReleasePhase release = new ReleasePhase(
                coordinator,
                transaction.participants(),
                voted.subList(0, heldCount),
                Objects.requireNonNull(votes)::acknowledged,
                Objects.requireNonNull(record),
                outcome);
        transaction.close();
        coordinator.releases().start(release);
        return release;
    }
}
