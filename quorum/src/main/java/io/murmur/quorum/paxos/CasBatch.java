package io.murmur.quorum.paxos;

import io.murmur.model.Cell;
import io.murmur.model.Digest;
import io.murmur.model.Invariants;
import io.murmur.model.MessageStamps;
import io.murmur.model.TagGeneration;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerReply.AncestryLink;
import io.murmur.protocol.Failure;
import io.murmur.protocol.IdempotencyKey;
import io.murmur.protocol.wire.ExpiringValue;
import io.murmur.protocol.wire.TagEnvelope;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.common.SmallLists;
import io.murmur.quorum.paxos.CasCall.Applied;
import io.murmur.quorum.replica.CasAcceptor;
import io.murmur.quorum.replica.OperationIds;
import io.murmur.spi.HeapShare;
import io.murmur.spi.Publisher;
import io.murmur.spi.Publisher.Reservation;
import io.murmur.spi.atomic.UpdateFunction;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Applies a key's queued atomic operations in order to produce one proposal, skipping retries that have already taken
 * effect.
 *
 * <p>A client that gets no reply retries through another node with the same operation id. With each cell, replicas
 * record the operations that produced it ({@link AncestryLink#operations}) and their results. The prepare phase asks
 * whether the current cell includes any queued operation. Such an operation gets its original result and is not applied
 * again. A retry records its result even if it changes nothing, because the previous attempt could otherwise still take
 * effect. See {@link EarlierAttempts}.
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
    private List<Applied<?>> alreadyApplied = List.of();

    private List<Applied<?>> applied = List.of();
    private Cell state;
    private long messageStamp;
    private List<TagGeneration> validTags = List.of();
    private boolean isSpeculative;
    private boolean isChanged;
    private boolean hasReads;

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
        this.state = ExpiringValue.recordExpiries(Cell.valueOrTombstone(current, wallMillis), wallMillis);
        this.messageStamp = MessageStamps.recent(current, wallMillis);
    }

    /**
     * Finds the operations that have already taken effect, using this proposer's in-doubt proposals and the replicas'
     * promises. Fails those for which this cannot be determined.
     */
    void findAlreadyApplied(InDoubtProposals doubts, PrepareRound round) {
        alreadyApplied = new ArrayList<>();
        Failure unknown = round.timeout(Failure.Effect.UNKNOWN);
        switch (doubts.resolve(round)) {
            case InDoubtProposals.Resolution.NotDone ignored -> {}
            // Reads are not reused but run again, because their results are reported with this batch's version.
            case InDoubtProposals.Resolution.Done done ->
                done.applied().stream().filter(it -> !it.isRead()).forEach(alreadyApplied::add);
            case InDoubtProposals.Resolution.Unknown forgotten ->
                forgotten.calls().forEach(call -> queue.fail(call, unknown));
        }
        for (CasCall<?> call : queue.all()) {
            if (!queue.isCheckedForDuplicates(call) || call.isCompleted() || isAlreadyApplied(call)) {
                continue;
            }
            switch (EarlierAttempts.of(call, round)) {
                case EarlierAttempts.None ignored -> {}
                case EarlierAttempts.Found found
                when found.operation().hasFullResult() ->

                    // Publish the operation's messages again, after those of the earlier attempt. Duplicates are
                    // dropped on delivery.
                    alreadyApplied.add(
                            stamp(call.restoreResult(found.operation().value())));
                case EarlierAttempts.Found ignored -> queue.fail(call, unknown);
                case EarlierAttempts.Unknown ignored ->
                    queue.fail(
                            call,
                            call.isPossiblyApplied() || doubts.calls().contains(call) ? unknown : needsHigherId());
            }
        }
    }

    /**
     * Returns the failure that asks a client to retry with a higher operation id. The new id is so far above the
     * current cell that the search for it need not examine that cell or its ancestors.
     */
    private Failure needsHigherId() {
        return new Failure.Superseded(
                Objects.requireNonNull(current).version().later(OperationIds.MAX_BALLOT_LAG_MILLIS + 1),
                Failure.Effect.NONE);
    }

    private boolean isAlreadyApplied(CasCall<?> call) {
        return SmallLists.any(alreadyApplied, done -> done.call() == call);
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
        List<CasCall<?>> calls = queue.all();
        boolean isExpiry = context.expiry().needsEvent(queue.key(), current, wallMillis);
        if (isExpiry && current instanceof Cell.Live value) {
            expire(value);
        }
        for (CasCall<?> call : calls) {
            // Even a first attempt may be a duplicate. Defer it until a prepare request has asked the replicas about
            // its id.
            boolean needsDuplicateCheck =
                    !isSpeculative && call.origin() != null && !queue.isCheckedForDuplicates(call);
            if (call.isCompleted() || isAlreadyApplied(call) || needsDuplicateCheck) {
                continue;
            }
            if (isDuplicate(call, applied) || isDuplicate(call, alreadyApplied)) {
                // Duplicate within this batch. The next round will find it already applied.
                call.markPossibleRetry();
                continue;
            }
            // On the fast path, skip an operation that arrived after the prepare request: the near replica may have
            // returned its cell before the operation started, and has not searched for the operation's id.
            boolean isLate = isSpeculative && !queue.arrivedBeforePrepare(call);
            if (isLate
                    || (isExpiry && !call.isRead())
                    || applied.size() == MAX_OPERATIONS
                    || (call.write() == null && needsTagValidation(call))
                    || context.expiry().needsEvent(queue.key(), state, wallMillis)) {
                break;
            }
            if (!apply(call, nowNanos)) {
                break;
            }
        }
        if (isChanged && !applied.isEmpty()) {
            state = context.compressor().compress(queue.key(), current, state);
        }
        if (hasReads && isChanged) {
            // All reads return the batch's final value. A client-side cache would take an intermediate value for the
            // final one, which has the same version, and would ignore its invalidation.
            Cell last = Cell.valueOrTombstone(state, wallMillis);
            applied = new ArrayList<>(applied);
            applied.replaceAll(
                    it -> it.isRead() ? it.call().apply(last, false, wallMillis, nowNanos, context.times()) : it);
        }
    }

    /** Deletes an expired value. Only reads may follow in this batch, because the replicas must store the tombstone. */
    private void expire(Cell.Live value) {
        UpdateFunction.Update<Cell> deletion = new UpdateFunction.Update.Remove<>(value);
        applied = List.of(stamp(new Applied<>(queue.addExpiry(value), deletion, false, () -> {})));
        state = ExpiringValue.expirationOf(value).toTombstone(ballot);
        isChanged = true;
    }

    /**
     * Returns whether one of {@code others} is the same operation as {@code call}, or supersedes it; see
     * {@link OperationIds#isCompletedBy}.
     */
    private static boolean isDuplicate(CasCall<?> call, List<Applied<?>> others) {
        IdempotencyKey origin = call.origin();
        for (int index = 0; origin != null && index < others.size(); index++) {
            IdempotencyKey other = others.get(index).call().origin();
            if (other != null && OperationIds.isCompletedBy(origin.version(), other.version())) {
                return true;
            }
        }
        return false;
    }

    /** Applies or fails an operation. Returns false if it must wait for a later batch instead. */
    private boolean apply(CasCall<?> call, long nowNanos) {
        Cell.Live held = Cell.visible(state, wallMillis);
        boolean isLast = call == queue.last() || applied.size() == MAX_OPERATIONS - 1;
        Applied<?> operation =
                call.apply(Cell.valueOrTombstone(state, wallMillis), isLast, wallMillis, nowNanos, context.times());
        // A put was checked against the limits when it arrived.
        Failure rejection = !call.isTransactionStep()
                        && call.write() == null
                        && operation.step() instanceof UpdateFunction.Update.Put<?> put
                ? context.limits().replacementRejection(queue.key(), put.value(), held)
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
        applied = SmallLists.add(
                applied, operation.step() instanceof UpdateFunction.Update.Keep<?> ? operation : stamp(operation));
        Version lastChange = call.isRewrite() ? state.lastChange() : ballot;
        switch (operation.step()) {
            case UpdateFunction.Update.Keep<?> ignored -> {}
            case UpdateFunction.Update.Put<?> put -> {
                Cell.Live next = new Cell.Live(ballot, put.expiresAtMillis(), put.value(), lastChange);
                state = ExpiringValue.recordExpiries(
                        call.write() != null ? next : context.limits().updatedCell(queue.key(), held, next),
                        wallMillis);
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

    /**
     * Gives the pub/sub messages of a change, if it has any, a {@linkplain MessageStamps stamp} that orders them after
     * the key's earlier messages.
     */
    private <R> Applied<R> stamp(Applied<R> operation) {
        Publisher publisher = operation.call().publisher();
        if (publisher != null) {
            Reservation messages = publisher.reserve(context.firstStamp(), LongStream.of(messageStamp));
            messageStamp = messages.stamp();
            return new Applied<>(operation.call(), operation.step(), false, messages.onCommit());
        }
        return operation;
    }

    /**
     * Returns whether the reads of this batch may return a new value. The value must not
     * have tags that the batch has not validated.
     */
    private boolean isReadable(TypedValue value) {
        Cell next = new Cell.Live(ballot, Cell.NEVER, value);
        return !TagEnvelope.isEnvelope(next)
                || TagEnvelope.tags(next).equals(TagEnvelope.tags(Cell.visible(state, wallMillis)));
    }

    boolean isEmpty() {
        return applied.isEmpty() && alreadyApplied.isEmpty();
    }

    /** Returns whether no other coordinator can be running any of these operations. */
    boolean hasNoPossibleDuplicates() {
        return alreadyApplied.isEmpty()
                && applied.stream().noneMatch(operation -> operation.call().isPossibleRetry());
    }

    /** Returns whether any operation has an id, which replicas must check for duplicates. */
    boolean hasIds() {
        return SmallLists.any(applied, operation -> operation.call().origin() != null);
    }

    /** Returns whether an operation has an id but changed nothing, so that the proposal does not carry its id. */
    boolean hasUnrecordedIds() {
        return SmallLists.any(
                applied,
                operation ->
                        operation.call().origin() != null && operation.step() instanceof UpdateFunction.Update.Keep<?>);
    }

    boolean hasFence() {
        return SmallLists.any(applied, operation -> operation.call().isFence());
    }

    private boolean expectsFollowUp() {
        return SmallLists.any(applied, operation -> operation.call().expectsFollowUp());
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
        return Collections.unmodifiableList(all);
    }

    /** Returns the key's cell before this batch, or null if it had none. */
    @Nullable
    Cell current() {
        return current;
    }

    /**
     * Returns the proposal of the new value, or of the unchanged one.
     *
     * @param ancestors returns the link of an ancestor, or null if it is unknown or not needed
     */
    Proposal propose(
            Function<Version, @Nullable AncestryLink> ancestors, @Nullable Digest condition, boolean isFollowUp) {
        long stamp = isChanged ? messageStamp : MessageStamps.recent(current, wallMillis);
        Cell cell = (isChanged ? state : unchangedCell()).withMessageStamp(stamp);
        Version next = (isFollowUp || expectsFollowUp())
                        && cell.weightBytes() <= context.settings().bytes(HeapShare.PREPARED_BALLOTS)
                ? context.hybridClock().stamp()
                : null;
        Version replaced = current == null ? Version.ZERO : current.version();
        Invariants.check(ballot.isAfter(replaced), "ballot %s would replace the newer cell %s", ballot, replaced);
        Invariants.check(next == null || next.isAfter(ballot), "ballot %s is followed by ballot %s", ballot, next);
        return new Proposal(
                cell, current, operations(), ancestry(cell, ancestors), condition, next, isSpeculative, isFollowUp);
    }

    /** Returns the unchanged value with the ballot as its version. */
    private Cell unchangedCell() {
        // Preserve an eviction tombstone: a tombstone would be reported as a deletion.
        Cell.Live visible = Cell.isEvictionTombstone(current) ? (Cell.Live) current : Cell.visible(state, wallMillis);
        return visible == null
                ? new Cell.Tombstone(ballot, state.lastChange())
                : new Cell.Live(ballot, visible.expiresAtMillis(), visible.value(), visible.lastChange());
    }

    /**
     * Returns the link from the result to its parent cell. If the parent is not settled, also includes the links of its
     * ancestors, which the acceptors may lack but a later proposer may need to resolve an in-doubt proposal.
     */
    private List<AncestryLink> ancestry(Cell result, Function<Version, @Nullable AncestryLink> ancestors) {
        List<PeerReply.AppliedOperation> records = List.of();
        List<Applied<?>> operations = operations();
        for (int i = 0; i < operations.size(); i++) {
            PeerReply.AppliedOperation done = operations.get(i).deduplicationRecord();
            if (done != null) {
                records = SmallLists.add(records, done);
            }
        }
        List<PeerReply.AppliedOperation> done = !SmallLists.any(records, PeerReply.AppliedOperation::isLarge)
                ? records
                : PeerReply.AppliedOperation.fitInMessage(records.iterator(), result);
        List<AncestryLink> ancestry = List.of();
        AncestryLink link = new AncestryLink(result.version(), current == null ? null : current.version(), done);
        while (link != null && ancestry.size() <= CasAcceptor.MAX_ANCESTOR_LINKS) {
            ancestry = SmallLists.add(ancestry, link);
            link = link.parent() == null ? null : ancestors.apply(link.parent());
        }
        return List.copyOf(ancestry);
    }
}
