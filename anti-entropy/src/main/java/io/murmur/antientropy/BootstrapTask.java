package io.murmur.antientropy;

import io.murmur.model.NodeId;
import java.util.List;

/** A running catch-up, which fetches one partition from its other replicas. Use only on the shard's thread. */
public interface BootstrapTask {

    /**
     * Cancels the catch-up without reporting an outcome. Cells already written remain. Does nothing if the catch-up has
     * ended.
     */
    void cancel();

    /** The result of a catch-up. */
    sealed interface BootstrapResult {}

    /**
     * This node durably stores every write that a majority of the replicas accepted before the partition's last
     * ownership change.
     *
     * @param sources the other replicas that were read completely
     * @param bytesReceived estimated bytes received
     * @param entriesReceived number of cells pulled
     * @param keysRepaired number of pulled cells that are now the local cell of their key; for a slot that was copied
     *     in full, this may include cells that were already present
     */
    record CaughtUp(List<NodeId> sources, long bytesReceived, long entriesReceived, long keysRepaired)
            implements BootstrapResult {
        public CaughtUp {
            sources = List.copyOf(sources);
        }
    }

    /**
     * The catch-up failed, because a ring change made it obsolete or the local storage failed.
     *
     * @param reason a one-line, human-readable explanation
     */
    record Failed(String reason) implements BootstrapResult {}
}
