package io.murmur.quorum.paxos;

import io.murmur.cluster.Storage.ReadOutcome;
import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Digest;
import io.murmur.model.Key;
import io.murmur.model.Version;
import io.murmur.model.ring.ClusterVersion;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.plan.ReplicaPlan;
import org.jspecify.annotations.Nullable;

/**
 * Applies the queued operations of one key without a prepare phase (decision 0058). With up to three
 * replicas, the local replica and any peer form a majority, so one round trip can check that the local cell was current.
 *
 * <p>Puts and deletes need only an upper bound of its version, so no replica reads an old cell from disk. A bound ends
 * the ancestry like a plain write. That is safe at any age, and the ages below only keep outcomes from being unknown.
 */
final class FastPath {

    /** Age beyond which no operation is likely to search for a cell, because it has timed out. */
    private static final long MAX_NAMED_AGE_MILLIS = 10_000;

    /** Age below which a cell is worth reading from disk, because an operation may still search for it. */
    private static final long MAX_READ_AGE_MILLIS = 2_000;

    /** The next step of a proposer. */
    sealed interface Step {}

    /** Read the local cell from disk, and try again. */
    record Load() implements Step {}

    /** Send a proposal whose ballot the local replica has promised. */
    record Accept(Proposal proposal) implements Step {}

    /** Check that a peer has the cell to which these operations were applied. They change nothing. */
    record Confirm(CasBatch batch) implements Step {}

    /** Run both phases. */
    record Prepare() implements Step {}

    /** How far the current batch has tried this path. */
    private enum Progress {
        UNTRIED,
        LOADED,
        TRIED
    }

    private final CallContext context;
    private final Key key;
    private final CasQueue queue;
    private Progress progress = Progress.UNTRIED;

    FastPath(CallContext context, Key key, CasQueue queue) {
        this.context = context;
        this.key = key;
        this.queue = queue;
    }

    /** Allows another attempt, after a batch has completed. */
    void reset() {
        progress = Progress.UNTRIED;
    }

    /** Returns a proposal under a ballot that a majority has already promised, or null if it cannot be used. */
    @Nullable
    Proposal propose(PreparedBallot prepared) {
        Version ballot = prepared.next();
        CasBatch batch = ballot != null && queue.canUse(ballot) ? apply(prepared.cell(), ballot) : null;
        return batch == null || !batch.isChanged() ? null : batch.propose(version -> null, null, prepared.isBusy());
    }

    /**
     * Applies the operations to the local replica's cell, at most once per batch.
     *
     * @param isFollowUp see {@link Proposal#isFollowUp}
     */
    Step next(ReplicaPlan plan, Consistency level, boolean isFollowUp) {
        if (progress == Progress.TRIED || plan.self() < 0 || !isPossibleOnReplicas(plan, level)) {
            return new Prepare();
        }
        boolean isBlind = queue.hasOnlyWrites() && plan.ring().version() >= ClusterVersion.V6;
        ReadOutcome.Found local = isBlind ? basisOfWrite() : context.replica().readFromMemory(key, true);
        if (local == null && isBlind && progress == Progress.UNTRIED) {
            progress = Progress.LOADED;
            return new Load();
        }
        progress = Progress.TRIED;
        if (local == null) {
            return new Prepare();
        }
        Version ballot = context.hybridClock().stamp();
        if (!isBlind && Cell.expiresBetween(local.cell(), context.wallMillis(), ballot.wallMillis())) {
            // Peers would conclude from the ballot that the operations have seen the value as expired.
            return new Prepare();
        }
        CasBatch batch = apply(local.cell(), ballot);
        if (batch == null || batch.isEmpty() || batch.hasUnrecordedIds()) {
            return new Prepare();
        }
        if (batch.isChanged()) {
            return promise(batch, plan, isFollowUp || queue.size() > 1);
        }
        return !isBlind && plan.size() > 1 && canConfirm(batch) ? new Confirm(batch) : new Prepare();
    }

    /** Applies the operations to a cell that may be stale. Returns null if it may already include one of them. */
    private @Nullable CasBatch apply(@Nullable Cell current, Version ballot) {
        if ((current != null && !ballot.isAfter(current.version()))
                || !context.replica().includesNone(key, current, queue.ids())) {
            return null;
        }
        CasBatch batch = new CasBatch(context, queue, current, ballot);
        batch.applySpeculatively();
        return batch;
    }

    private Step promise(CasBatch batch, ReplicaPlan plan, boolean isFollowUp) {
        Cell local = batch.current();
        Digest basis = local == null ? Digest.ABSENT : Digest.of(local);
        // A sole replica is a majority. With more, a majority already knows the link of any stored cell.
        Proposal proposal = batch.propose(version -> null, plan.size() == 1 ? null : basis, isFollowUp);
        boolean isPromised = context.replica()
                .tryPromise(key, proposal.ancestry().getFirst(), context.calls().nextId());
        return isPromised ? new Accept(proposal) : new Prepare();
    }

    /** Returns whether a batch that changes nothing can complete in the same way as a SERIAL read, without a promise. */
    private boolean canConfirm(CasBatch batch) {
        return !batch.hasIds()
                && !batch.hasFence()
                && context.replica().isSettled(key, batch.current())
                && !context.limits().expiredWithinClockSkew(batch.current(), context.wallMillis());
    }

    /** Returns whether each acceptor forms a majority alone or with any other acceptor. */
    static boolean isPossibleOnReplicas(ReplicaPlan plan, Consistency level) {
        return !plan.isJoint()
                && (plan.size() == 1 || plan.rule(plan.paxosLevel(level)).requiredInCurrentList() == 2);
    }

    /**
     * Returns a tombstone that stands for the local cell before a blind write, or null if the key must be read first.
     */
    private ReadOutcome.@Nullable Found basisOfWrite() {
        Version highest = context.replica().highestVersion(key);
        if (highest == null) {
            return null;
        }
        Version bound = Version.before(Math.max(
                1, context.wallMillis() - (highest.isSynthetic() ? MAX_READ_AGE_MILLIS : MAX_NAMED_AGE_MILLIS)));
        if (!highest.isAfter(bound)) {
            return new ReadOutcome.Found(new Cell.Tombstone(bound));
        }
        return highest.isSynthetic()
                ? context.replica().readFromMemory(key, false)
                : new ReadOutcome.Found(new Cell.Tombstone(highest));
    }
}
