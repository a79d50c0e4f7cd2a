package io.murmur.peer;

import io.murmur.protocol.schema.Wire;
import io.murmur.protocol.schema.Wire.Fixed;

/** A message with which nodes compare their clocks. */
public sealed interface ClockMessage extends PeerMessage {

    /**
     * Requests a {@link Reading}.
     *
     * @param id the sender's monotonic time in nanoseconds, from which it later computes the round-trip time
     * @param hasChanged whether the sender's clock has changed, so that the receiver should probe it in turn
     * @param uptime the sender's uptime, for multi-key reads
     */
    @Wire(110)
    record Probe(long id, boolean hasChanged, Uptime uptime) implements ClockMessage {}

    /**
     * Answers the {@link Probe} with the same id.
     *
     * @param systemMillis the sender's system clock, since the Unix epoch
     * @param offsetMillis what the sender adds to its system clock to get the cluster time
     * @param highWaterMillis the time of the sender's greatest version, promise or purge boundary
     * @param isSynchronized whether the sender's system clock has been confirmed, and has not stepped or been outvoted
     *     since
     */
    @Wire(111)
    record Reading(
            long id,
            @Fixed long systemMillis,
            @Fixed long offsetMillis,
            @Fixed long highWaterMillis,
            boolean isSynchronized)
            implements ClockMessage {}
}
