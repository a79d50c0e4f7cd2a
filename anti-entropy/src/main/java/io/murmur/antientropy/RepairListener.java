package io.murmur.antientropy;

/** Receives events for the repair rounds that this node leads or takes part in. Called on the shard's thread. */
public interface RepairListener {

    /** A listener that ignores all events. */
    RepairListener NONE = new RepairListener() {
        @Override
        public void onStarted(int partition) {}

        @Override
        public void onCompleted(int partition) {}
    };

    /**
     * Called when a repair of the partition starts. The repair will find any write that a replica missed before this
     * point.
     */
    void onStarted(int partition);

    /** Called when every replica of the partition has all the data that any replica had when the repair started. */
    void onCompleted(int partition);
}
