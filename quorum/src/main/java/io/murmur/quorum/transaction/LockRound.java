package io.murmur.quorum.transaction;

import io.murmur.model.Cell;
import io.murmur.model.NodeId;
import io.murmur.peer.PeerReply;
import io.murmur.peer.TransactionMessage;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Failure.Effect;
import io.murmur.quorum.paxos.PrepareResponses;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Locks and reads each key on its near replica, or else on a majority. */
final class LockRound extends KeyRound {

    private final long firstId;
    private final boolean isBlind;
    private final Consumer<KeyState> onRead;

    /** The replies for the keys that are read from a majority, until they have it. */
    private final Map<Integer, PrepareResponses> responses = new HashMap<>();

    /**
     * Creates a round.
     *
     * @param isBlind whether the keys are only overwritten
     * @param onRead called when a key's cell is known
     */
    LockRound(
            Transaction transaction,
            List<KeyState> keys,
            boolean isBlind,
            Consumer<KeyState> onRead,
            Listener listener) {
        super(transaction, keys, listener);
        this.firstId = participants.reserveIds(keys.size());
        this.isBlind = isBlind;
        this.onRead = onRead;
    }

    @Override
    int maxSliceKeys() {
        return TransactionMessage.MAX_PARTS;
    }

    @Override
    long bytesOf(int index) {
        return keys.get(index).key().bytes().length;
    }

    @Override
    int targets(KeyState key) {
        return key.near() == 0 ? key.acceptors() : key.near();
    }

    @Override
    boolean isEnough(KeyState key, int replicas) {
        return key.near() == 0 ? key.isMajority(replicas) : (replicas & key.near()) != 0;
    }

    @Override
    void send(Slice slice) {
        long deadlineNanos = participants.nextDeadline();
        for (int index = slice.from(); index < slice.to(); index++) {
            if (isInFlight(index)) {
                KeyState key = keys.get(index);
                boolean mayOmitRead =
                        isBlind && key.near() != 0 && !context.expiry().hasEvent(key.key());
                participants.lock(key, awaited(index), mayOmitRead, firstId + index, deadlineNanos);
            }
        }
    }

    /** Counts the replies to this round's requests. */
    void receive(NodeId from, TransactionMessage.Replies message) {
        for (PeerReply reply : message.replies()) {
            int index = Math.clamp(reply.id() - firstId, -1, keys.size());
            if (index < 0 || !isInFlight(index)) {
                continue;
            }
            KeyState key = keys.get(index);
            if (message.contention() == TransactionMessage.Contention.WAITED) {
                transaction.coordinator().contendedKeys().add(key.key());
                countConflict(index);
            }
            int replica = key.plan().indexOf(from);
            if (replica >= 0 && reply instanceof PeerReply.Promised read) {
                onCell(index, replica, read);
            } else if (replica >= 0 && reply instanceof PeerReply.Locked && key.near() == 1 << replica) {
                finish(index);
                key.onLockedBlindly();
            } else if (replica >= 0 && reply instanceof PeerReply.Refused refused) {
                reject(index, 1 << replica, refused.failure());
            }
        }
        advance();
    }

    private void onCell(int index, int replica, PeerReply.Promised read) {
        KeyState key = keys.get(index);
        acknowledge(index, 1 << replica);
        if (key.near() != 0) {
            complete(index, read.cell(), read.settled());
            return;
        }
        PrepareResponses cells = responses.computeIfAbsent(
                index, ignored -> new PrepareResponses(key.plan().size(), key::isMajority));
        cells.add(replica, read);
        String problem = cells.whyUndecided();
        if (problem != null) {
            recordFailure(index, new Failure.StorageFailed(problem, Effect.NONE));
            if (awaited(index) == 0) {
                giveUp(index, failureOf(index));
            }
        } else if (key.isMajority(acknowledged(index))) {
            responses.remove(index);
            Cell newest = cells.newest();
            complete(index, newest, key.isMajority(cells.settledHoldersOf(newest, acknowledged(index))));
        }
    }

    private void complete(int index, @Nullable Cell cell, boolean isSettled) {
        finish(index);
        keys.get(index).onRead(cell, isSettled);
        onRead.accept(keys.get(index));
    }
}
