package io.murmur.antientropy;

import io.murmur.model.Key;
import io.murmur.model.RangeTombstone;
import io.murmur.model.ring.Ring;
import io.murmur.peer.SyncRequest.Selection;
import io.murmur.spi.Storage.KeyedCell;
import io.murmur.spi.Storage.StorageFault;
import io.murmur.spi.scan.SteppedScan;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The local side of a {@link MerkleDiff}: scans local cells and stores received ones. */
final class MerkleDiffLocal {

    private final SyncContext context;
    private final MerkleDiff.Scope scope;
    private final RepairWriter writer;
    private final SyncCounters counters;
    private final BooleanSupplier isActive;
    private final Consumer<String> onFailure;
    private int overloadRetries;

    /**
     * Creates the local side of a partition comparison.
     *
     * @param isActive returns false once the diff has ended
     * @param onFailure called with the reason if the local storage fails
     */
    MerkleDiffLocal(
            SyncContext context,
            MerkleDiff.Scope scope,
            RepairWriter writer,
            SyncCounters counters,
            BooleanSupplier isActive,
            Consumer<String> onFailure) {
        this.context = context;
        this.scope = scope;
        this.writer = writer;
        this.counters = counters;
        this.isActive = isActive;
        this.onFailure = onFailure;
    }

    boolean isActive() {
        return isActive.getAsBoolean();
    }

    /** Scans the selected local entries. */
    void scan(
            Selection selection,
            int firstSlot,
            int lastSlot,
            @Nullable Key after,
            Predicate<KeyedCell> visitor,
            Runnable done,
            Runnable retry) {
        context.damageTolerantScan()
                .run(selection, firstSlot, lastSlot, after, isActive, visitor, end -> onScanned(end, done, retry));
    }

    /** Continues after a scan, unless it was cancelled or has failed. */
    void onScanned(SteppedScan.Result end, Runnable done, Runnable retry) {
        switch (end) {
            case SteppedScan.Result.Completed ignored -> runIfActive(done);
            case SteppedScan.Result.Stopped ignored -> runIfActive(done);
            case SteppedScan.Result.Cancelled ignored -> {}
            case SteppedScan.Result.Refused refused -> refused(refused.fault(), refused.detail(), retry);
        }
    }

    void runIfActive(Runnable task) {
        if (isActive.getAsBoolean()) {
            task.run();
        }
    }

    /** Stores the {@linkplain #replicated replicated} ones of the received entries. */
    void store(List<KeyedCell> entries, Runnable done) {
        write(writer, replicated(entries), isActive, done);
    }

    /**
     * Returns the received entries that this node replicates. A source selects caches by their current factor, so while
     * the factor of one cache is raised, it also sends other caches.
     */
    List<KeyedCell> replicated(List<KeyedCell> entries) {
        Ring ring = context.environment().ring().current();
        return ring.replicationChange() == null
                ? entries
                : entries.stream()
                        .filter(entry -> isReplicated(ring, entry.key()))
                        .toList();
    }

    /** Stores entries of any age, unless the monotonic clock has passed {@code expiryNanos}. The diff then fails. */
    void restore(List<KeyedCell> entries, long expiryNanos, Runnable done) {
        BooleanSupplier isInTime = () -> {
            if (context.environment().clock().monotonicNanos() - expiryNanos > 0) {
                onFailure.accept("restoring lost cells took too long");
            }
            return isActive();
        };
        write(context.catchUpWriter(), entries, isInTime, done);
    }

    private void write(RepairWriter target, List<KeyedCell> entries, BooleanSupplier isWanted, Runnable done) {
        target.writeAll(entries, counters, isWanted, result -> {
            switch (result) {
                case RepairWriter.Result.Stored ignored -> done.run();
                case RepairWriter.Result.Refused refused -> onFailure.accept(refused.detail());
            }
        });
    }

    private boolean isReplicated(Ring ring, Key key) {
        return ring.isOwner(
                context.environment().self(),
                scope.partition(),
                ring.replication(RangeTombstone.cacheOf(key.cache()), ring.replicas()));
    }

    /** Retries with backoff if the storage is overloaded, and fails the diff on any other fault. */
    void refused(StorageFault fault, String detail, Runnable retry) {
        switch (fault) {
            case OVERLOADED ->
                context.environment()
                        .timers()
                        .after(context.backoff().after(overloadRetries++), () -> runIfActive(retry));
            case DISK_FULL, DAMAGED, STOPPED -> fail(fault, detail);
        }
    }

    /** Fails the diff, unless it has ended. */
    void fail(StorageFault fault, String detail) {
        runIfActive(() -> onFailure.accept(fault + ": " + detail));
    }
}
