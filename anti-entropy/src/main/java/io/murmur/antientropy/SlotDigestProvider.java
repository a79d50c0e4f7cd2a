package io.murmur.antientropy;

import io.murmur.cluster.Storage.StorageFault;
import io.murmur.cluster.message.SyncReply.SlotDigest;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * Provides the slot digests of the local replica. A result includes every write applied before the call, and may omit
 * concurrent writes.
 */
interface SlotDigestProvider {

    /**
     * Computes the digests of the slots {@code firstSlot..lastSlot}.
     *
     * @param minReplicas only caches with at least this replication factor are included
     * @param isActive polled during scans; returns false to cancel
     * @param callback called exactly once, possibly synchronously, unless the process exits first
     */
    void of(int firstSlot, int lastSlot, int minReplicas, BooleanSupplier isActive, Consumer<Result> callback);

    sealed interface Result {
        /** One digest per slot, in slot order. */
        record Computed(List<SlotDigest> digests) implements Result {
            /** Returns the Merkle root, which is the sum of the slot digests. */
            SlotDigest root() {
                return Digests.sum(digests);
            }
        }

        record Cancelled() implements Result {}

        record Refused(StorageFault fault, String detail) implements Result {}
    }
}
