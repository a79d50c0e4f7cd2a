package io.murmur.simulation;

import io.murmur.model.Clock;
import io.murmur.model.NodeId;
import io.murmur.simulation.contract.NetworkContract;
import io.murmur.spi.Network;
import java.util.Queue;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

class SimulatedNetworkTest extends NetworkContract {

    private @Nullable NodeHarness harness;

    @Override
    protected Pair connect(Queue<Arrival> arrivalsAtA, Queue<Arrival> arrivalsAtB) {
        NodeHarness created = new NodeHarness(1, environment -> (from, message) -> {
            if (!environment.id().equals(NodeHarness.C)) {
                (environment.id().equals(NodeHarness.A) ? arrivalsAtA : arrivalsAtB).add(new Arrival(from, message));
            }
        });
        harness = created;
        return new Pair(party(created.environment(NodeHarness.A)), party(created.environment(NodeHarness.B)));
    }

    private static Party party(NodeEnvironment environment) {
        return new Party() {
            @Override
            public NodeId id() {
                return environment.id();
            }

            @Override
            public Network network() {
                return environment.network();
            }

            @Override
            public Clock clock() {
                return environment.clock();
            }

            @Override
            public void runOnEventLoop(Runnable task) {
                environment.shard().execute(task);
            }
        };
    }

    @Override
    protected void await(BooleanSupplier condition) {
        if (harness == null) {
            throw new IllegalStateException("not connected");
        }
        harness.await(condition);
    }
}
