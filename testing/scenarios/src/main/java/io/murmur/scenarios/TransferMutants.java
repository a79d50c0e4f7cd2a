package io.murmur.scenarios;

import static io.murmur.scenarios.Mutations.mistaking;
import static io.murmur.scenarios.Mutations.onInbox;

import io.murmur.cluster.atomic.UpdateFunction;
import io.murmur.cluster.message.TransactionMessage.Attempt;
import io.murmur.cluster.message.TransactionMessage.Contention;
import io.murmur.cluster.message.TransactionMessage.LockedKey;
import io.murmur.cluster.message.TransactionMessage.Progress;
import io.murmur.cluster.message.TransactionMessage.Status;
import io.murmur.cluster.message.TransactionMessage.Transfer;
import io.murmur.model.Cell;
import io.murmur.model.NodeId;
import io.murmur.protocol.wire.TagEnvelope;
import io.murmur.quorum.transaction.Decide;
import io.murmur.simulation.NodeEnvironment;
import io.murmur.simulation.SimulatedProcess;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Mutants of the transfer of a transaction to a waiting coordinator. */
final class TransferMutants {

    /** A coordinator rejects the second copy of a transfer that it has accepted. */
    static final Mutant REJECT_DUPLICATE_TRANSFER = new Mutant(
            "TransactionTransferTest#duplicateOfAcceptedTransferIsIgnored",
            onInbox((engine, environment) -> new TransactionInbox(engine, environment) {
                private final Set<Attempt> senders = new HashSet<>();

                @Override
                void transfer(NodeId from, Transfer message) {
                    if (senders.add(new Attempt(from, message.senderId()))) {
                        super.transfer(from, message);
                    } else {
                        reject(from, message);
                    }
                }
            }));

    /** A coordinator that has rejected a transfer because of its epoch can still accept a copy. */
    static final Mutant FORGET_REJECTED_TRANSFER = new Mutant(
            "TransactionTransferTest#rejectionIsFinal",
            onInbox((engine, environment) -> new TransactionInbox(engine, environment) {
                @Override
                void transfer(NodeId from, Transfer message) {
                    if (message.keys().getFirst().epoch()
                            == environment.ring().get().epoch()) {
                        super.transfer(from, message);
                    } else {
                        reject(from, message);
                    }
                }
            }));

    /** The recipient of a transfer uses promises that the replicas of an earlier ring have made. */
    static final Mutant TRANSFER_ACROSS_EPOCHS = new Mutant(
            "TransactionTransferTest#promisesOfPreviousReplicasAreNotUsed",
            onInbox((engine, environment) -> new TransactionInbox(engine, environment) {
                @Override
                void transfer(NodeId from, Transfer message) {
                    super.transfer(
                            from, withEpoch(message, environment.ring().get().epoch()));
                }
            }));

    /** The sender of a transfer assumes an abort if no outcome arrives, without reading the decision record. */
    static final Mutant ASSUME_ABORT_OF_SILENT_TRANSFER =
            new Mutant("TransactionTransferTest#senderReadsTheOutcomeThatItMissed", new Mutation() {
                @Override
                NodeEnvironment mutateEnvironment(NodeEnvironment environment, SimulatedProcess process) {
                    return environment.withNetwork((to, message) -> {
                        if (message instanceof Transfer it) {
                            Progress abort = new Progress(it.senderId(), it.epoch(), Status.ABORTED, 0);
                            environment.timers().after(Duration.ofMillis(250), () -> process.receive(to, abort));
                        }
                        environment.network().send(to, message);
                    });
                }
            });

    /** The sender of a transfer reuses the decision record as soon as it learns of the commit. */
    static final Mutant REUSE_RECORD_AFTER_TRANSFER = new Mutant(
            "TransactionTransferTest#recordIsNotReusedBeforeTheRelease",
            onInbox((engine, environment) -> new TransactionInbox(engine, environment) {
                @Override
                void progress(NodeId from, Progress it) {
                    Status status = it.status() == Status.COMMITTED ? Status.RELEASED : it.status();
                    super.progress(from, new Progress(it.id(), it.epoch(), status, it.holders()));
                }
            }));

    /** The recipient of a transfer does not report that it is alive. */
    static final Mutant SKIP_TRANSFER_HEARTBEAT = new Mutant(
            "TransactionTransferTest#senderWaitsForASlowCommit",
            onInbox((engine, environment) -> new TransactionInbox(engine, environment) {
                @Override
                void progress(NodeId from, Progress message) {
                    if (message.status() != Status.PENDING) {
                        super.progress(from, message);
                    }
                }
            }));

    /** A transaction is transferred to a waiter that has stopped renewing its requests. */
    static final Mutant TRANSFER_TO_SILENT_WAITER = new Mutant(
            "TransactionTransferTest#deadWaiterGetsNoTransfer",
            onInbox((engine, environment) -> new TransactionInbox(engine, environment) {
                private List<Attempt> lastOfOtherNode = List.of();

                @Override
                void afterRequests(Locks locks) {
                    if (!locks.attempt().node().equals(environment.id())) {
                        lastOfOtherNode = List.of(locks.attempt());
                    }
                }

                @Override
                List<Attempt> waiters(List<Attempt> named) {
                    return named.isEmpty() ? lastOfOtherNode : named;
                }
            }));

    /** The recipient of a transfer does not validate the tags of its keys again. */
    static final Mutant TRUST_TAGS_OF_SENDER = new Mutant(
            "TransactionTransferTest#requestThatJoinsAfterAnInvalidationDoesNotSeeTheTaggedValue",
            onInbox((engine, environment) -> new TransactionInbox(engine, environment) {
                @Override
                void transfer(NodeId from, Transfer message) {
                    super.transfer(from, withKeys(message, this::withoutTags));
                }

                private LockedKey withoutTags(LockedKey it) {
                    Cell found = it.found() instanceof Cell.Live live ? TagEnvelope.unwrap(live) : it.found();
                    return new LockedKey(it.key(), it.epoch(), it.ballot(), found, it.isSettled(), it.change());
                }
            }));

    /** The sender of a transfer stores no abort when its request times out. */
    static final Mutant COMMIT_AFTER_SENDER_TIMEOUT =
            new Mutant("TransactionTransferTest#requestThatHasTimedOutDoesNotCommitMuchLater", new Mutation() {
                @Override
                UpdateFunction<?> mutateStep(UpdateFunction<?> step) {
                    UpdateFunction<Boolean> unstored = (current, wallMillis) -> new UpdateFunction.Update.Keep<>(false);
                    return step instanceof Decide it && !it.decision().isCommit() ? unstored : step;
                }
            });

    /** A group, or the senders of a transfer, wait for a lock that only one request needs. */
    static final Mutant SHARE_WAIT_FOR_LOCK = new Mutant(
            "TransactionTransferTest#lockThatOnlyTheRecipientNeedsDelaysTheSenderOnlyBriefly",
            mistaking(Contention.QUEUED, Contention.NONE));

    /** The recipient of a transfer learns of a wound only at its first regular renewal. */
    static final Mutant FORGET_WOUND_IN_TRANSFER = new Mutant(
            "TransactionTransferTest#recipientGivesWayToTheTransactionThatWoundedTheSender",
            onInbox((engine, environment) -> new TransactionInbox(engine, environment) {
                private boolean isNewRecipient;

                @Override
                void transfer(NodeId from, Transfer message) {
                    isNewRecipient = true;
                    environment.timers().after(Duration.ofMillis(90), () -> isNewRecipient = false);
                    super.transfer(from, message);
                }

                @Override
                Contention contention(Contention reported) {
                    return isNewRecipient ? Contention.NONE : reported;
                }
            }));

    private TransferMutants() {}
}
