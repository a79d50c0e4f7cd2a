package io.murmur.quorum.transaction;

import io.murmur.cluster.atomic.TransactionIntent;
import io.murmur.cluster.message.PeerReply.AncestryLink;
import io.murmur.cluster.message.PeerRequest;
import io.murmur.cluster.message.TransactionMessage.LockedKey;
import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Digest;
import io.murmur.model.Key;
import io.murmur.model.Version;
import io.murmur.quorum.paxos.PrepareRound;
import io.murmur.quorum.plan.QuorumRule;
import io.murmur.quorum.plan.ReplicaPlan;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** One key within one {@link Transaction}. Sets of replicas are bit masks of indexes in the plan. */
final class KeyState {

    /**
     * The versions of an intent and of its final value, and the link between them. Most keys of a transaction share one
     * instance.
     */
    record Ballots(Version first, Version next, List<AncestryLink> finalLinks) {
        static final Ballots NONE = startingAt(Version.ZERO);

        static Ballots startingAt(Version first) {
            Version next = new Version(first.timestamp() + 1, first.node());
            return new Ballots(first, next, List.of(new AncestryLink(next, first)));
        }
    }

    private final Key key;

    /**
     * The key's replicas. They are the same in all phases, because a promise is valid only for one epoch of the
     * partition.
     */
    private final ReplicaPlan plan;

    private final QuorumRule rule;
    private final int acceptors;
    private Ballots ballots = Ballots.NONE;
    private @Nullable Cell found;
    private boolean isSettled;
    private @Nullable Cell proposed;
    private @Nullable TransactionIntent intent;
    private boolean isAccepted;
    private boolean isContended;

    /** The near replica as a bit mask while only that replica is asked to promise the ballot, and otherwise 0. */
    private int near;

    KeyState(Key key, ReplicaPlan plan, Consistency level) {
        this.key = key;
        this.plan = plan;
        this.rule = plan.rule(plan.paxosLevel(level));
        this.acceptors = plan.acceptors(plan.paxosLevel(level));
    }

    /** Takes over the promise that another coordinator has obtained. */
    void adopt(LockedKey locked) {
        ballots = Ballots.startingAt(locked.ballot());
        found = locked.found();
        isSettled = locked.isSettled();
    }

    /** Describes this key for another coordinator. */
    LockedKey withChange(@Nullable Cell change) {
        return new LockedKey(key, plan.epoch(), ballot(), found, isSettled(), change);
    }

    Key key() {
        return key;
    }

    ReplicaPlan plan() {
        return plan;
    }

    /**
     * Returns the replicas that take part in Paxos. At LOCAL_SERIAL, the replicas of other regions only receive the
     * final value.
     */
    int acceptors() {
        return acceptors;
    }

    boolean isMajority(int replicas) {
        return rule.isMetBy(replicas & acceptors, plan);
    }

    /** Asks only one replica for its promise. That replica must form a majority with any other acceptor. */
    void useNearReplica(int index) {
        near = 1 << index;
    }

    /** Returns the only replica that is asked to promise the ballot, or 0 if a majority is. */
    int near() {
        return near;
    }

    /** Sends the next requests to all acceptors, without a condition. */
    void useMajority() {
        near = 0;
    }

    /** Notes that another operation has delayed this key. Returns false if that was already known. */
    boolean markContended() {
        boolean isFirst = !isContended;
        isContended = true;
        return isFirst;
    }

    /** Starts a prepare phase. */
    void prepare(Ballots newBallots) {
        ballots = newBallots;
        found = null;
    }

    /** Returns the version of the intent, or of a rewritten value. */
    Version ballot() {
        return ballots.first;
    }

    void onPromised(PrepareRound round) {
        found = round.newest();
        isSettled = round.isSettled(found);
    }

    /** Returns the newest cell of the majority that has promised, or null if none of them has one. */
    @Nullable
    Cell found() {
        return found;
    }

    /** Returns whether every later operation is certain to see the cell that was found, once it is confirmed. */
    boolean isSettled() {
        return found == null || isSettled;
    }

    boolean hasProposal() {
        return proposed != null;
    }

    PeerRequest lock(long id, long deadlineNanos, Version promised) {
        return new PeerRequest.Prepare(id, plan.epoch(), deadlineNanos, key, promised, promised);
    }

    PeerRequest readDigest(long id, long deadlineNanos) {
        return new PeerRequest.ReadDigest(id, plan.epoch(), deadlineNanos, key, false, false);
    }

    /** Sets the cell that replaces the one that was found. Its version is the ballot. */
    void propose(Cell cell) {
        proposed = cell;
    }

    /** Returns the intent to release, or null if none was proposed or all peers have rejected its condition. */
    @Nullable
    TransactionIntent intent() {
        return intent;
    }

    void setIntent(@Nullable TransactionIntent written) {
        intent = written;
    }

    /** Returns whether a majority has accepted the last proposal: the intent or rewrite, and later the final value. */
    boolean isAccepted() {
        return isAccepted;
    }

    void setAccepted(boolean accepted) {
        isAccepted = accepted;
    }

    /** Returns the last cell that this transaction has read or written, or null if there is none. */
    @Nullable
    Cell latest() {
        return proposed == null ? found : proposed;
    }

    /** Returns the request to accept the proposed cell. An intent also prepares the ballot of the final value. */
    PeerRequest accept(long id, long deadlineNanos) {
        Cell cell = Objects.requireNonNull(proposed);

        List<AncestryLink> links = List.of(new AncestryLink(cell.version(), found == null ? null : found.version()));
        Digest condition = near == 0 ? null : found == null ? Digest.ABSENT : Digest.of(found);
        Version next = intent == null ? null : ballots.next;
        return new PeerRequest.Accept(id, plan.epoch(), deadlineNanos, key, cell, links, next, condition);
    }

    /** Returns the cell that replaces the intent. */
    Cell finalCell(boolean isCommitted) {
        return Objects.requireNonNull(intent).resolve(isCommitted, ballots.next, Objects.requireNonNull(proposed));
    }

    PeerRequest release(long id, long deadlineNanos, boolean isCommitted) {
        Cell cell = finalCell(isCommitted);
        return new PeerRequest.Accept(id, plan.epoch(), deadlineNanos, key, cell, ballots.finalLinks, null, null);
    }

    /** Returns the size of the last cell that this transaction has read or written. */
    int cellBytes() {
        Cell cell = latest();
        return cell == null ? 0 : cell.weightBytes();
    }
}
