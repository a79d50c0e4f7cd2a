package io.murmur.quorum.paxos;

import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Digest;
import io.murmur.model.Key;
import io.murmur.model.Version;
import io.murmur.peer.PeerReply;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.common.ParentBound;
import io.murmur.quorum.plan.ReplicaPlan;
import io.murmur.spi.Storage.ReadOutcome;
import org.jspecify.annotations.Nullable;

/**
 * Applies the queued operations of one key to the cell of the <i>near replica</i>, which is this node or a replica in
 * its zone (docs/design/replication.md#one-round-trip). With up to three replicas, that replica and any other form a
 * majority, so one round trip between zones can check that the cell was current. A local cell that is in memory needs
 * no prepare request.
 *
 * <p>Puts and deletes need only an upper bound of the cell's version, so no replica reads an old cell from disk. A
 * proposal whose parent is such a bound ends the ancestry, as a plain write does. This is always safe, but a search for
 * an earlier attempt then ends with an unknown outcome more often, so recent cells are named by their exact version.
 */
final class FastPath {

    /**
     * Age below which a cell's exact version is worth a disk read, because an operation may still search the ancestry
     * for it.
     */
    private static final long MAX_READ_AGE_MILLIS = 2_000;

    /** Age below which a cell that this node has written shows that the key is busy. */
    private static final long MAX_BUSY_AGE_MILLIS = 50;

    /** The next step of a proposer. A {@link Proposal} is sent under a ballot that the near replica has promised. */
    sealed interface Step permits PrepareNear, Proposal, Confirm, Prepare {}

    /** Ask only the near replica, which has this index, for its promise and its cell. */
    record PrepareNear(int index) implements Step {}

    /** Check that a peer has the cell to which these operations were applied. They change nothing. */
    record Confirm(CasBatch batch) implements Step {}

    /** Run both phases. */
    record Prepare() implements Step {}

    private final CallContext context;

    /** The tombstone whose version is the current upper bound of old cells. All writes of one millisecond share it. */
    private Cell bound = new Cell.Tombstone(Version.before(1));

    FastPath(CallContext context) {
        this.context = context;
    }

    /** Returns a proposal under a ballot that a majority has already promised, or null if it cannot be used. */
    @Nullable
    Proposal propose(CasQueue queue, PreparedBallot prepared) {
        Version ballot = prepared.next();
        CasBatch batch = ballot != null && queue.canUse(ballot) && includesNone(queue, prepared.cell())
                ? apply(queue, prepared.cell(), ballot)
                : null;
        return batch == null || !batch.isChanged() ? null : batch.propose(version -> null, null, prepared.isBusy());
    }

    /**
     * Returns the first step of a round, if this path {@linkplain #isPossibleOnReplicas is possible}.
     *
     * @param isFollowUp see {@link Proposal#isFollowUp}
     */
    Step next(CasQueue queue, ReplicaPlan plan, boolean isFollowUp) {
        Key key = queue.key();
        ReadOutcome.Found local = null;
        if (plan.self() >= 0) {
            local = queue.hasOnlyWrites() && !context.expiry().hasEvent(key)
                    ? parentOfWrite(key)
                    : context.replica().readFromMemory(key, true);
        }
        if (local == null) {
            // A read uses Paxos only because the replicas disagree, so confirming the near replica's cell would
            // probably fail.
            int near = queue.all().getFirst().isRead() ? -1 : context.plans().nearReplica(plan);
            return near >= 0 && plan.size() > 1 ? new PrepareNear(near) : new Prepare();
        }
        Cell cell = local.cell();
        if (!includesNone(queue, cell)) {
            return new Prepare();
        }
        Step step = stepFrom(queue, plan, cell, context.hybridClock().stamp(), isFollowUp);
        boolean isAllowed = step instanceof Proposal proposal
                ? context.replica()
                        .paxos()
                        .tryPromise(key, proposal.ancestry(), context.calls().nextId())
                : context.replica().settledState(key, cell) == PeerReply.SettledState.SETTLED;
        return isAllowed ? step : new Prepare();
    }

    /** Returns the step after the near replica has promised a ballot, and has searched for all operations' ids. */
    Step afterPromise(
            CasQueue queue, ReplicaPlan plan, Version ballot, PeerReply.Promised promise, boolean isFollowUp) {
        if (!promise.applied().isEmpty() || !promise.forgotten().isEmpty()) {
            return new Prepare();
        }
        Cell cell = promise.cell();
        // A busy key prepares its next ballot in advance. The near replica stores each cell last, so each operation
        // would otherwise wait for two fsyncs.
        boolean isBusy = cell != null
                && !queue.hasOnlyWrites()
                && cell.version().node().equals(ballot.node())
                && ballot.wallMillis() - cell.version().wallMillis() < MAX_BUSY_AGE_MILLIS;
        Step step = stepFrom(queue, plan, cell, ballot, isFollowUp || isBusy);
        if (step instanceof Proposal proposal && plan.self() >= 0) {
            context.replica().paxos().recordLinks(queue.key(), proposal.ancestry());
        }
        return step instanceof Confirm && !promise.settled() ? new Prepare() : step;
    }

    /** Applies the operations. The caller may confirm only a settled cell, and propose only under a promised ballot. */
    private Step stepFrom(CasQueue queue, ReplicaPlan plan, @Nullable Cell cell, Version ballot, boolean isFollowUp) {
        if (!queue.hasOnlyWrites() && Cell.expiresBetween(cell, context.wallMillis(), ballot.wallMillis())) {
            // Peers would conclude from the ballot that the operations have seen the value as expired.
            return new Prepare();
        }
        CasBatch batch = apply(queue, cell, ballot);
        if (batch == null || batch.isEmpty() || batch.hasUnrecordedIds()) {
            return new Prepare();
        }
        if (!batch.isChanged()) {
            return !queue.hasOnlyWrites() && plan.size() > 1 && canConfirm(batch) ? new Confirm(batch) : new Prepare();
        }
        Digest condition = cell == null ? Digest.ABSENT : Digest.of(cell);
        // A sole replica is a majority, so its proposal needs no condition. No ancestor links are sent, because a
        // majority normally knows the link of any stored cell.
        return batch.propose(version -> null, plan.size() == 1 ? null : condition, isFollowUp || queue.size() > 1);
    }

    /** Returns whether the ancestry that this node knows proves that a cell includes none of the queued operations. */
    private boolean includesNone(CasQueue queue, @Nullable Cell cell) {
        return context.replica().paxos().includesNone(queue.key(), cell, queue.ids());
    }

    /**
     * Applies the operations to a cell that may be stale. Returns null if a cell with this ballot cannot replace that
     * cell.
     */
    private @Nullable CasBatch apply(CasQueue queue, @Nullable Cell current, Version ballot) {
        if (current != null
                && (!ballot.isAfter(current.version())
                        || context.expiry().isAheadOfExpiry(queue.key(), current, context.wallMillis(), ballot))) {
            return null;
        }
        CasBatch batch = new CasBatch(context, queue, current, ballot);
        batch.applySpeculatively();
        return batch;
    }

    /** Returns whether a batch that changes nothing can complete in the same way as a SERIAL read, without a promise. */
    private boolean canConfirm(CasBatch batch) {
        return !batch.hasIds()
                && !batch.hasFence()
                && !context.expiry().needsWrite(batch.current(), context.wallMillis());
    }

    /** Returns whether each acceptor forms a majority alone or with any other acceptor. */
    static boolean isPossibleOnReplicas(ReplicaPlan plan, Consistency level) {
        return plan.size() == 1 || plan.isPairMajority(level);
    }

    /**
     * Returns a tombstone that stands for the local cell before a blind write, or null if the key must be read first.
     */
    private ReadOutcome.@Nullable Found parentOfWrite(Key key) {
        Version highest = context.replica().highestVersion(key);
        if (highest == null) {
            return null;
        }
        long ageMillis = highest.isSynthetic() ? MAX_READ_AGE_MILLIS : ParentBound.MAX_NAMED_AGE_MILLIS;
        long boundMillis = Math.max(1, context.wallMillis() - ageMillis);
        if (highest.wallMillis() < boundMillis) {
            if (bound.version().wallMillis() != boundMillis - 1) {
                bound = new Cell.Tombstone(Version.before(boundMillis));
            }
            return new ReadOutcome.Found(bound);
        }
        return highest.isSynthetic()
                ? context.replica().readFromMemory(key, false)
                : new ReadOutcome.Found(new Cell.Tombstone(highest));
    }
}
