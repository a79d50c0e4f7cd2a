package io.murmur.antientropy;

import io.murmur.cluster.message.SyncReply.SlotDigest;
import io.murmur.cluster.scan.SteppedScan;
import io.murmur.model.Invariants;
import io.murmur.protocol.ClientReply.Result;
import java.util.Arrays;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/** Computes slot digests with a full scan on every call. Used for damaged slots, whose digests are not cached. */
record ScannedSlotDigests(SteppedScan scan, ReplicationFactors replicas) implements SlotDigestProvider {

    @Override
    public void of(int firstSlot, int lastSlot, int minReplicas, BooleanSupplier isActive, Consumer<Result> callback) {
        SlotDigest[] digests = new SlotDigest[lastSlot - firstSlot + 1];
        Arrays.fill(digests, SlotDigest.EMPTY);
        scan.run(
                firstSlot,
                lastSlot,
                null,
                isActive,
                entry -> {
                    if (replicas.of(entry.key().cache()) >= minReplicas) {
                        int index = entry.key().slot() - firstSlot;
                        digests[index] = Digests.plus(digests[index], Digests.of(entry));
                    }
                    return true;
                },
                end -> callback.accept(
                        switch (end) {
                            case SteppedScan.Result.Completed ignored -> new Result.Computed(List.of(digests));
                            case SteppedScan.Result.Stopped ignored ->
                                throw Invariants.fail("the digest scan stopped early");
                            case SteppedScan.Result.Cancelled ignored -> new Result.Cancelled();
                            case SteppedScan.Result.Refused refused ->
                                new Result.Refused(refused.fault(), refused.detail());
                        }));
    }
}
