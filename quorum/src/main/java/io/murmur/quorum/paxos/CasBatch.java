package io.murmur.quorum.paxos;

import io.murmur.cluster.atomic.ChangeFunction;
import io.murmur.cluster.message.PeerReply;
import io.murmur.cluster.message.PeerReply.Link;
import io.murmur.model.Cell;
import io.murmur.model.Version;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Origin;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.paxos.CasCall.Applied;
import io.murmur.quorum.replica.CasAcceptor;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Operations that wait, applied to what a key holds, each to what the one before has left; and those that turn out to have been done before.
 *
 * <p>A client that hears nothing sends an operation again by way of another node, under the name that it had first. Owners keep with each cell
 * which operations it is the result of ({@link Link#operations}), and what they answered. They are asked in the first phase whether what they
 * hold is a result of those that wait; one that is gets the answer of then, and is not applied. One that has been sent again leaves its answer with
 * them even when it has changed nothing, or the former attempt could still take effect. The outcome is unknown if a plain write has
 * replaced a cell that may contain the operation ({@link PeerReply.History}).
 */
final class CasBatch {

    /** Operations that are applied together. */
    static final int MOST = 256;

    private final CallContext context;
    private final CasQueue waiting;
    private final @Nullable Cell current;
    private final Version ballot;
    private final long wallMillis;
    /** Those that have been done before, once the result is accepted. */
    private final List<Applied<?>> established = new ArrayList<>();

    private final List<Applied<?>> applied = new ArrayList<>();
    private Cell state;
    private boolean isChanged;

    private @Nullable GroupLock lock;

    /**
     * @param current what the key holds
     * @param ballot the version of what it is to hold
     */
    CasBatch(CallContext context, CasQueue waiting, @Nullable Cell current, Version ballot) {
        this.context = context;
        this.waiting = waiting;
        this.current = current;
        this.ballot = ballot;
        this.wallMillis = context.wallMillis();
        this.state = Cell.valueOrTombstone(current, wallMillis);
    }

    /**
     * Finds the operations that what the key holds is a result of: those that were in doubt here, and those of which owners say so that hold it.
     *
     * @param unknown the failure of those of which nobody knows any more
     */
    void recall(CasDoubts doubts, PromisedCopies promised, Failure unknown) {
        switch (doubts.resolve(current, promised)) {
            case CasDoubts.Fate.NotDone ignored -> {}
            case CasDoubts.Fate.Done done -> established.addAll(done.applied());
            // A plain write has come over it, or too much has happened since.
            case CasDoubts.Fate.Forgotten forgotten -> forgotten.calls().forEach(call -> waiting.fail(call, unknown));
        }
        for (CasCall<?> call : waiting.all()) {
            Origin origin = call.origin();
            if (origin == null || current == null || call.isAnswered() || isEstablished(call)) {
                continue;
            }
            PeerReply.Done done = promised.doneIn(current, origin.version());
            if (done != null && done.isWhole()) {
                established.add(call.recalled(done));
            } else if (done != null || (origin.again() && !promised.isKnownNotIn(current, origin.version()))) {
                waiting.fail(call, unknown);
            }
        }
    }

    private boolean isEstablished(CasCall<?> call) {
        return established.stream().anyMatch(done -> done.call() == call);
    }

    /** Applies all that wait, or as many as go together. */
    void applyAll() {
        long nowNanos = context.now();
        Set<Version> names = new HashSet<>();
        established.forEach(done -> isFirst(done.call(), names));
        for (CasCall<?> call : waiting.all()) {
            // It may have been done before, whatever its client knows. It is for the next round.
            boolean isUnclear = call.origin() != null && !waiting.isAskedAbout(call);
            if (call.isAnswered() || isEstablished(call) || isUnclear) {
                continue;
            }
            if (!isFirst(call, names)) {
                // The same has come twice: the next round finds it done.
                call.mayHaveBeenDone();
                continue;
            }
            if (applied.size() == MOST) {
                break;
            }
            GroupLock met = GroupLock.of(state);
            if (met == null || call.passes(met)) {
                apply(call, nowNanos);
            } else {
                lock = met;
            }
        }
    }

    /** Whether it is the first of its name, or has none. */
    private static boolean isFirst(CasCall<?> call, Set<Version> names) {
        Origin origin = call.origin();
        return origin == null || names.add(origin.version());
    }

    private void apply(CasCall<?> call, long nowNanos) {
        Cell.Live held = Cell.visible(state, wallMillis);
        Applied<?> one = call.apply(Cell.valueOrTombstone(state, wallMillis), wallMillis, nowNanos);
        Failure refusal = !call.isStep() && one.step() instanceof ChangeFunction.Step.Put<?> put
                ? context.limits().refusalToReplace(call.track().key(), put.value(), held)
                : null;
        if (refusal != null) {
            waiting.fail(call, refusal);
            return;
        }
        applied.add(one);
        Version lastChange = call.isRewrite() ? state.lastChange() : ballot;
        switch (one.step()) {
            case ChangeFunction.Step.Keep<?> ignored -> {}
            case ChangeFunction.Step.Put<?> put -> {
                state = new Cell.Live(ballot, put.expiresAtMillis(), put.value(), lastChange);
                isChanged = true;
            }
            case ChangeFunction.Step.Remove<?> remove -> {
                boolean removes = state instanceof Cell.Live || remove.isAlwaysChange();
                isChanged |= removes || current instanceof Cell.Live;
                state = new Cell.Tombstone(ballot, removes ? lastChange : state.lastChange());
            }
        }
    }

    boolean isEmpty() {
        return applied.isEmpty() && established.isEmpty();
    }

    /** Returns the lock that operations wait for, which have not been applied; null when there is none. */
    @Nullable
    GroupLock lock() {
        return lock;
    }

    /** Returns whether no other coordinator may be at any of its operations. */
    boolean isOfNobodyElse() {
        return established.isEmpty()
                && applied.stream().noneMatch(one -> one.call().isRivalled());
    }

    boolean isToBeFollowed() {
        return applied.stream().anyMatch(one -> one.call().isToBeFollowed());
    }

    boolean isChanged() {
        return isChanged;
    }

    /** Returns all operations, those that had been done before first. */
    List<Applied<?>> operations() {
        List<Applied<?>> all = new ArrayList<>(established);
        all.addAll(applied);
        return all;
    }

    /** Returns what the key holds; null when nothing is there. */
    @Nullable
    Cell current() {
        return current;
    }

    /** Returns the new cell of a batch that {@link #isChanged}. */
    Cell cell() {
        return state;
    }

    /** Returns what the key holds, under the new ballot. */
    Cell asBefore() {
        // A ghost stays one: a tombstone would be told as a deletion.
        Cell.Live visible = Cell.isGhost(current) ? (Cell.Live) current : Cell.visible(current, wallMillis);
        return visible == null
                ? new Cell.Tombstone(ballot, state.lastChange())
                : new Cell.Live(ballot, visible.expiresAtMillis(), visible.value(), visible.lastChange());
    }

    /**
     * Returns what the result is made of; and what that was made of, unless it is settled: then those who accept this one may not know, and be asked by
     * somebody who is in doubt.
     *
     * @param isSettled whether no other operation can miss what the key holds
     */
    List<Link> lineage(Cell result, boolean isSettled, PromisedCopies promised) {
        List<PeerReply.Done> done = operations().stream()
                .map(Applied::toBeKept)
                .filter(Objects::nonNull)
                .toList();
        List<Link> lineage = new ArrayList<>();
        Link link = new Link(result.version(), current == null ? null : current.version(), done);
        while (link != null && lineage.size() <= CasAcceptor.FEW_LINKS) {
            lineage.add(link);
            link = isSettled || link.basis() == null ? null : promised.linkOf(link.basis());
        }
        return List.copyOf(lineage);
    }
}
