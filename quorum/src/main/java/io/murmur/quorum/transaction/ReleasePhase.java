package io.murmur.quorum.transaction;

import com.google.common.collect.Iterables;
import io.murmur.cluster.atomic.CasOutcome;
import io.murmur.cluster.atomic.TransactionIntent;
import io.murmur.cluster.message.PeerRequest;
import io.murmur.cluster.message.TransactionMessage.LockAction;
import io.murmur.cluster.message.TransactionMessage.Status;
import io.murmur.model.Cell;
import io.murmur.model.NodeId;
import io.murmur.protocol.Failure;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.paxos.PaxosRound;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Replaces the intents of a decided {@link Transaction} with the final values, which also unlocks their keys. Each
 * intent has prepared the ballot for this, so one round trip suffices. Replicas that miss a value get a hint.
 */
final class ReleasePhase implements Phase, RoundGroup.Exchange {

    private final Transaction transaction;
    private final TransactionCoordinator coordinator;
    private final CallContext context;
    private final List<KeyState> intents;
    private final boolean isCommitted;

    /**
     * The keys for which a majority is known to have accepted the intent, and thus to have promised the ballot of the
     * final value.
     */
    private final List<KeyState> keys;

    private final RoundGroup round;
    private Runnable onReleased = () -> {};
    private boolean hasMajorities;
    private int lateTicks;

    /** The number of leading {@link #keys} whose final value all live replicas have confirmed. */
    private int fullyConfirmed;

    ReleasePhase(Transaction transaction, List<KeyState> used, boolean isCommitted) {
        this.transaction = transaction;
        this.coordinator = transaction.coordinator();
        this.context = coordinator.context();
        this.intents = used.stream().filter(key -> key.intent() != null).toList();
        this.isCommitted = isCommitted;
        this.keys = intents.stream().filter(KeyState::isAccepted).toList();
        keys.forEach(key -> key.setAccepted(false));
        this.round = transaction.newRound(keys, this);
    }

    void start() {
        context.requestStarted();
        coordinator.releases().add(this);
        round.advance();
        endIfConfirmed();
    }

    boolean hasSentAll() {
        return hasMajorities || round.hasSentAll();
    }

    /** Sets the task that runs when the round has ended. Call it only while {@link #hasSentAll} is false. */
    void whenReleased(Runnable task) {
        onReleased = task;
    }

    @Override
    public PeerRequest request(KeyState key, long id, long deadlineNanos) {
        return key.release(id, deadlineNanos, isCommitted);
    }

    @Override
    public boolean isCommitted() {
        return isCommitted;
    }

    @Override
    public @Nullable Cell expected(KeyState key) {
        return key.latest();
    }

    /**
     * Returns the replicas that need the final value. A rollback goes only to the acceptors, because other regions have
     * not seen a LOCAL_SERIAL intent.
     */
    private int recipients(KeyState key) {
        return isCommitted ? key.plan().all() : key.acceptors();
    }

    @Override
    public void onMajority(KeyState key, PaxosRound accepted) {
        key.setAccepted(true);
        context.tags()
                .extendRecords(key.key(), Objects.requireNonNull(key.intent()).outcome(isCommitted));
    }

    @Override
    public void onNoMajority(KeyState key, @Nullable Failure failure) {
        // The key stays unconfirmed, and onDone releases it.
    }

    /** Releases the unconfirmed keys through both phases of Paxos, and then frees the decision record. */
    @Override
    public void onDone() {
        hasMajorities = true;
        List<KeyState> unconfirmed =
                intents.stream().filter(key -> !key.isAccepted()).toList();
        context.requestEnded();
        if (!isCommitted || !unconfirmed.isEmpty()) {
            transaction.participants().changeLocks(LockAction.UNLOCK_ALL);
        }
        if (isCommitted && unconfirmed.isEmpty()) {
            transaction.report(Status.RELEASED);
        }
        int[] outstanding = {unconfirmed.size()};
        for (KeyState key : Iterables.limit(unconfirmed, IntentResolver.MAX_CONCURRENT_RELEASES)) {
            TransactionIntent intent = Objects.requireNonNull(key.intent());
            coordinator.resolver().release(key.key(), intent, isCommitted, outcome -> {
                if (outcome instanceof CasOutcome.Done<Boolean> && --outstanding[0] == 0 && isCommitted) {
                    transaction.report(Status.RELEASED);
                }
            });
        }
        onReleased.run();
    }

    void tick() {
        if (hasMajorities
                ? ++lateTicks >= Transaction.MAX_IDLE_TICKS
                : round.idleTicks() >= Transaction.MAX_IDLE_TICKS) {
            end();
        } else {
            endIfConfirmed();
        }
    }

    /** Ends the phase if no live replica is left to confirm a value. */
    void endIfConfirmed() {
        while (hasMajorities && fullyConfirmed < keys.size() && !awaitsReplica(fullyConfirmed)) {
            fullyConfirmed++;
        }
        if (hasMajorities && fullyConfirmed == keys.size()) {
            end();
        }
    }

    private boolean awaitsReplica(int index) {
        KeyState key = keys.get(index);
        int missing = recipients(key) & ~round.acknowledged(index);
        return missing != 0 && (missing & context.plans().alive(key.plan())) != 0;
    }

    /** Stops waiting for replies, and stores hints for the replicas that have not confirmed a value. */
    void end() {
        if (!coordinator.releases().remove(this)) {
            return;
        }
        round.cancel();
        if (!hasMajorities) {
            onDone();
        }
        transaction.close();
        for (int index = 0; index < keys.size(); index++) {
            KeyState key = keys.get(index);
            int peers = recipients(key) & ~key.plan().localMask();
            for (int left = peers & ~round.acknowledged(index); left != 0; left &= left - 1) {
                NodeId target = key.plan().node(Integer.numberOfTrailingZeros(left));
                coordinator.router().storeHint(target, key.key(), key.finalCell(isCommitted));
            }
        }
    }
}
