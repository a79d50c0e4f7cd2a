package io.murmur.quorum.paxos;

import com.google.common.collect.Iterables;
import io.murmur.cluster.atomic.TransactionLock;
import io.murmur.cluster.atomic.UpdateFunction;
import io.murmur.cluster.message.PeerReply;
import io.murmur.cluster.message.PeerReply.ProposalRecord;
import io.murmur.model.Cell;
import io.murmur.model.TagGeneration;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.protocol.Failure;
import io.murmur.protocol.IdempotencyKey;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.call.TagEnvelope;
import io.murmur.quorum.paxos.CasCall.Applied;
import io.murmur.quorum.replica.CasAcceptor;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Applies a key's queued atomic operations in order to produce one proposal, skipping retries that have already taken
 * effect.
 *
 * <p>A client that gets no reply retries through another node with the same operation id. With each cell, replicas
 * record the operations that produced it ({@link ProposalRecord#operations}) and their results. The prepare phase asks
 * whether the current cell includes any queued operation. Such an operation gets its original result and is not applied
 * again. A retry records its result even if it changes nothing, because the previous attempt could otherwise still take
 * effect. The outcome is unknown if a plain write has replaced a cell that may contain the operation
 * ({@link PeerReply.History}), or if the replicas no longer have its result.
 */
final class CasBatch {

    /** Maximum number of operations applied in one batch. */
    static final int MAX_OPERATIONS = 256;

    private final CallContext context;
    private final CasQueue queue;
    private final @Nullable Cell current;
    private final Version ballot;
    private final long wallMillis;
    /** Operations that an earlier attempt applied. They complete when this proposal is accepted. */
    private final List<Applied<?>> alreadyApplied = new ArrayList<>();

    private final List<Applied<?>> applied = new ArrayList<>(1);
    private Cell state;
    private List<TagGeneration> validTags = List.of();
    private boolean isSpeculative;
    private boolean isChanged;
    private boolean hasReads;

    private @Nullable TransactionLock lock;

    /**
     * Creates an empty batch that starts from the key's current value.
     *
     * @param current the key's current cell, or null
     * @param ballot the version of the new cell
     */
    CasBatch(CallContext context, CasQueue queue, @Nullable Cell current, Version ballot) {
        this.context = context;
        this.queue = queue;
        this.current = current;
        this.ballot = ballot;
        this.wallMillis = context.wallMillis();
        this.state = Cell.valueOrTombstone(current, wallMillis);
    }

    /**
     * Finds the operations that the current cell already includes, using this proposer's in-doubt proposals and the
     * replicas' promises.
     *
     * @param unknown the failure for operations whose outcome can no longer be determined
     */
    void findAlreadyApplied(InDoubtProposals.Resolution doubts, PrepareResponses promised, Failure unknown) {
        switch (doubts) {
            case InDoubtProposals.Resolution.NotDone ignored -> {}
            // A read runs again, because it will be reported with this batch's version.
            case InDoubtProposals.Resolution.Done done ->
                done.applied().stream().filter(it -> !it.call().isRead()).forEach(alreadyApplied::add);
            case InDoubtProposals.Resolution.Unknown forgotten ->
                forgotten.calls().forEach(call -> queue.fail(call, unknown));
        }
        for (CasCall<?> call : queue.all()) {
            IdempotencyKey origin = call.origin();
            if (origin == null || current == null || call.isCompleted() || isAlreadyApplied(call)) {
                continue;
            }
            PeerReply.AppliedOperation done = promised.recordedResult(current, origin.version());
            if (done != null && done.hasFullResult()) {
                alreadyApplied.add(call.restoreResult(done));
            } else if (done != null || (origin.isRetry() && !promised.isProvenNotApplied(current, origin.version()))) {
                queue.fail(call, unknown);
            }
        }
    }

    private boolean isAlreadyApplied(CasCall<?> call) {
        return Iterables.any(alreadyApplied, done -> done.call() == call);
    }

    /**
     * Records whether the tags of the current cell were valid after the prepare phase. If not, the batch starts by
     * deleting the entry.
     */
    void setTagsValid(boolean areValid) {
        if (areValid) {
            validTags = TagEnvelope.tags(current);
        } else {
            state = new Cell.Tombstone(ballot);
            isChanged = true;
        }
    }

    /** Returns whether the value has tags that were not validated after {@code call} arrived. */
    private boolean needsTagValidation(CasCall<?> call) {
        List<TagGeneration> tags = TagEnvelope.tags(Cell.visible(state, wallMillis));
        return !tags.isEmpty() && !(tags.equals(validTags) && queue.arrivedBeforePrepare(call));
    }

    /**
     * Applies the queued operations to a cell that may be stale. Stops at an operation that would fail, because it may
     * succeed on the current cell.
     */
    void applySpeculatively() {
        isSpeculative = true;
        applyAll();
    }

    /** Applies the queued operations, up to the batch limit. */
    void applyAll() {
        long nowNanos = context.now();
        Set<Version> operationIds = new HashSet<>();
        alreadyApplied.forEach(done -> isFirst(done.call(), operationIds));
        for (CasCall<?> call : queue.all()) {
            // Even a first attempt may be a duplicate. Defer it until a prepare request has asked the replicas.
            boolean needsDuplicateCheck =
                    !isSpeculative && call.origin() != null && !queue.isCheckedForDuplicates(call);
            if (call.isCompleted() || isAlreadyApplied(call) || needsDuplicateCheck) {
                continue;
            }
            if (!isFirst(call, operationIds)) {
                // Duplicate within this batch. The next round will find it already applied.
                call.markPossibleRetry();
                continue;
            }
            if (applied.size() == MAX_OPERATIONS || needsTagValidation(call)) {
                break;
            }
            TransactionLock heldLock = TransactionLock.of(state);
            if (heldLock != null && !call.canBypass(heldLock)) {
                lock = heldLock;
            } else if (!apply(call, nowNanos)) {
                break;
            }
        }
        if (hasReads && isChanged) {
            // A client-side cache would take an earlier value for the last one, and ignore its invalidation.
            Cell last = Cell.valueOrTombstone(state, wallMillis);
            applied.replaceAll(it ->
                    it.call().isRead() ? it.call().apply(last, false, wallMillis, nowNanos, context.times()) : it);
        }
    }

    /** Adds the operation's id to {@code operationIds}, and returns whether the id is new or the operation has none. */
    private static boolean isFirst(CasCall<?> call, Set<Version> operationIds) {
        IdempotencyKey origin = call.origin();
        return origin == null || operationIds.add(origin.version());
    }

    /** Applies or fails an operation. Returns false if it must wait for a later batch instead. */
    private boolean apply(CasCall<?> call, long nowNanos) {
        Cell.Live held = Cell.visible(state, wallMillis);
        boolean isLast = call == queue.last() || applied.size() == MAX_OPERATIONS - 1;
        Applied<?> operation =
                call.apply(Cell.valueOrTombstone(state, wallMillis), isLast, wallMillis, nowNanos, context.times());
        Failure rejection = !call.isTransactionStep() && operation.step() instanceof UpdateFunction.Update.Put<?> put
                ? context.limits().replacementRejection(call.trace().key(), put.value(), held)
                : null;
        if (rejection != null) {
            if (!isSpeculative) {
                queue.fail(call, rejection);
            }
            return !isSpeculative;
        }
        if (hasReads && operation.step() instanceof UpdateFunction.Update.Put<?> put && !isReadable(put.value())) {
            return false;
        }
        hasReads |= call.isRead();
        applied.add(operation);
        Version lastChange = call.isRewrite() ? state.lastChange() : ballot;
        switch (operation.step()) {
            case UpdateFunction.Update.Keep<?> ignored -> {}
            case UpdateFunction.Update.Put<?> put -> {
                Cell.Live next = new Cell.Live(ballot, put.expiresAtMillis(), put.value(), lastChange);
                state = context.limits().updatedCell(call.trace().key(), held, next);
                isChanged = true;
            }
            case UpdateFunction.Update.Remove<?> remove -> {
                boolean removes = state instanceof Cell.Live || remove.isAlwaysChange();
                isChanged |= removes || current instanceof Cell.Live;
                state = new Cell.Tombstone(ballot, removes ? lastChange : state.lastChange());
            }
        }
        return true;
    }

    /** Returns whether reads may return a new value, which must have no lock and no tags that they have not checked. */
    private boolean isReadable(TypedValue value) {
        Cell next = new Cell.Live(ballot, Cell.NEVER, value);
        return TagEnvelope.isEnvelope(next)
                ? TagEnvelope.tags(next).equals(TagEnvelope.tags(Cell.visible(state, wallMillis)))
                : !TypedValue.dependsOnOtherKeys(next);
    }

    boolean isEmpty() {
        return applied.isEmpty() && alreadyApplied.isEmpty();
    }

    /** Returns the transaction lock that blocked some operations, or null if none was blocked. */
    @Nullable
    TransactionLock lock() {
        return lock;
    }

    /** Returns whether no other coordinator can be running any of these operations. */
    boolean hasNoPossibleDuplicates() {
        return alreadyApplied.isEmpty()
                && applied.stream().noneMatch(operation -> operation.call().isPossibleRetry());
    }

    /** Returns whether any operation has an id, which replicas must check for duplicates. */
    boolean hasIds() {
        return Iterables.any(applied, operation -> operation.call().origin() != null);
    }

    /** Returns whether an operation has an id but changed nothing, so that the proposal does not carry its id. */
    boolean hasUnrecordedIds() {
        return Iterables.any(
                applied,
                operation ->
                        operation.call().origin() != null && operation.step() instanceof UpdateFunction.Update.Keep<?>);
    }

    boolean hasFence() {
        return Iterables.any(applied, operation -> operation.call().isFence());
    }

    boolean expectsFollowUp() {
        return Iterables.any(applied, operation -> operation.call().expectsFollowUp());
    }

    boolean isChanged() {
        return isChanged;
    }

    /** Returns all operations, starting with those that an earlier attempt applied. */
    List<Applied<?>> operations() {
        if (alreadyApplied.isEmpty()) {
            return applied;
        }
        List<Applied<?>> all = new ArrayList<>(alreadyApplied);
        all.addAll(applied);
        return all;
    }

    /** Returns the key's cell before this batch, or null if it had none. */
    @Nullable
    Cell current() {
        return current;
    }

    /** Returns the new cell of a batch that {@link #isChanged}. */
    Cell cell() {
        return state;
    }

    /** Returns the unchanged value with the ballot as its version. */
    Cell unchangedCell() {
        // Preserve an eviction tombstone: a tombstone would be reported as a deletion.
        Cell.Live visible = Cell.isEvictionTombstone(current) ? (Cell.Live) current : Cell.visible(current, wallMillis);
        return visible == null
                ? new Cell.Tombstone(ballot, state.lastChange())
                : new Cell.Live(ballot, visible.expiresAtMillis(), visible.value(), visible.lastChange());
    }

    /**
     * Returns the link from the result to its parent cell. If the parent is not settled, also includes its ancestors,
     * which the acceptors may not know but may need to resolve an in-doubt proposal.
     *
     * @param ancestors returns the link of an ancestor, or null if it is unknown or not needed
     */
    List<ProposalRecord> ancestry(Cell result, Function<Version, @Nullable ProposalRecord> ancestors) {
        List<PeerReply.AppliedOperation> records = new ArrayList<>();
        for (Applied<?> operation : operations()) {
            PeerReply.AppliedOperation done = operation.deduplicationRecord();
            if (done != null) {
                records.add(done);
            }
        }
        List<PeerReply.AppliedOperation> done =
                records.isEmpty() ? List.of() : PeerReply.AppliedOperation.fitInMessage(records.iterator(), result);
        List<ProposalRecord> ancestry = new ArrayList<>(1);
        ProposalRecord link = new ProposalRecord(result.version(), current == null ? null : current.version(), done);
        while (link != null && ancestry.size() <= CasAcceptor.MAX_ANCESTOR_LINKS) {
            ancestry.add(link);
            link = link.basis() == null ? null : ancestors.apply(link.basis());
        }
        return List.copyOf(ancestry);
    }
}
