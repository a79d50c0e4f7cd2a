package io.murmur.quorum.replica;

import com.google.common.collect.Iterables;
import com.google.common.collect.Lists;
import io.murmur.model.Cell;
import io.murmur.model.CellView;
import io.murmur.model.Digest;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.peer.PeerReply.SettledState;
import io.murmur.peer.TransactionMessage.Verdict;
import io.murmur.peer.TransactionMessage.Vote;
import io.murmur.peer.WireBytes;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Failure.Effect;
import io.murmur.quorum.common.Deltas;
import io.murmur.quorum.common.QuorumFailures;
import io.murmur.spi.Storage;
import io.murmur.spi.Storage.PromiseOutcome;
import io.murmur.spi.Storage.ReadOutcome;
import io.murmur.spi.Storage.StorageFault;
import io.murmur.spi.VotedKey;
import java.util.BitSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Decides on one {@link Vote} for the keys of one shard. It first blocks the keys, so that they cannot change while they
 * are read and the vote is logged. A yes acts like a promise of the transaction's version that reports no newer cell than
 * the parent.
 */
final class VoteCheck {

    private final VoteHandler handler;
    private final Replica replica;
    private final Votes votes;
    private final CasAcceptor acceptor;
    private final NodeId from;
    private final Vote vote;
    private final Version id;

    /** This shard's keys. A delta is replaced with its value. */
    private final List<VotedKey> keys;

    /** The indexes of the keys whose cells must be checked. */
    private final BitSet toRead = new BitSet();

    private Votes.@Nullable Entry entry;
    private int unread;
    private Verdict verdict = Verdict.YES;
    private @Nullable Version conflict;
    private @Nullable Failure failure;

    VoteCheck(VoteHandler handler, NodeId from, Vote vote, List<VotedKey> keys) {
        this.handler = handler;
        this.replica = handler.replica();
        this.votes = replica.votes();
        this.acceptor = replica.acceptor();
        this.from = from;
        this.vote = vote;
        this.id = vote.transaction().id();
        this.keys = keys;
    }

    void start() {
        failure = replica.checkClockDrift(id);
        // A no would claim that this shard has never voted yes, but a recovery may have resolved such a vote.
        if (failure != null
                || (votes.hasRefused(vote.transaction()) && !heldKeys().isEmpty())) {
            verdict = Verdict.FAILED;
        }
        for (int i = 0; i < keys.size() && verdict == Verdict.YES; i++) {
            VotedKey key = keys.get(i);
            checkAdmission(key);
            toRead.set(i, !key.isBlind() || !replica.blindVotes().allowsWithoutLookup(key.key(), id));
        }
        // Check the leases last. An inferred commit serves the reads that have waited for it, which may get leases.
        if (verdict == Verdict.YES && replica.leaseGate().delays(keys, id)) {
            replica.leaseGate().await(keys, id, () -> handler.handle(from, vote, keys));
            return;
        }
        if (verdict == Verdict.YES) {
            hold();
        }
        if (verdict != Verdict.YES) {
            end();
            return;
        }
        unread = toRead.cardinality() + 1;
        Storage storage = handler.storage();
        if (unread > 2) {
            storage.prefetch(
                    toRead.cardinality() == keys.size()
                            ? Lists.transform(keys, VotedKey::key)
                            : toRead.stream()
                                    .mapToObj(index -> keys.get(index).key())
                                    .toList());
        }
        for (int index = toRead.nextSetBit(0); index >= 0; index = toRead.nextSetBit(index + 1)) {
            read(index, storage);
        }
        onRead();
    }

    private void read(int index, Storage storage) {
        Key key = keys.get(index).key();
        if (keys.get(index).isBlind() && replica.blindVotes().allows(key, id, storage.highestVersion(key))) {
            onRead();
            return;
        }
        CellView cached = replica.isBootstrapping() ? null : storage.peek(key);
        if (cached != null) {
            checkCell(index, cached);
            onRead();
        } else {
            storage.read(key, outcome -> onRead(index, outcome));
        }
    }

    private void reject(Verdict reason, @Nullable Version newer, @Nullable Failure cause) {
        if (verdict == Verdict.YES || verdict == Verdict.NEEDS_VALUES) {
            verdict = reason;
            conflict = newer;
            failure = cause;
        }
    }

    private void rejectForConflict(@Nullable Version newer) {
        reject(Verdict.NO, newer, null);
    }

    /** Checks everything but the key's cell. */
    private void checkAdmission(VotedKey voted) {
        Key key = voted.key();
        Failure rejection = replica.voteRejection(from, key, voted.epoch());
        if (rejection != null) {
            reject(rejection instanceof Failure.Overloaded ? Verdict.FAILED : Verdict.NO, null, rejection);
            return;
        }
        handler.inferCommit(key, voted.parent());
        boolean isTaken = voted.isHeld()
                ? votes.on(key) != null
                        || votes.precedesCopy(id, key)
                        || (vote.isOptimistic() && replica.isLockedByOther(key, vote.owner()))
                : votes.hides(key);
        if (isTaken || replica.isClearing(key)) {
            rejectForConflict(null);
            return;
        }
        Cell cell = voted.cell();
        if (voted.isBlind() && (cell == null || Deltas.isDelta(cell))) {
            reject(Verdict.NO, null, new Failure.BadRequest("a blind key needs a whole cell"));
        } else if (cell != null) {
            Version newer = acceptor.preemptingBallot(key, id);
            newer = newer != null ? newer : acceptor.preemptingFence(key, cell);
            if (newer != null) {
                rejectForConflict(newer);
            } else if (!cell.version().equals(id)
                    || (voted.parent() != null && !id.isAfter(voted.parent().version()))) {
                reject(Verdict.NO, null, new Failure.BadRequest("a vote's cell must be newer than its parent"));
            }
        }
    }

    private void hold() {
        List<VotedKey> held = heldKeys();
        if (held.isEmpty()) {
            return;
        }
        if (!handler.admits(vote.transaction())) {
            rejectForConflict(null);
            return;
        }
        entry = handler.entryFor(vote);
        votes.hold(entry, vote.part(), held);
        for (VotedKey key : held) {
            acceptor.recordArrival(key.key(), id);
            replica.blindVotes().onVote(key);
        }
    }

    private List<VotedKey> heldKeys() {
        return Iterables.all(keys, VotedKey::isHeld)
                ? keys
                : keys.stream().filter(VotedKey::isHeld).toList();
    }

    private void onRead(int index, ReadOutcome outcome) {
        switch (replica.hideIfPossiblyPurged(keys.get(index).key(), outcome)) {
            case ReadOutcome.Found found -> checkCell(index, found.cell());
            case ReadOutcome.Refused refused -> onRefused(refused.fault(), refused.detail());
        }
        onRead();
    }

    private void onRefused(StorageFault fault, String detail) {
        Failure cause = QuorumFailures.ofStorage(fault, detail, Effect.NONE);
        reject(cause instanceof Failure.Overloaded ? Verdict.FAILED : Verdict.NO, null, cause);
    }

    private void checkCell(int index, @Nullable CellView stored) {
        VotedKey voted = keys.get(index);
        Key key = voted.key();
        if (voted.isBlind()) {
            if (stored != null && !replica.blindVotes().allows(key, id, stored.version())) {
                rejectForConflict(stored.version());
            }
            return;
        }
        Digest parent = voted.parent();
        Cell cell = voted.cell();
        boolean isParent = Digest.matches(parent, stored);
        if (!isParent && stored != null && (parent == null || !parent.version().isAfter(stored.version()))) {
            rejectForConflict(stored.version());
        } else if (cell == null) {
            // Only a majority with the same settled cell shows that the cell of a single replica was chosen.
            if (vote.isOptimistic() && !(isParent && acceptor.settledState(key, stored) == SettledState.SETTLED)) {
                rejectForConflict(null);
            }
        } else if ((!isParent && parent != null && replica.paxos().mayBeDeleted(key, parent, stored))
                || (cell instanceof Cell.Live && handler.hasExpiredSince(vote.readMillis(), stored))) {
            rejectForConflict(null);
        } else if (Deltas.isDelta(cell)) {
            Cell whole = isParent && stored != null ? Deltas.decode(cell, stored.toCell()) : null;
            if (whole == null) {
                reject(Verdict.NEEDS_VALUES, null, null);
            } else {
                keys.set(index, voted.withCell(whole));
            }
        }
    }

    private void onRead() {
        if (--unread > 0) {
            return;
        }
        if (verdict != Verdict.YES || entry == null) {
            end();
            return;
        }
        List<VotedKey> whole = heldKeys();
        long bytes = 0;
        for (VotedKey key : whole) {
            bytes += WireBytes.of(key);
        }
        if (entry.memory().add(bytes) != null) {
            rejectForConflict(null);
            end();
            return;
        }
        Votes.Entry logging = entry;
        long loggedBytes = bytes;
        handler.log(vote.transaction(), whole, outcome -> {
            if (outcome instanceof PromiseOutcome.Refused refused) {
                logging.memory().release(loggedBytes);
                onRefused(refused.fault(), refused.detail());
                end();
            } else {
                handler.onLogged(whole, id);
                handler.reply(from, vote, Verdict.YES, null, null);
                votes.endPending(logging, vote.part(), whole);
            }
        });
    }

    /** Replies without having logged a vote. */
    private void end() {
        if (verdict == Verdict.NO && Iterables.any(keys, VotedKey::isHeld)) {
            handler.refuse(from, vote, conflict, failure);
        } else {
            handler.reply(from, vote, verdict, conflict, failure);
        }
        if (entry != null) {
            votes.endPending(entry, vote.part(), null);
        }
    }
}
