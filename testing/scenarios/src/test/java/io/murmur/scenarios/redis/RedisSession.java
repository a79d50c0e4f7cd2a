package io.murmur.scenarios.redis;

import io.murmur.model.NodeId;
import io.murmur.redis.session.ServerMode;
import io.murmur.simulation.SimulatedProcess;
import io.murmur.simulation.World;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;

/** A connection to the standalone port of a simulated node, for directed tests. */
public final class RedisSession {

    private final ClientConnection connection;

    public RedisSession(World world, NodeId node, Function<SimulatedProcess, SimulatedRedisPort> ports) {
        connection = new ClientConnection(world, node, "client@" + world.nameOf(node), true, Duration.ofSeconds(10));
        world.runInProcess(node, process -> ports.apply(process).accept(connection.socket(), ServerMode.STANDALONE));
    }

    /**
     * Sends a request, such as {@code MULTI; GET a; EXEC}.
     *
     * @param callback receives the last reply, or the whole exchange after "failed: " if there was an error
     */
    public void send(String request, Consumer<String> callback) {
        connection.send(
                List.of(request),
                exchange -> callback.accept(
                        exchange.hasSucceeded() ? String.valueOf(exchange.result()) : "failed: " + exchange));
    }
}
