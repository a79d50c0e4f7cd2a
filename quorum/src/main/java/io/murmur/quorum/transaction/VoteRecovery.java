package io.murmur.quorum.transaction;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.peer.PeerCalls;
import io.murmur.peer.TransactionMessage.Answer;
import io.murmur.peer.TransactionMessage.Query;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Message;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.common.QuorumCounter;
import io.murmur.quorum.plan.ReplicaPlan;
import io.murmur.spi.Timers;
import io.murmur.spi.Timers.Timer;
import io.murmur.spi.VoteHeader;
import io.murmur.spi.atomic.CasOutcome;
import io.murmur.spi.timing.WaitRecorder;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Determines the outcome of a transaction for a replica whose vote has outlasted its lease. The outcome is always that of
 * the decision record. A recovery proposes an abort, unless the transaction may have committed implicitly. In that case
 * it first asks the replicas that the vote names:
 *
 * <ul>
 *   <li>If one knows of the commit, or a majority has voted for all keys, it proposes the commit.
 *   <li>If half of them have voted and the others are fenced, it also proposes the commit.
 *   <li>If one has no vote, and so never votes yes, it proposes an abort.
 *   <li>If one is no longer a replica, the ring change has waited until no recovery needed its vote. The recovery proposes
 *       an abort, once all others have answered.
 * </ul>
 */
final class VoteRecovery implements PeerCalls.ReplyHandler {

    private static final Duration QUERY_TIMEOUT = Duration.ofMillis(400);

    private final TransactionCoordinator coordinator;
    private final CallContext context;
    private final VoteHeader vote;
    private final Consumer<@Nullable Boolean> callback;
    private final ShardReplies voted = new ShardReplies();

    /** A commit must be stored within one window of the answers. Later, the record may have held an abort. */
    private final long deadlineMillis;

    private List<NodeId> asked = List.of();
    private @Nullable Timer timeout;
    private long callId;

    /** Creates a recovery that reports whether the transaction has committed, or null if it must be repeated. */
    VoteRecovery(TransactionCoordinator coordinator, VoteHeader vote, Consumer<@Nullable Boolean> callback) {
        this.coordinator = coordinator;
        this.context = coordinator.context();
        this.vote = vote;
        this.callback = callback;
        this.deadlineMillis =
                context.wallMillis() + coordinator.decisions().commitWindow().toMillis();
    }

    void start() {
        context.counters().increment(QuorumCounter.TRANSACTION_RECOVERIES);
        asked = vote.replicas().stream().filter(this::isStillReplica).toList();
        if (asked.isEmpty()) {
            propose(false);
            return;
        }
        callId = context.calls().open(this);
        long timeoutNanos = context.times().allowForRoundTrips(QUERY_TIMEOUT.toNanos());
        timeout = context.timers().after(timeoutNanos, () -> {
            context.calls().close(callId);
            // A step that is already late only reads the record.
            run(new Decide(Decision.of(vote.id(), false, vote.slots()), 0));
        });
        Query query = new Query(callId, context.ring().epoch(), context.now() + timeoutNanos, vote.id(), vote.slots());
        asked.forEach(node -> context.channels().sendAlone(node, query));
    }

    private boolean isStillReplica(NodeId node) {
        return !context.ring().isFenced(node)
                && vote.slots().stream()
                        .allMatch(
                                slot -> coordinator.decisions().replicasOf(slot).indexOf(node) >= 0);
    }

    @Override
    public void onReply(NodeId from, Message.Reply reply) {
        if (!(reply instanceof Answer answer)) {
            return;
        }
        switch (answer.state()) {
            case COMMITTED -> endQuery(true);
            case NONE -> endQuery(false);
            case OPEN -> {
                voted.add(from, answer.shard());
                long voters = asked.stream().filter(this::hasVoted).count();
                if (isCommit(voters) || voters == asked.size()) {
                    endQuery(isCommit(voters));
                }
            }
        }
    }

    private boolean isCommit(long voters) {
        int named = vote.replicas().size();
        long fenced = vote.replicas().stream().filter(context.ring()::isFenced).count();
        return 2 * voters > named || (2 * voters == named && voters + fenced == named);
    }

    private boolean hasVoted(NodeId node) {
        return vote.slots().stream()
                .allMatch(slot -> voted.has(node, context.ring().partitionOf(slot)));
    }

    private void endQuery(boolean isCommit) {
        context.calls().close(callId);
        Timers.cancel(timeout);
        propose(isCommit);
    }

    private void propose(boolean isCommit) {
        run(new Decide(Decision.of(vote.id(), isCommit, vote.slots()), isCommit ? deadlineMillis : Cell.NEVER));
    }

    private void run(Decide step) {
        coordinator.update(recordKey(), vote.level(), step, WaitRecorder.NONE, outcome -> {
            reportStranding(outcome instanceof CasOutcome.Failed<Decide.Result> failed
                    && failed.failure() instanceof Failure.StorageFailed);
            if (outcome instanceof CasOutcome.Done<Decide.Result> done && done.result() != Decide.Result.LATE) {
                callback.accept(done.result() == Decide.Result.COMMITTED);
            } else {
                callback.accept(null);
            }
        });
    }

    /**
     * Keeps a rebuild or a ring recovery from waiting for this vote if the record waits for them in turn. Either every
     * majority includes this replica, or the survivors cannot meet the record's level.
     */
    private void reportStranding(boolean isDamaged) {
        ReplicaPlan plan = coordinator.decisions().replicasNear(recordKey());
        boolean isStranded = !plan.rule(vote.level()).isMetBy(plan.unfenced(), plan)
                || (isDamaged && context.plans().alive(plan) == plan.all());
        context.replica().voting().setStranded(vote.id(), isStranded);
    }

    private Key recordKey() {
        return Objects.requireNonNull(vote.decisionKey());
    }
}
