package io.murmur.antientropy;

/** Learns of the completed repair rounds that this node leads or takes part in. Called on the shard's thread. */
@FunctionalInterface
public interface RepairListener {

    /**
     * Called when every replica of the partition has all the data that any replica had when the round started.
     *
     * @param startNanos the start of the round, by this node's monotonic clock
     */
    void onCompleted(int partition, long startNanos);
}
