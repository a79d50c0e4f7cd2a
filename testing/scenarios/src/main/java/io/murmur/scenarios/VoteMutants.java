package io.murmur.scenarios;

import static io.murmur.scenarios.Mutations.onInbox;
import static io.murmur.scenarios.Mutations.onSent;
import static io.murmur.scenarios.Mutations.onStep;
import static io.murmur.scenarios.Mutations.onStorage;

import io.murmur.model.Cell;
import io.murmur.model.Digest;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.peer.PeerRequest;
import io.murmur.peer.PeerRequest.VoteWait;
import io.murmur.peer.SyncReply.Shard;
import io.murmur.peer.TransactionMessage.Answer;
import io.murmur.peer.TransactionMessage.Outcome;
import io.murmur.peer.TransactionMessage.Query;
import io.murmur.peer.TransactionMessage.Resolve;
import io.murmur.peer.TransactionMessage.Resolved;
import io.murmur.peer.TransactionMessage.Verdict;
import io.murmur.peer.TransactionMessage.Vote;
import io.murmur.peer.TransactionMessage.VoteState;
import io.murmur.peer.TransactionMessage.Voted;
import io.murmur.protocol.Message;
import io.murmur.quorum.transaction.Decide;
import io.murmur.quorum.transaction.Decision;
import io.murmur.spi.PaxosPromises;
import io.murmur.spi.VoteLog;
import io.murmur.spi.VotedKey;
import io.murmur.spi.atomic.UpdateFunction;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/** Mutants of the votes of transactions, and of their recovery (docs/design/transactions.md#commit-protocol). */
final class VoteMutants {

    // ---- voting

    /** A transaction relies on its locks, so a replica does not compare its cells with those that were read. */
    static final Mutant TRUST_TRANSACTION_LOCKS = new Mutant(
            Scenario.TRANSACTIONS,
            onInbox((engine, environment) -> new TransactionInbox.LosingLocks(engine, environment, 0.5) {
                @Override
                void vote(NodeId from, Vote vote) {
                    super.vote(from, unchecked(vote, key -> true));
                }
            }));

    /** A replica does not compare the keys that a transaction has only read. */
    static final Mutant SKIP_READ_VALIDATION = new Mutant(
            "TransactionSafetyTest#rerunsIfKeyChangesWhileFunctionRuns",
            onSent(Vote.class, vote -> unchecked(vote, key -> key.cell() == null)));

    /** A replica does not compare the keys that a transaction writes. */
    static final Mutant SKIP_WRITE_VALIDATION = new Mutant(
            "OneRoundTripTest#rerunsIfNearReplicaIsStale",
            onSent(Vote.class, vote -> unchecked(vote, key -> key.cell() != null)));

    /** A replica lets a transaction overwrite any cell without reading it. */
    static final Mutant ALLOW_EVERY_BLIND_KEY = new Mutant(
            "BlindVoteTest#operationThatTheNearReplicaMissedKeepsItsOutcome",
            onSent(Vote.class, vote -> unchecked(vote, VotedKey::isBlind)));

    /** An optimistic attempt relies on a value that only the near replica has. */
    static final Mutant SKIP_CONFIRMATION = new Mutant(
            "OneRoundTripTest#valueOfNearReplicaStaysOnceItWasRead",
            onSent(Vote.class, vote -> withKeys(vote, false, key -> key)));

    /** A transaction checks its reads while it collects its votes. That is serializable, but not strictly. */
    static final Mutant CHECK_WITH_VOTES = new Mutant(
            "TransactionSafetyTest#takesEffectOnlyAfterItsLastVote",
            onSent(
                    Vote.class,
                    vote -> withKeys(
                            vote,
                            vote.isOptimistic(),
                            it -> new VotedKey(it.key(), it.epoch(), it.parent(), it.cell(), it.cell() != null))));

    /** A transaction relies on a value that only a minority has, without storing it on a majority. */
    static final Mutant SKIP_REWRITE_OF_READ_KEY = new Mutant(
            "TransactionSafetyTest#valueOfOneReplicaStaysOnceItWasRead",
            onSent(
                    Vote.class,
                    vote -> withKeys(
                            vote,
                            vote.isOptimistic(),
                            key -> key.cell() != null && key.cell().isRewrite() ? key.withCell(null) : key)));

    // ---- open votes

    /** Reads do not wait for an open vote. */
    static final Mutant READ_PAST_VOTE =
            new Mutant("OpenVoteTest#readWaitsForAnAcknowledgedCommit", onSent(Message.class, part -> switch (part) {
                case PeerRequest.Read it ->
                    new PeerRequest.Read(
                            it.id(),
                            it.epoch(),
                            it.deadlineNanos(),
                            it.key(),
                            it.countsAsAccess(),
                            it.needsChangeTime(),
                            VoteWait.NONE);
                case PeerRequest.ReadDigest it ->
                    new PeerRequest.ReadDigest(
                            it.id(),
                            it.epoch(),
                            it.deadlineNanos(),
                            it.key(),
                            it.countsAsAccess(),
                            it.needsChangeTime(),
                            VoteWait.NONE,
                            it.lease());
                default -> part;
            }));

    /** A plain write is acknowledged under an open vote. */
    static final Mutant WRITE_PAST_VOTE = new Mutant(
            "TransactionSafetyTest#takesEffectOnlyAfterItsLastVote",
            onSent(
                    PeerRequest.Write.class,
                    it -> new PeerRequest.Write(
                            it.id(), it.epoch(), it.deadlineNanos(), it.key(), it.cell(), it.origin(), VoteWait.NONE)));

    /** Key listings, repairs and evictions do not wait for open votes. */
    static final Mutant SCAN_PAST_VOTE = new Mutant("OpenVoteTest#listingWaitsForAnAcknowledgedCommit", new Mutation() {
        @Override
        PaxosPromises mutatePromises(PaxosPromises promises) {
            return new AlteredPromises(promises) {
                @Override
                public void afterOpenVotes(IntPredicate slots, Runnable task) {
                    task.run();
                }
            };
        }
    });

    /** A new replica takes over while a recovery may still need the votes of its source. */
    static final Mutant HAND_OVER_DURING_VOTE =
            new Mutant("OpenVoteTest#copyWaitsUntilAnImplicitCommitIsForgotten", new Mutation() {
                @Override
                PaxosPromises mutatePromises(PaxosPromises promises) {
                    return new AlteredPromises(promises) {
                        @Override
                        public void afterAllVotes(IntPredicate slots, Runnable task) {
                            task.run();
                        }
                    };
                }
            });

    // ---- one outcome

    /** A restart loses the open votes. */
    static final Mutant LOSE_VOTES_AT_RESTART = new Mutant(
            "VoteRecoveryTest#commitSurvivesAPowerCutOfAllReplicas", onStorage(storage -> new AlteredStorage(storage) {
                private boolean isOpened;

                @Override
                public VoteLog votes() {
                    VoteLog votes = storage.votes();
                    if (!isOpened) {
                        isOpened = true;
                        votes.recovered()
                                .forEach(vote -> votes.remove(vote.header().id()));
                    }
                    return votes;
                }
            }));

    /** A replica forgets an implicit commit as soon as it has stored the cells. */
    static final Mutant FORGET_IMPLICIT_COMMIT = new Mutant(
            "VoteRecoveryTest#commitsIfOneReplicaKnowsOfTheCommit",
            onSent(
                    Resolve.class,
                    it -> new Resolve(
                            it.id(),
                            it.epoch(),
                            it.deadlineNanos(),
                            it.transactionId(),
                            it.owner(),
                            it.outcome() == Outcome.ABORTED ? Outcome.ABORTED : Outcome.COMMITTED,
                            it.slots())));

    /** A coordinator aborts without the decision record, although a recovery may commit. */
    static final Mutant ABORT_WITHOUT_RECORD = new Mutant(
            "VoteRecoveryTest#coordinatorLearnsThatARecoveryHasCommitted",
            onStep(
                    Decide.class,
                    it -> it.decision().isCommit() || it.deadlineMillis() == Cell.NEVER
                            ? it
                            : (UpdateFunction<Decide.Result>)
                                    (current, wallMillis) -> new UpdateFunction.Update.Keep<>(Decide.Result.ABORTED)));

    /** A replica says no to a repeated request, although it may have said yes before. */
    static final Mutant DENY_EARLIER_VOTE = new Mutant(
            "VoteRecoveryTest#coordinatorLearnsThatARecoveryHasCommitted",
            onSent(
                    Voted.class,
                    it -> it.verdict() == Verdict.FAILED
                            ? new Voted(it.id(), it.epoch(), it.part(), it.shard(), Verdict.NO, null, it.failure())
                            : it));

    /** A replica reports to a recovery that it has no vote, and may still vote yes. */
    static final Mutant VOTE_AFTER_REFUSAL = new Mutant(
            "VoteRecoveryTest#refusalIsFinal", onInbox((engine, environment) -> new TransactionInbox(engine) {
                private final Set<Version> requested = new HashSet<>();

                @Override
                void vote(NodeId from, Vote vote) {
                    requested.add(vote.transaction().id());
                    super.vote(from, vote);
                }

                @Override
                void query(NodeId from, Query it) {
                    if (requested.contains(it.transactionId())) {
                        super.query(from, it);
                    } else {
                        environment
                                .network()
                                .send(from, new Answer(it.id(), it.epoch(), new Shard(0, 1), VoteState.NONE));
                    }
                }
            }));

    /** A replica that has lost its log reports to a recovery that it has no vote. */
    static final Mutant ANSWER_WHILE_DAMAGED = new Mutant(
            "VoteRecoveryTest#replicaThatHasLostItsVoteAbstains", onStorage(storage -> new AlteredStorage(storage) {
                @Override
                public boolean isDamaged(int slot) {
                    return false;
                }
            }));

    /** A recovery always proposes an abort. */
    static final Mutant ABORT_EVERY_VOTE = new Mutant(
            "VoteRecoveryTest#commitsIfAMajorityHasVoted",
            onSent(Answer.class, it -> new Answer(it.id(), it.epoch(), it.shard(), VoteState.NONE)));

    /** A recovery always proposes a commit. */
    static final Mutant COMMIT_EVERY_VOTE = new Mutant(
            "VoteRecoveryTest#abortsIfOneReplicaHasNoVote",
            onStep(
                    Decide.class,
                    it -> it.deadlineMillis() == Cell.NEVER
                            ? new Decide(Decision.of(it.decision().transactionId(), true, List.of()), Cell.NEVER)
                            : it));

    /** A decision record is reused before its transaction is finished. */
    static final Mutant REUSE_UNFINISHED_RECORD =
            new Mutant("VoteRecoveryTest#recordStaysUntilAMajorityOfVotersHasTheCells", new Mutation() {
                @Override
                Key mutateStepKey(Key key, UpdateFunction<?> step) {
                    return step instanceof Decide ? Key.inSlot(key.cache(), key.kind(), key.slot(), "1") : key;
                }
            });

    /** A replica acknowledges an outcome before it is durable. */
    static final Mutant ACKNOWLEDGE_OUTCOME_EARLY = new Mutant(
            "VoteRecoveryTest#acknowledgedOutcomeSurvivesAPowerCut",
            onInbox((engine, environment) -> new TransactionInbox(engine) {
                @Override
                void resolve(NodeId from, Resolve it) {
                    environment
                            .network()
                            .send(
                                    from,
                                    new Resolved(it.id(), it.epoch(), new Shard(0, 1), List.of(it.transactionId())));
                    environment.timers().after(Duration.ofMillis(10), () -> super.resolve(from, it));
                }
            }));

    private VoteMutants() {}

    /** Gives some keys a parent that is newer than all cells before the transaction. */
    private static Vote unchecked(Vote vote, Predicate<VotedKey> isUnchecked) {
        Version id = vote.transaction().id();
        return withKeys(vote, false, it -> {
            Digest newest = Digest.of(new Cell.Tombstone(it.cell() == null ? id.later(60_000) : id.predecessor()));
            return isUnchecked.test(it) ? new VotedKey(it.key(), it.epoch(), newest, it.cell(), it.isHeld()) : it;
        });
    }

    private static Vote withKeys(Vote it, boolean isOptimistic, UnaryOperator<VotedKey> change) {
        return new Vote(
                it.id(),
                it.epoch(),
                it.deadlineNanos(),
                it.part(),
                it.owner(),
                it.ageMillis(),
                it.readMillis(),
                isOptimistic,
                it.transaction(),
                it.keys().stream().map(change).toList());
    }
}
