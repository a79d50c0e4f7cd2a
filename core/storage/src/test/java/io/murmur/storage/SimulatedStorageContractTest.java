package io.murmur.storage;

import io.murmur.model.NodeId;
import io.murmur.simulation.NodeEnvironment;
import io.murmur.simulation.SimulatedStorage;
import java.io.IOException;
import java.util.List;
import java.util.Random;

/** Runs the storage contract on the simulator's storage, so that simulation results also apply to the real store. */
class SimulatedStorageContractTest extends StorageContract {

    @Override
    StorageBench open() throws IOException {
        return new SeededBench(
                2,
                (disk, threads) -> new SimulatedStorage(new NodeEnvironment(
                        new NodeId(1, 1),
                        threads,
                        (to, message) -> {},
                        disk,
                        List.of(threads.loop(0)),
                        threads.loop(0),
                        threads.log(),
                        threads.background(),
                        new Random(2),
                        TestSettings.FAIL_ON_FATAL,
                        node -> true,
                        () -> {
                            throw new IllegalStateException("storage must not access the ring");
                        })));
    }
}
