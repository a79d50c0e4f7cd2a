package io.murmur.peer;

/**
 * Reports since when a replica has held the cell of its reply; see {@link io.murmur.spi.atomic.SnapshotRead}.
 *
 * @param now the replica's uptime when it replied
 * @param changedNanos an uptime after which the key has not changed on the replica
 */
public record ChangeTime(Uptime now, long changedNanos) {}
