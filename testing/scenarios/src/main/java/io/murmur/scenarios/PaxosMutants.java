package io.murmur.scenarios;

import static io.murmur.scenarios.Mutations.afterSending;
import static io.murmur.scenarios.Mutations.onAccept;
import static io.murmur.scenarios.Mutations.onClientRequest;
import static io.murmur.scenarios.Mutations.onPeerReply;
import static io.murmur.scenarios.Mutations.onRequester;
import static io.murmur.scenarios.Mutations.onSent;
import static io.murmur.scenarios.Mutations.onStorage;

import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Durability;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerRequest;
import io.murmur.protocol.AtomicOperation;
import io.murmur.protocol.ClientRequest;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.plan.ReplicaPlan;
import io.murmur.quorum.plan.ReplicaPlans;
import io.murmur.spi.PaxosPromises;
import io.murmur.spi.Requester;
import io.murmur.spi.Storage;
import io.murmur.spi.Storage.ReadOutcome;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/** Mutants of single-key atomic operations. */
final class PaxosMutants {

    /** An acceptor promises a ballot immediately, before the promise is durable. */
    static final Mutant BALLOT_NOT_DURABLE =
            new Mutant("DurablePromiseTest#mutantGrantsTheLockTwice", onStorage(storage -> new AlteredStorage(storage) {
                @Override
                public void promise(long timestamp, Consumer<PromiseOutcome> callback) {
                    callback.accept(new PromiseOutcome.Recorded());
                }
            }));

    /** A restart erases the flags of unsettled cells. */
    static final Mutant RESTART_SETTLES_CELL =
            new Mutant("UnsettledCellTest#readIsNotUndoneAfterRestart", onStorage(storage -> {
                Set<Key> written = new HashSet<>();
                return new AlteredStorage(storage) {
                    @Override
                    public void write(Key key, Cell cell, Durability durability, Consumer<WriteOutcome> callback) {
                        written.add(key);
                        storage.write(key, cell, durability, callback);
                    }

                    @Override
                    public void read(Key key, Consumer<ReadOutcome> callback) {
                        storage.read(
                                key,
                                outcome -> callback.accept(
                                        outcome instanceof ReadOutcome.Found found
                                                        && found.cell() != null
                                                        && !written.contains(key)
                                                ? new ReadOutcome.Found(
                                                        found.cell().withUnsettled(false))
                                                : outcome));
                    }
                };
            }));

    /** A new replica counts the cells that it has copied as settled, although it has inherited higher promises. */
    static final Mutant STREAMING_SETTLES_CELL =
            new Mutant("UnsettledCellTest#readIsNotUndoneAfterJoin", new Mutation() {
                @Override
                PaxosPromises mutatePromises(PaxosPromises promises) {
                    return new AlteredPromises(promises) {
                        @Override
                        public Cell beforeWrite(Key key, Cell cell) {
                            return promises.beforeWrite(key, cell).withUnsettled(false);
                        }
                    };
                }
            });

    /** A replica does not record whether the cells from anti-entropy were stored. */
    static final Mutant IGNORE_OUTCOME_OF_COPY =
            new Mutant("CopiedProposalTest#incrementCopiedBeforeThePlainWriteHasTakenEffect", new Mutation() {
                @Override
                PaxosPromises mutatePromises(PaxosPromises promises) {
                    return new AlteredPromises(promises) {
                        @Override
                        public void afterWrite(Key key, Cell written, Storage.WriteOutcome outcome) {}
                    };
                }
            });

    /** A replica reports a cell from anti-entropy as settled, although it already had a newer one. */
    static final Mutant COUNT_SUPERSEDED_COPY =
            new Mutant("CopiedProposalTest#twoIncrementsNeverReturnTheSameCount", new Mutation() {
                @Override
                PaxosPromises mutatePromises(PaxosPromises promises) {
                    return new AlteredPromises(promises) {
                        @Override
                        public void afterWrite(Key key, Cell written, Storage.WriteOutcome outcome) {
                            promises.afterWrite(key, written, new Storage.WriteOutcome.Stored(written));
                        }
                    };
                }
            });

    /** The durable promise bound lags behind the ballots that an acceptor promises without an fsync. */
    static final Mutant PROMISE_BEYOND_THE_BOUND =
            new Mutant("DurablePromiseTest#mutantGrantsTheLockTwice", onStorage(storage -> new AlteredStorage(storage) {
                @Override
                public void promise(long timestamp, Consumer<PromiseOutcome> callback) {
                    storage.promise(
                            new Version(timestamp, NodeId.GREATEST).later(-125).timestamp(), callback);
                }
            }));

    /** An acceptor accepts a conditional proposal even though it has a newer cell than the proposer. */
    static final Mutant IGNORE_ACCEPT_CONDITION =
            new Mutant("StaleCoordinatorTest#mutantAcquiresTakenLock", onAccept(PeerRequest.Accept::unconditional));

    /** A proposer stores its conditional proposal without waiting for a peer to accept it. */
    static final Mutant STORE_UNCONFIRMED_PROPOSAL =
            new Mutant("StaleCoordinatorTest#idleCoordinatorDoesNotAcquireTakenLock", afterSending((peer, message) -> {
                if (message instanceof PeerRequest.Accept accept && accept.condition() != null) {
                    peer.environment().network().send(peer.environment().id(), accept.unconditional());
                }
            }));

    /** The replica in a proposer's zone stores a conditional proposal without waiting for a peer to accept it. */
    static final Mutant STORE_ON_NEAR_REPLICA_FIRST =
            new Mutant("NearReplicaTest#staleNearReplicaLosesNoIncrement", afterSending((peer, message) -> {
                if (message instanceof PeerRequest.Accept accept && accept.condition() != null) {
                    ReplicaPlans plans = Mutations.contextOf(peer.process()).plans();
                    ReplicaPlan plan = plans.plan(accept.key(), 3);
                    int near = plans.nearReplica(plan);
                    if (plan.self() < 0 && near >= 0) {
                        peer.environment().network().send(plan.node(near), accept.unconditional());
                    }
                }
            }));

    /** A proposer reads the cell of the replica in its zone, but does not obtain the promise of its ballot. */
    static final Mutant READ_NEAR_REPLICA_WITHOUT_PROMISE = new Mutant(
            "NearReplicaTest#promiseExcludesLowerBallot",
            onSent(
                    PeerRequest.Prepare.class,
                    it -> new PeerRequest.Prepare(
                            it.id(),
                            it.epoch(),
                            it.deadlineNanos(),
                            it.key(),
                            it.ballot().later(-100),
                            it.since())));

    /** A peer that fails the condition of a proposal appears to hold a newer cell, and so gets no hint. */
    static final Mutant SKIP_HINT_AFTER_FAILED_CONDITION =
            new Mutant("StaleCoordinatorTest#peerThatFailedTheConditionGetsAHint", onPeerReply((request, reply) -> {
                if (request instanceof PeerRequest.Accept accept
                        && accept.condition() != null
                        && reply instanceof PeerReply.BallotRejected rejected
                        && rejected.isBelow(accept.cell())) {
                    return new PeerReply.BallotRejected(
                            reply.id(), reply.epoch(), accept.cell().version().later(1));
                }
                return reply;
            }));

    /** An operation that finds no value on its coordinator completes even if the peers have one. */
    static final Mutant CONFIRM_EVERY_ABSENCE = new Mutant(
            "StaleCoordinatorTest#mutantReportsPresentKeyAsAbsent",
            onPeerReply((request, reply) -> reply instanceof PeerReply.DigestReply
                    ? new PeerReply.DigestReply(reply.id(), reply.epoch(), null, PeerReply.SettledState.SETTLED)
                    : reply));

    /** An acceptor accepts a cell even though it has promised a higher ballot. */
    static final Mutant ACCEPT_WITHOUT_THE_PROMISE_CHECK = new Mutant(Scenario.ATOMIC, new Mutation() {
        @Override
        void mutatePeerReply(PeerRequest request, PeerReply reply, Storage storage, Consumer<PeerReply> callback) {
            if (request instanceof PeerRequest.Accept accept
                    && !accept.hasDelta()
                    && reply instanceof PeerReply.BallotRejected rejection) {
                storage.write(
                        accept.key(),
                        accept.cell(),
                        Durability.FSYNC,
                        written -> callback.accept(
                                written instanceof Storage.WriteOutcome.Stored held
                                                && Cell.compare(held.cell(), accept.cell()) == 0
                                        ? new PeerReply.Accepted(reply.id(), reply.epoch())
                                        : rejection));
            } else {
                callback.accept(reply);
            }
        }
    });

    /** A replica acknowledges a plain write even though it has promised a higher ballot. */
    static final Mutant ACKNOWLEDGE_PREEMPTED_WRITE = new Mutant(
            "MajorityWriteTest#plainWriteBelowAPromisedBallotIsNotLost",
            onPeerReply((request, reply) ->
                    request instanceof PeerRequest.Write && reply instanceof PeerReply.BallotRejected
                            ? new PeerReply.WriteReply(reply.id(), reply.epoch(), null)
                            : reply));

    /** A replaced value loses its expiry time. */
    static final Mutant REPLACE_DROPS_TTL = new Mutant(
            "TtlOperationsTest#updatedValueExpiresAtItsOriginalTime",
            onClientRequest(
                    ClientRequest.AtomicUpdate.class,
                    it -> it.operation() instanceof AtomicOperation.Replace replace
                            ? new ClientRequest.AtomicUpdate(
                                    it.id(),
                                    it.epoch(),
                                    it.deadlineNanos(),
                                    it.key(),
                                    new AtomicOperation.Replace(replace.value(), ClientRequest.TTL_CACHE_DEFAULT),
                                    it.traced(),
                                    it.origin(),
                                    List.of(),
                                    Consistency.SERIAL)
                            : it));

    /** A proposer that keeps losing conflicts cannot reserve its key on other nodes. */
    static final Mutant OMIT_PROPOSER_PRIORITY = new Mutant(
            "SlowNodesTest#slowNodeGetsItsTurnOnABusyKey",
            onSent(
                    PeerRequest.Prepare.class,
                    it -> new PeerRequest.Prepare(
                            it.id(),
                            it.epoch(),
                            it.deadlineNanos(),
                            it.key(),
                            it.ballot(),
                            it.since(),
                            it.operations(),
                            null)));

    /** A late change starts although its client has disconnected. */
    static final Mutant IGNORE_DISCONNECTED_CLIENT =
            new Mutant("SlowNodesTest#abandonedCommandDoesNotOverwriteNewerData", onRequester(requester -> () -> true));

    /** A late change trusts an open connection, although a network partition may have hidden its end. */
    static final Mutant TRUST_CONNECTION_AFTER_PARTITION =
            new Mutant("SlowNodesTest#commandDoesNotStartLateAfterNetworkPartition", new Mutation() {
                @Override
                boolean ignoresNetworkPartitions() {
                    return true;
                }
            });

    /** A change fails when it is late or its shard is busy, although its client is waiting. */
    static final Mutant IGNORE_WAITING_CLIENT =
            new Mutant("SlowNodesTest#commandWaitsForStalledReplicas", onRequester(requester -> Requester.UNKNOWN));

    /** The commands of a waiting client start immediately, however many are in flight. */
    static final Mutant BYPASS_ADMISSION_QUEUE = new Mutant(
            "SlowNodesTest#commandsBeyondThePendingLimitWaitTheirTurn", onRequester(requester -> Requester.INTERNAL));

    /** The timeouts of an operation ignore the round trips of earlier ones. */
    static final Mutant FORGET_ROUND_TRIPS =
            new Mutant("SlowNodesTest#roundsAreNotRepeatedOnASlowNetwork", new Mutation() {
                @Override
                void beforeChange(Key key, CallContext context) {
                    // A sample has a weight of 1/8, so this one cancels the average.
                    context.times().recordRoundTrip(-7 * context.times().smoothedRoundTripNanos());
                }
            });

    private PaxosMutants() {}
}
