package io.murmur.quorum.transaction;

import io.murmur.cluster.message.PeerRequest;
import io.murmur.protocol.Failure;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The accept phase of Paxos for the cells that keys {@linkplain KeyState#propose propose}. Aborts the transaction if
 * one gets no majority.
 *
 * @param onAccepted receives each key whose cell a majority has stored
 * @param next runs when all are stored
 */
record Accept(Transaction transaction, Consumer<KeyState> onAccepted, Runnable next) implements Round.Exchange {

    @Override
    public PeerRequest request(KeyState key, long id, long deadlineNanos) {
        return key.accept(id, deadlineNanos);
    }

    @Override
    public void onMajority(KeyState key) {
        onAccepted.accept(key);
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
