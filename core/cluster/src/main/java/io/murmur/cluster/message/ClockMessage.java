package io.murmur.cluster.message;

import io.murmur.model.ring.ClusterVersion;
import org.jspecify.annotations.Nullable;

/** A message with which nodes compare their clocks. */
public sealed interface ClockMessage extends PeerMessage {

    /**
     * Requests a {@link Reading}.
     *
     * @param id the sender's monotonic time in nanoseconds, from which it later computes the round-trip time
     * @param hasChanged whether the sender's clock has changed, so that the receiver should probe it in turn
     * @param uptime the sender's uptime, for multi-key reads; null before cluster version 6
     */
    record Probe(long id, boolean hasChanged, @Nullable Uptime uptime) implements ClockMessage {

        /** Creates a probe without an uptime. */
        public Probe(long id, boolean hasChanged) {
            this(id, hasChanged, null);
        }

        @Override
        public int sinceVersion() {
            return uptime == null ? ClusterVersion.V5 : ClusterVersion.V6;
        }
    }

    /**
     * Answers the {@link Probe} with the same id.
     *
     * @param systemMillis the sender's system clock, since the Unix epoch
     * @param offsetMillis what the sender adds to its system clock to get the cluster time
     * @param highWaterMillis the time of the sender's greatest version, promise or purge boundary
     * @param isSynchronized whether the sender's system clock has been confirmed, and has not stepped or been outvoted
     *     since
     */
    record Reading(long id, long systemMillis, long offsetMillis, long highWaterMillis, boolean isSynchronized)
            implements ClockMessage {}
}
