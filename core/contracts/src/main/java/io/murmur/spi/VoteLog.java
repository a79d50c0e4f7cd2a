package io.murmur.spi;

import io.murmur.model.Version;
import io.murmur.spi.Storage.PromiseOutcome;
import io.murmur.spi.Storage.StorageFault;
import java.util.List;
import java.util.function.Consumer;

/**
 * Stores one shard's votes on transactions, apart from its cells. A commit or a removal has no fsync of its own. It is
 * durable once a later vote, write or {@linkplain Storage#promise promise} is. Confined to the shard's thread.
 */
public interface VoteLog {

    /** Rejects all votes. */
    VoteLog NONE = new VoteLog() {
        @Override
        public List<Recovered> recovered() {
            return List.of();
        }

        @Override
        public void add(VoteHeader header, List<VotedKey> keys, Consumer<PromiseOutcome> callback) {
            callback.accept(new PromiseOutcome.Refused(StorageFault.STOPPED, "this storage has no votes"));
        }

        @Override
        public void commit(Version id) {}

        @Override
        public void remove(Version id) {}
    };

    /** The votes of one transaction that had not been removed when the storage was opened. */
    record Recovered(VoteHeader header, List<VotedKey> keys, boolean isCommitted) {}

    /** Returns the recovered votes. Call it before all other methods. */
    List<Recovered> recovered();

    /**
     * Durably stores a vote, without making its cells visible. Applies the backpressure and disk limits of writes. A
     * transaction that cannot commit implicitly may have several votes, for different keys, and a restart may recover a
     * rejected one. Any other rejected vote counts as {@linkplain #remove removed}.
     */
    void add(VoteHeader header, List<VotedKey> keys, Consumer<PromiseOutcome> callback);

    /** Makes the cells of a transaction's votes visible before returning. None of its votes may be pending. */
    void commit(Version id);

    /** Removes a transaction's votes, if it has any. None of them may be pending. */
    void remove(Version id);
}
