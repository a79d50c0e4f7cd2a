package io.murmur.simulation;

import io.murmur.model.NodeId;
import java.time.Duration;
import java.util.Objects;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * A client that sends the requests of a script one at a time, and records their results.
 *
 * <p>About half of the clients use the Java client, if there is one. The others neither retry nor send ids.
 */
abstract class ScriptedClient<C, R> {

    final World world;
    final String name;
    final ClientLibrary library;
    final RandomGenerator random;
    final boolean isJavaClient;
    private final ClientScript<C, R> script;
    private boolean isDone;

    ScriptedClient(
            World world,
            NodeId id,
            String name,
            ClientScript<C, R> script,
            ClientLibrary.@Nullable Factory javaClient) {
        this.world = world;
        this.name = name;
        this.script = script;
        this.random = world.newRandom();
        this.isJavaClient = javaClient != null && random.nextBoolean();
        ClientProcess process = new ClientProcess(world, id, name);
        this.library = isJavaClient
                ? Objects.requireNonNull(javaClient).create(world, process)
                : ClientLibrary.withoutRetries(world, process);
    }

    /** Sends a request. Must lead to one call of {@link #finish} or {@link #next}. */
    abstract void invoke(C call);

    final void start() {
        world.after(Duration.ofNanos(script.pauseNanos()), this::next);
    }

    final boolean isDone() {
        return isDone;
    }

    final void next() {
        C call = script.next();
        if (call == null) {
            isDone = true;
        } else {
            invoke(call);
        }
    }

    final void finish(C call, R result) {
        script.onComplete(call, result);
        start();
    }
}
