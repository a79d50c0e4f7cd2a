package io.murmur.scenarios;

import static io.murmur.scenarios.Mutations.onAccept;
import static io.murmur.scenarios.Mutations.onClientRequest;
import static io.murmur.scenarios.Mutations.onPeerReply;
import static io.murmur.scenarios.Mutations.onPutOrigin;
import static io.murmur.scenarios.Mutations.onSent;
import static io.murmur.scenarios.Mutations.withLevelAndOrigin;

import io.murmur.model.Clock;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.peer.CellId;
import io.murmur.peer.ForwardedOperation;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerRequest;
import io.murmur.protocol.AtomicOperation;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.IdempotencyKey;
import io.murmur.quorum.call.CallContext;
import io.murmur.simulation.NodeEnvironment;
import java.time.Duration;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** Mutants of the rules that apply a retried or forwarded change exactly once. */
final class ExactlyOnceMutants {

    /** A put at QUORUM is a plain write to two replicas. */
    static final Mutant PLAIN_MAJORITY_WRITE = new Mutant(
            "MajorityWriteTest#putThatRacesWithAnIncrementTakesEffectOnce",
            onClientRequest(
                    ClientRequest.Put.class,
                    put -> Consistency.QUORUM.equals(put.level())
                            ? withLevelAndOrigin(put, Consistency.TWO, put.origin())
                            : put));

    /** An acceptor accepts a put or delete even though its cell is newer than the parent that the proposal names. */
    static final Mutant IGNORE_CONDITION_OF_WRITE = new Mutant(
            "MajorityWriteTest#putThroughStaleReplicaDoesNotHideAnOperationFromItsRetry",
            onAccept(it -> it.isBlind() ? it.unconditional() : it));

    /** The cell of a put or delete names no parent. */
    static final Mutant OMIT_PARENT_OF_WRITE =
            new Mutant("MajorityWriteTest#retryFindsItsResultBehindAPut", withoutParent(parent -> true));

    /** A search that reaches an upper bound instead of a parent concludes that the operation was not applied. */
    static final Mutant TREAT_BOUND_AS_NOT_APPLIED =
            new Mutant("MajorityWriteTest#retryIsNotAppliedAgainBehindABound", withoutParent(Version::isSynthetic));

    /** A search that reaches a cell without a link concludes that the operation was not applied. */
    static final Mutant TREAT_MISSING_LINK_AS_NOT_APPLIED = new Mutant(
            "MajorityWriteTest#attemptIsNotAppliedAgainAfterTheLinksAreLost",
            onSent(
                    PeerReply.Promised.class,
                    it -> new PeerReply.Promised(
                            it.id(),
                            it.epoch(),
                            it.cell(),
                            it.settled(),
                            it.links(),
                            it.applied(),
                            List.of(),
                            it.history(),
                            it.purgeBoundaryMillis())));

    /**
     * The id of a first attempt is ignored, so it takes the fast path or a prepared ballot without an ancestry search.
     */
    static final Mutant SKIP_SEARCH_FOR_FIRST_ATTEMPT = new Mutant(
            "MajorityWriteTest#firstAttemptAfterItsRetryIsNotAppliedAgain",
            onClientRequest(
                    ClientRequest.AtomicUpdate.class,
                    it -> it.origin() != null && !it.origin().isRetry()
                            ? new ClientRequest.AtomicUpdate(
                                    it.id(), it.epoch(), it.deadlineNanos(), it.key(), it.operation())
                            : it));

    /** Replicas do not recognize that two puts have the same client, so the earlier one can replace the later one. */
    static final Mutant REORDER_WRITES_OF_CLIENT = new Mutant(
            "MajorityWriteTest#earlierPutOfAClientDoesNotReplaceItsLaterOne",
            onPutOrigin(id -> new IdempotencyKey(
                    id.version(), id.sinceNanos(), id.isRetry(), id.version().timestamp())));

    /** A write is forwarded without its id, so the sender cannot find it when it takes over. */
    static final Mutant FORWARD_WITHOUT_ID = new Mutant(
            "MajorityWriteTest#forwardedPutIsNotAppliedAgainIfItsReplyIsLost",
            onSent(
                    ForwardedOperation.class,
                    it -> new ForwardedOperation(it.id(), it.epoch(), it.deadlineNanos(), it.key(), it.cell(), null)));

    /** A replica may start a forwarded write for as long as any request, although it cannot see the client. */
    static final Mutant FORWARD_WITH_LONG_DEADLINE = new Mutant(
            "MajorityWriteTest#forwardedPutDoesNotStartAfterItsClientGaveUp",
            onSent(
                    ForwardedOperation.class,
                    it -> new ForwardedOperation(
                            it.id(),
                            it.epoch(),
                            it.deadlineNanos() + Duration.ofSeconds(10).toNanos(),
                            it.key(),
                            it.cell(),
                            it.origin())));

    /** The id that a node gives to a put counts as the client's, so the node may start it after the client gave up. */
    static final Mutant TAKE_OVER_ABANDONED_WRITE =
            new Mutant("MajorityWriteTest#forwardedPutDoesNotStartAfterItsClientGaveUp", new Mutation() {
                @Override
                ClientRequest mutateClientRequest(ClientRequest request, NodeEnvironment environment) {
                    Clock clock = environment.clock();
                    Version id = new Version(Version.before(clock.wallMillis()).timestamp(), environment.id());
                    return request instanceof ClientRequest.Put put && put.origin() == null
                            ? withLevelAndOrigin(
                                    put,
                                    put.level(),
                                    new IdempotencyKey(id, clock.monotonicNanos(), false, id.timestamp()))
                            : request;
                }
            });

    /** A retry of an atomic operation is treated as a new operation. */
    static final Mutant TREAT_RETRY_AS_NEW_OPERATION = new Mutant(Scenario.ATOMIC, new Mutation() {
        @Override
        IdempotencyKey mutateOrigin(IdempotencyKey origin) {
            Version version = origin.version();
            return origin.isRetry()
                    ? new IdempotencyKey(
                            new Version(version.timestamp() + 1, version.node()),
                            origin.sinceNanos(),
                            false,
                            origin.clientId())
                    : origin;
        }
    });

    /** Replicas omit the key history that shows whether a retried operation was applied before the last plain write. */
    static final Mutant OMIT_KEY_HISTORY = new Mutant(
            "RetriedOperationTest#mutantWithoutHistoryCannotDetermineTheOutcome",
            onPeerReply((request, reply) ->
                    reply instanceof PeerReply.Promised it ? withHistory(it, PeerReply.History.NONE) : reply));

    /** Replicas state that a retried operation was not applied, even if a plain write has replaced its result. */
    static final Mutant IGNORE_OVERWRITTEN_RESULTS = new Mutant(
            "RetriedOperationTest#mutantThatIgnoresOverwrittenResultsIncrementsTwice", onPeerReply((request, reply) -> {
                if (request instanceof PeerRequest.Prepare prepare && reply instanceof PeerReply.Promised promised) {
                    List<PeerReply.NotApplied> evidence = prepare.operations().stream()
                            .map(operation -> new PeerReply.NotApplied(operation, prepare.ballot()))
                            .toList();
                    return withEvidence(promised, evidence);
                }
                return reply;
            }));

    /** Replicas do not report the cells that they acknowledged, so a plain write hides the outcome of a proposal. */
    static final Mutant OMIT_ACKNOWLEDGED_CELLS = new Mutant(
            "OverwrittenProposalTest#mutantWithoutReportsCannotDetermineOutcomes",
            onPeerReply((request, reply) -> withAcknowledged(reply, cells -> null)));

    /** Replicas deny having acknowledged any cell, so a proposal that has taken effect is applied again. */
    static final Mutant DENY_ACKNOWLEDGED_CELLS = new Mutant(
            "OverwrittenProposalTest#mutantIsNotLinearizable",
            onPeerReply((request, reply) -> withAcknowledged(
                    reply, cells -> new PeerReply.AcknowledgedCells(List.of(), List.of(), cells.plainWrites()))));

    /** Replicas report an in-doubt proposal as settled, even if they rejected it. */
    static final Mutant ACKNOWLEDGE_REJECTED_PROPOSAL =
            new Mutant("OverwrittenProposalTest#mutantIsNotLinearizable", onPeerReply((request, reply) -> {
                if (request instanceof PeerRequest.Prepare prepare && prepare.since() != null) {
                    List<CellId> proposal = List.of(CellId.of(prepare.since()));
                    return withAcknowledged(
                            reply, cells -> new PeerReply.AcknowledgedCells(proposal, List.of(), cells.plainWrites()));
                }
                return reply;
            }));

    /** A coordinator's replica serves newer requests while the only other live replica decides on its proposal. */
    static final Mutant IGNORE_HELD_KEYS =
            new Mutant("OverwrittenProposalTest#mutantWithoutHeldKeysCannotDetermineOutcomes", new Mutation() {
                @Override
                void beforeChange(Key key, CallContext context) {
                    // This hold delays nothing and never ends, and a key has only one hold.
                    context.replica().hold(key, new Version(Long.MAX_VALUE, Version.ZERO.node()));
                }
            });

    /** Every attempt of a get-and-touch is applied, so a delayed attempt can undo a later change of the TTL. */
    static final Mutant REPEAT_RETRIED_TOUCH = new Mutant(
            "TtlOperationsTest#retriedTouchOfLargeValueSucceedsWithoutUndoingALaterTtlChange",
            onClientRequest(
                    ClientRequest.AtomicUpdate.class,
                    it -> it.operation() instanceof AtomicOperation.GetAndTouch
                            ? new ClientRequest.AtomicUpdate(
                                    it.id(), it.epoch(), it.deadlineNanos(), it.key(), it.operation())
                            : it));

    /** Large results do not reach the other replicas, so they are lost with the coordinator. */
    static final Mutant DROP_LARGE_RESULTS = new Mutant(
            "LargeResultRetryTest#retryReturnsPreviousValueAfterCoordinatorCrashed",
            onAccept(it -> withLinks(
                    it,
                    link -> new PeerReply.AncestryLink(
                            link.version(),
                            link.parent(),
                            link.operations().stream()
                                    .map(done -> done.isLarge() ? done.withoutResult() : done)
                                    .toList()))));

    /** The former replicas of a key report no links, so an attempt from before the key moved has an unknown outcome. */
    static final Mutant OMIT_LINKS_OF_FORMER_REPLICAS = new Mutant(
            "MajorityWriteTest#retryFindsItsResultAfterTheKeyHasMoved",
            onPeerReply((request, reply) -> request instanceof PeerRequest.Prepare it && it.isAncestryQuery()
                    ? new PeerReply.Promised(reply.id(), reply.epoch(), null, false, List.of())
                    : reply));

    /** Operations that start within the same 16 ms get the same ID, even if they come from different clients. */
    static final Mutant COLLIDING_OPERATION_IDS = new Mutant(Scenario.ATOMIC, new Mutation() {
        @Override
        IdempotencyKey mutateOrigin(IdempotencyKey origin) {
            Version name = new Version(origin.version().timestamp() >>> 20 << 20, new NodeId(0, 0));
            return new IdempotencyKey(name, origin.sinceNanos(), origin.isRetry(), 1);
        }
    });

    private ExactlyOnceMutants() {}

    /** Removes a matching parent from the links that the proposal of a put or delete carries. */
    private static Mutation withoutParent(Predicate<Version> matches) {
        return onAccept(it -> withLinks(
                it,
                link -> it.isBlind() && link.parent() != null && matches.test(link.parent())
                        ? new PeerReply.AncestryLink(link.version(), null, link.operations())
                        : link));
    }

    private static PeerReply withEvidence(PeerReply.Promised promised, List<PeerReply.NotApplied> evidence) {
        PeerReply.History history = promised.history();
        return withHistory(promised, new PeerReply.History(history.lastPlainWrite(), evidence, history.acknowledged()));
    }

    private static PeerReply withAcknowledged(
            PeerReply reply, Function<PeerReply.AcknowledgedCells, PeerReply.@Nullable AcknowledgedCells> change) {
        if (!(reply instanceof PeerReply.Promised promised)
                || promised.history().acknowledged() == null) {
            return reply;
        }
        PeerReply.History history = promised.history();
        PeerReply.AcknowledgedCells changed = change.apply(promised.history().acknowledged());
        return withHistory(promised, new PeerReply.History(history.lastPlainWrite(), history.notApplied(), changed));
    }

    private static PeerReply withHistory(PeerReply.Promised promised, PeerReply.History history) {
        return new PeerReply.Promised(
                promised.id(),
                promised.epoch(),
                promised.cell(),
                promised.settled(),
                promised.links(),
                promised.applied(),
                promised.forgotten(),
                history,
                promised.purgeBoundaryMillis());
    }

    /** Changes each link that a proposal carries. */
    private static PeerRequest.Accept withLinks(PeerRequest.Accept it, UnaryOperator<PeerReply.AncestryLink> change) {
        List<PeerReply.AncestryLink> links = it.links().stream().map(change).toList();
        return new PeerRequest.Accept(
                it.id(),
                it.epoch(),
                it.deadlineNanos(),
                it.key(),
                it.cell(),
                links,
                it.next(),
                it.condition(),
                it.isBlind());
    }
}
