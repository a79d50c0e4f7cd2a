package io.murmur.peer;

import io.murmur.protocol.schema.Wire.Fixed;

/**
 * A reading of one process's monotonic clock. It only orders the events of that process, so the rate of the clock does
 * not matter.
 *
 * @param process an id that changes when the node restarts
 * @param nanos the time since the process started
 */
public record Uptime(@Fixed long process, @Fixed long nanos) {}
