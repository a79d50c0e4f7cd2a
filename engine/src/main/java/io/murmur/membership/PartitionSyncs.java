package io.murmur.membership;

import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Fetches a newly assigned partition from enough of its current owners ({@link io.murmur.model.ring.RingSteps}). */
public interface PartitionSyncs {

    /**
     * Starts the catch-up of a partition that is moving in the current ring.
     *
     * @param callback called once on the control loop, with null if the data is stored durably, or else with a
     *     human-readable failure reason; not called after {@link Handle#cancel()}
     */
    Handle catchUp(int partition, Consumer<@Nullable String> callback);

    /** A running catch-up. */
    interface Handle {
        /** Cancels the catch-up. Does nothing if it has ended. */
        void cancel();
    }
}
