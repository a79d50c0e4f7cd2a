package io.murmur.cluster.message;

import java.util.List;

/**
 * Reports since when a replica has held the cells of its reply; see {@link io.murmur.cluster.atomic.SnapshotRead}.
 *
 * @param now the replica's uptime when it replied
 * @param changedNanos for each cell, an uptime after which its key has not changed on the replica
 */
public record ChangeTimes(Uptime now, List<Long> changedNanos) {

    /** Returns the part for one cell. */
    public ChangeTimes only(int index) {
        return new ChangeTimes(now, List.of(changedNanos.get(index)));
    }
}
