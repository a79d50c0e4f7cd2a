package io.murmur.storage;

import java.io.IOException;

/** Runs the storage contract on a simulated disk, where every restart is a power failure. */
class SeededStoreContractTest extends StorageContract {

    @Override
    StorageBench open() throws IOException {
        return new SeededBench(
                1,
                (disk, threads) -> ReplicaStore.open(
                                TestSettings.tiny(1), disk, threads, threads.threads(), TestSettings.FAIL_ON_FATAL)
                        .shard(0));
    }
}
