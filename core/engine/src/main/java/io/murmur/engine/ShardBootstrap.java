package io.murmur.engine;

import io.murmur.antientropy.BootstrapTask;
import io.murmur.cluster.Loop;
import io.murmur.membership.PartitionSyncs;
import org.jspecify.annotations.Nullable;

/** Catch-up of one partition with its other owners, as the control thread sees it. On the shard's thread, but for {@link #cancel}. */
final class ShardBootstrap implements PartitionSyncs.Handle {

    private final Loop shard;
    private boolean isCancelled;
    private @Nullable BootstrapTask begun;

    ShardBootstrap(Loop shard) {
        this.shard = shard;
    }

    void begin(BootstrapTask catchUp) {
        begun = catchUp;
        if (isCancelled) {
            catchUp.cancel();
        }
    }

    @Override
    public void cancel() {
        shard.execute(() -> {
            isCancelled = true;
            if (begun != null) {
                begun.cancel();
            }
        });
    }

    /** What a catch-up's end means to membership: null when all is there, else why not. */
    static @Nullable String failure(BootstrapTask.Outcome outcome) {
        return switch (outcome) {
            case BootstrapTask.CaughtUp ignored -> null;
            case BootstrapTask.Failed failed -> failed.reason();
        };
    }
}
