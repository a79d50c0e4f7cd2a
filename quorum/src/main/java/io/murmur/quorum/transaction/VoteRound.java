package io.murmur.quorum.transaction;

import io.murmur.model.Cell;
import io.murmur.model.NodeId;
import io.murmur.peer.TransactionMessage;
import io.murmur.peer.TransactionMessage.Verdict;
import io.murmur.peer.TransactionMessage.Vote;
import io.murmur.peer.TransactionMessage.Voted;
import io.murmur.peer.WireBytes;
import io.murmur.protocol.Failure;
import io.murmur.quorum.common.Deltas;
import io.murmur.quorum.plan.ReplicaPlan;
import io.murmur.spi.VoteHeader;
import io.murmur.spi.VotedKey;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;

/** Asks all replicas of each key to vote, with one message for each replica and slice. */
final class VoteRound extends KeyRound {

    private final VoteHeader header;
    private final List<VotedKey> whole;
    private final long readMillis;
    private final boolean isOptimistic;
    private final int firstPart;

    /** For each key, the replicas that never vote yes. */
    private final int[] refusing;

    /** The replicas that have lacked the parent of a delta. */
    private Set<NodeId> needingValues = Set.of();

    /** The number of keys for which all replicas have voted yes. */
    private int completeKeys;

    /**
     * Creates a round.
     *
     * @param whole the request about each key
     * @param isOptimistic see {@link Vote}
     */
    VoteRound(
            Transaction transaction,
            List<KeyState> keys,
            List<VotedKey> whole,
            VoteHeader header,
            long readMillis,
            boolean isOptimistic,
            Listener listener) {
        super(transaction, keys, listener);
        this.whole = whole;
        this.header = header;
        this.readMillis = readMillis;
        this.isOptimistic = isOptimistic;
        this.firstPart = (int) participants.reserveIds(keys.size());
        this.refusing = new int[keys.size()];
    }

    /** Returns whether these keys fit in one message. */
    static boolean fitsInOneSlice(List<VotedKey> keys) {
        long bytes = 0;
        for (int index = 0; index < keys.size() - 1; index++) {
            bytes += WireBytes.of(keys.get(index));
        }
        return keys.size() <= TransactionMessage.MAX_VOTED_KEYS && bytes < TransactionMessage.FULL_BYTES;
    }

    @Override
    int maxSliceKeys() {
        return TransactionMessage.MAX_VOTED_KEYS;
    }

    @Override
    long bytesOf(int index) {
        // A replica reads the whole cell to compute its digest.
        Cell found = keys.get(index).found();
        return WireBytes.of(whole.get(index))
                + (header.mayCommitImplicitly() || found == null ? 0 : found.weightBytes());
    }

    @Override
    int targets(KeyState key) {
        return key.acceptors();
    }

    @Override
    boolean isEnough(KeyState key, int replicas) {
        return key.isMajority(replicas);
    }

    @Override
    void send(Slice slice) {
        Set<NodeId> recipients = new LinkedHashSet<>();
        ReplicaPlan previous = null;
        int previousReplicas = 0;
        for (int index = slice.from(); index < slice.to(); index++) {
            ReplicaPlan plan = keys.get(index).plan();
            int replicas = isInFlight(index) ? awaited(index) : 0;
            participants.add(plan, replicas);
            if (whole.get(index).cell() != null) {
                context.beforeSendingChange(whole.get(index).key(), plan);
            }
            if (previous == null
                    || replicas != previousReplicas
                    || !plan.owners().equals(previous.owners())) {
                for (int left = replicas; left != 0; left &= left - 1) {
                    recipients.add(plan.node(Integer.numberOfTrailingZeros(left)));
                }
            }
            previous = plan;
            previousReplicas = replicas;
        }
        List<VotedKey> deltas = deltasOf(slice);
        for (NodeId node : recipients) {
            boolean isWhole = node.equals(context.environment().self()) || needingValues.contains(node);
            send(slice, node, isWhole ? whole.subList(slice.from(), slice.to()) : deltas);
        }
    }

    private List<VotedKey> deltasOf(Slice slice) {
        List<VotedKey> deltas = new ArrayList<>(whole.subList(slice.from(), slice.to()));
        for (int index = slice.from(); index < slice.to(); index++) {
            KeyState key = keys.get(index);
            Cell cell = key.written();
            Cell delta = cell == null || Deltas.isSmall(cell) ? null : Deltas.encode(cell, key.found());
            if (delta != null) {
                deltas.set(index - slice.from(), whole.get(index).withCell(delta));
            }
        }
        return deltas;
    }

    /** Sends a replica all its keys of a slice, so that a repeated request is the same. */
    private void send(Slice slice, NodeId node, List<VotedKey> requests) {
        List<VotedKey> own = new ArrayList<>(requests.size());
        for (int index = slice.from(); index < slice.to(); index++) {
            if (replicaOf(index, node) != 0) {
                own.add(requests.get(index - slice.from()));
            }
        }
        Vote vote = new Vote(
                participants.callId(),
                participants.epoch(),
                participants.nextDeadline(),
                firstPart + slice.number(),
                participants.owner(),
                Math.max(0, header.id().wallMillis() - transaction.priority().wallMillis()),
                readMillis,
                isOptimistic,
                header,
                own);
        context.channels().sendAlone(node, vote);
    }

    /** Returns a node as a set of a key's acceptors, which is empty if it is none. */
    private int replicaOf(int index, NodeId node) {
        KeyState key = keys.get(index);
        int replica = key.plan().indexOf(node);
        return replica < 0 ? 0 : key.acceptors() & (1 << replica);
    }

    /** Counts a shard's vote, also after the round has ended. */
    void receive(NodeId from, Voted vote) {
        Slice slice = slice(vote.part() - firstPart);
        if (slice == null) {
            return;
        }
        if (vote.verdict() == Verdict.NEEDS_VALUES) {
            needingValues = needingValues.isEmpty() ? new HashSet<>() : needingValues;
            needingValues.add(from);
            send(slice, from, whole.subList(slice.from(), slice.to()));
            return;
        }
        Failure failure = vote.failure();
        if (failure == null && vote.conflict() != null) {
            failure = context.times().observe(vote.conflict());
        }
        for (int index = slice.from(); index < slice.to(); index++) {
            KeyState key = keys.get(index);
            int replica = vote.shard().has(key.plan().partition()) ? replicaOf(index, from) : 0;
            if (replica != 0 && vote.verdict() == Verdict.YES) {
                onYes(index, replica);
            } else if (replica != 0) {
                refusing[index] |= vote.verdict() == Verdict.NO ? replica & ~acknowledged(index) : 0;
                reject(index, replica, failure);
            }
        }
        advance();
    }

    private void onYes(int index, int replica) {
        KeyState key = keys.get(index);
        int before = acknowledged(index);
        acknowledge(index, replica);
        completeKeys += before != key.acceptors() && acknowledged(index) == key.acceptors() ? 1 : 0;
        if (isInFlight(index) && key.isMajority(acknowledged(index))) {
            finish(index);
        }
    }

    /** Returns whether all replicas have voted yes for all keys. */
    boolean isUnanimous() {
        return completeKeys == keys.size();
    }

    /** Returns whether the outstanding votes can still make the round unanimous. */
    boolean mayBecomeUnanimous() {
        for (int index = 0; index < keys.size(); index++) {
            if ((acknowledged(index) | awaited(index)) != keys.get(index).acceptors()) {
                return false;
            }
        }
        return true;
    }

    /** Returns whether a vote of this replica is outstanding. */
    boolean awaits(NodeId replica) {
        return IntStream.range(0, keys.size()).anyMatch(index -> (awaited(index) & replicaOf(index, replica)) != 0);
    }

    /**
     * Returns whether a majority has refused some key, so that no recovery can commit the transaction. Half of the
     * replicas do not suffice, because a ring recovery may declare exactly those lost.
     */
    boolean isRuledOut() {
        for (int index = 0; index < keys.size(); index++) {
            if (keys.get(index).isMajority(refusing[index])) {
                return true;
            }
        }
        return false;
    }
}
