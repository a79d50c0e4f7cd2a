package io.murmur.quorum.transaction;

import io.murmur.cluster.message.PeerRequest;
import io.murmur.protocol.Failure;
import org.jspecify.annotations.Nullable;

/**
 * The accept phase of Paxos for the cells that keys {@linkplain KeyState#propose propose}. Aborts the transaction if a
 * cell gets no majority.
 *
 * @param next runs when all cells are stored
 */
record Accept(Transaction transaction, Runnable next) implements RoundGroup.Exchange {

    @Override
    public PeerRequest request(KeyState key, long id, long deadlineNanos) {
        return key.accept(id, deadlineNanos);
    }

    @Override
    public void onNoMajority(KeyState key, @Nullable Failure failure) {
        transaction.onNoMajority(key.key(), failure);
    }

    @Override
    public void onDone() {
        next.run();
    }
}
