package io.murmur.antientropy;

import io.murmur.cluster.Storage.Entry;
import io.murmur.cluster.Storage.StorageFault;
import io.murmur.model.Key;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Own side of a {@link PartitionDiff}: what this node holds, and what it takes. */
final class PartitionDiffReplica {

    private final SyncContext context;
    private final PartitionDiff.Part part;
    private final Intake intake;
    private final SyncCounters counters;
    private final BooleanSupplier isWanted;
    private final Consumer<String> failed;
    private int timesBusy;

    /**
     * @param isWanted whether the session goes on
     * @param failed told why it cannot
     */
    PartitionDiffReplica(
            SyncContext context,
            PartitionDiff.Part part,
            Intake intake,
            SyncCounters counters,
            BooleanSupplier isWanted,
            Consumer<String> failed) {
        this.context = context;
        this.part = part;
        this.intake = intake;
        this.counters = counters;
        this.isWanted = isWanted;
        this.failed = failed;
    }

    boolean isWanted() {
        return isWanted.getAsBoolean();
    }

    /** Goes through what is held here, of the caches that are wanted. */
    void scan(int firstSlot, int lastSlot, @Nullable Key after, Predicate<Entry> taker, Runnable done, Runnable again) {
        context.scan()
                .run(
                        firstSlot,
                        lastSlot,
                        after,
                        isWanted,
                        entry -> context.replicas().of(entry.key().cache()) < part.leastReplicas() || taker.test(entry),
                        end -> {
                            switch (end) {
                                case SteppedScan.End.Whole ignored -> ifWanted(done);
                                case SteppedScan.End.Cut ignored -> ifWanted(done);
                                case SteppedScan.End.Unwanted ignored -> {}
                                case SteppedScan.End.Refused refused ->
                                    refused(refused.fault(), refused.detail(), again);
                            }
                        });
    }

    private void ifWanted(Runnable task) {
        if (isWanted.getAsBoolean()) {
            task.run();
        }
    }

    void take(List<Entry> entries, Runnable done) {
        intake.take(entries, counters, isWanted, taken -> {
            switch (taken) {
                case Intake.Taken.Whole ignored -> done.run();
                case Intake.Taken.Refused refused -> failed.accept(refused.detail());
            }
        });
    }

    /** The storage has refused something: it is tried again when that may help, else the session fails. */
    void refused(StorageFault fault, String detail, Runnable again) {
        switch (fault) {
            case OVERLOADED ->
                context.environment().timers().after(context.backoff().after(timesBusy++), () -> {
                    if (isWanted.getAsBoolean()) {
                        again.run();
                    }
                });
            case DISK_FULL, DAMAGED, STOPPED -> failed.accept(fault + ": " + detail);
        }
    }
}
