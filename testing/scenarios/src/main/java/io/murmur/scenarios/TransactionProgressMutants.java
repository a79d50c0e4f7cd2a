package io.murmur.scenarios;

import static io.murmur.scenarios.Mutations.mistaking;
import static io.murmur.scenarios.Mutations.onInbox;

import io.murmur.engine.Engine;
import io.murmur.model.Key;
import io.murmur.model.KeyKind;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerRequest;
import io.murmur.peer.TransactionMessage;
import io.murmur.peer.TransactionMessage.ChangeLocks;
import io.murmur.peer.TransactionMessage.Contention;
import io.murmur.peer.TransactionMessage.LockAction;
import io.murmur.protocol.Failure;
import io.murmur.simulation.NodeEnvironment;
import io.murmur.spi.RingSource;
import io.murmur.spi.Timers;
import io.murmur.spi.atomic.UpdateFunction;
import java.time.Duration;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Map;

/** Mutants of the progress of transactions: locks, group commit and flow control. */
final class TransactionProgressMutants {

    /** No request waits for the locks of a transaction. */
    static final Mutant IGNORE_TRANSACTION_LOCKS = new Mutant(
            "TransactionProgressTest#mutantStarvesOneSide",
            onInbox((engine, environment) -> new TransactionInbox.LosingLocks(engine, environment, 1)));

    /** Younger transactions get locks first. */
    static final Mutant PREFER_YOUNGER_TRANSACTIONS = new Mutant(
            "TransactionProgressTest#largeTransactionCompletesAmongSmallOnes",
            onInbox((engine, environment) -> new TransactionInbox(engine) {
                @Override
                Version priority(Version sent) {
                    return new Version(Long.MAX_VALUE - sent.timestamp(), sent.node());
                }
            }));

    /** A transaction keeps waiting for locks while an older one waits for it. */
    static final Mutant IGNORE_WOUNDS = new Mutant(
            "TransactionProgressTest#transactionsThatLockInOppositeOrderDoNotDeadlock",
            mistaking(Contention.WOUNDED, Contention.BLOCKING));

    /** A transaction blocks other requests while it waits for a partition that does not respond. */
    static final Mutant HOLD_LOCKS_DURING_OUTAGE = new Mutant(
            "TransactionFailureTest#requestForSilentPartitionGivesUpItsOtherLocks",
            mistaking(Contention.BLOCKING, Contention.NONE));

    /** A replica confirms the renewal of locks without extending their lease. */
    static final Mutant IGNORE_LOCK_RENEWALS = new Mutant(
            "TransactionProgressTest#functionKeepsItsLocksForLongerThanTheLease",
            onInbox((engine, environment) -> new TransactionInbox(engine) {
                @Override
                void change(NodeId from, ChangeLocks it) {
                    Version owner = it.action() == LockAction.RENEW ? Version.ZERO : it.owner();
                    super.change(
                            from,
                            new ChangeLocks(
                                    it.id(),
                                    it.epoch(),
                                    it.deadlineNanos(),
                                    owner,
                                    it.transactionId(),
                                    it.action(),
                                    it.slots()));
                }
            }));

    /** The lease of a transaction does not grow with its age. */
    static final Mutant NEVER_LENGTHEN_LEASE = new Mutant(
            "TransactionProgressTest#completesAlthoughEachAttemptStallsItsCoordinator",
            onInbox(WithShortestLease::new));

    /** Each attempt of an operation has the age of its own ballot, and so is younger than its reservation. */
    static final Mutant FORGET_AGE_OF_OPERATION =
            new Mutant("TransactionProgressTest#mutantDeadlocksWithATransaction", new Mutation() {
                @Override
                PeerRequest mutatePeerRequest(PeerRequest request, RingSource rings) {
                    return switch (request) {
                        case PeerRequest.Prepare it -> it.with(it.voteWait(), null);
                        case PeerRequest.Accept it -> it.with(it.voteWait(), null);
                        default -> request;
                    };
                }
            });

    /** The locks of a transaction never expire. */
    static final Mutant KEEP_EXPIRED_LOCKS = new Mutant(
            "TransactionFailureTest#locksOfDeadCoordinatorExpire",
            onInbox((engine, environment) -> new TransactionInbox(engine) {
                @Override
                void afterRequests(Locks locks) {
                    changeLocks(locks, LockAction.RENEW);
                    environment.timers().after(Duration.ofMillis(100), () -> afterRequests(locks));
                }
            }));

    /** A group takes a slow round trip for a wait in a queue, and splits. */
    static final Mutant SPLIT_GROUP_ON_SLOW_NETWORK =
            new Mutant("GroupCommitTest#slowRoundTripsDoNotSplitAGroup", mistaking(Contention.NONE, Contention.QUEUED));

    /** Every decision record lies in slot 0, even if a request has no key on the replicas of that slot. */
    static final Mutant DECIDE_ON_UNRELATED_REPLICAS =
            new Mutant("GroupCommitTest#decisionNeedsOnlyTheReplicasOfTheKeys", new Mutation() {
                @Override
                Key mutateStepKey(Key key, UpdateFunction<?> step) {
                    return key.kind() == KeyKind.DECISION
                            ? Key.inSlot(
                                    key.cache(), key.kind(), 0, HexFormat.of().formatHex(key.bytes()))
                            : key;
                }
            });

    /** A transaction fails as soon as its replicas are overloaded. */
    static final Mutant FAIL_ROUND_ON_OVERLOAD = new Mutant(
            "TransactionFlowControlTest#outlastsAnOverload",
            onInbox((engine, environment) -> new TransactionInbox(engine) {
                @Override
                void deliver(NodeId from, TransactionMessage message) {
                    super.deliver(
                            from,
                            message instanceof TransactionMessage.Voted it && it.failure() instanceof Failure.Overloaded
                                    ? new TransactionMessage.Voted(
                                            it.id(),
                                            it.epoch(),
                                            it.part(),
                                            it.shard(),
                                            it.verdict(),
                                            null,
                                            new Failure.BadRequest("overloaded"))
                                    : message);
                }

                @Override
                PeerReply reply(PeerReply sent) {
                    return sent instanceof PeerReply.Refused it && it.failure() instanceof Failure.Overloaded
                            ? new PeerReply.Refused(it.id(), it.epoch(), new Failure.BadRequest("overloaded"))
                            : sent;
                }
            }));

    private TransactionProgressMutants() {}

    /** Releases the locks of any transaction after 400 ms without a renewal. */
    private static final class WithShortestLease extends TransactionInbox {

        private final Map<Version, Timers.Timer> expiries = new HashMap<>();
        private final Timers timers;

        WithShortestLease(Engine engine, NodeEnvironment environment) {
            super(engine);
            this.timers = environment.timers();
        }

        @Override
        void change(NodeId from, ChangeLocks it) {
            super.change(from, it);
            ChangeLocks unlock = new ChangeLocks(
                    it.id(), it.epoch(), Long.MAX_VALUE, it.owner(), null, LockAction.UNLOCK, it.slots());
            Timers.Timer previous =
                    expiries.put(it.owner(), timers.after(Duration.ofMillis(400), () -> super.change(from, unlock)));
            if (previous != null) {
                previous.cancel();
            }
        }
    }
}
