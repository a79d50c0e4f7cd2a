package io.murmur.simulation;

import io.murmur.model.Clock;
import io.murmur.model.NodeId;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Message;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The network and timers of a simulated client process. Matches replies to requests, and can be paused. */
public class ClientProcess {

    final World world;
    final ClientEnvironment environment;
    private final Map<Long, Consumer<ClientReply>> pending = new HashMap<>();
    private long lastId;
    private long pausedUntilNanos;

    /** Creates a request with the given ID and deadline. */
    public interface RequestFactory {
        ClientRequest create(long id, long deadlineNanos);
    }

    ClientProcess(World world, NodeId id, String name) {
        this.world = world;
        this.environment = world.addClient(id, name, (from, reply) -> whenRunning(() -> receive(reply)));
    }

    /** Starts a client process whose id is derived from a prefix that no other client has. */
    public static ClientProcess start(World world, String idPrefix, String name) {
        return new ClientProcess(world, Topology.idOf(idPrefix, 1), name);
    }

    public String name() {
        return world.formatter().of(environment.id());
    }

    public Clock clock() {
        return environment.clock();
    }

    /** Delays all timers and replies, like a long garbage collection. */
    void pause(Duration duration) {
        pausedUntilNanos = world.nowNanos() + duration.toNanos();
    }

    /** Runs a task now, or at the end of the current pause. */
    public void whenRunning(Runnable task) {
        if (world.nowNanos() < pausedUntilNanos) {
            world.after(Duration.ofNanos(pausedUntilNanos - world.nowNanos()), () -> whenRunning(task));
        } else {
            task.run();
        }
    }

    /** Schedules a task, and returns an action that cancels it. */
    public Runnable schedule(long delayNanos, Runnable task) {
        boolean[] isCancelled = {false};
        environment
                .timers()
                .after(
                        Duration.ofNanos(delayNanos),
                        () -> whenRunning(() -> {
                            if (!isCancelled[0]) {
                                task.run();
                            }
                        }));
        return () -> isCancelled[0] = true;
    }

    /** Sends a request once. The callback receives the reply, or null after the timeout. */
    public void send(NodeId node, Duration timeout, RequestFactory request, Consumer<@Nullable ClientReply> callback) {
        long id = ++lastId;
        Runnable cancelTimeout = schedule(timeout.toNanos(), () -> {
            pending.remove(id);
            callback.accept(null);
        });
        pending.put(id, reply -> {
            cancelTimeout.run();
            callback.accept(reply);
        });
        environment.network().send(node, request.create(id, environment.clock().monotonicNanos() + timeout.toNanos()));
    }

    /** Returns the result of a reply to a request that is not a batch, or null if there was no reply. */
    public static ClientReply.@Nullable Result resultOf(@Nullable ClientReply reply) {
        return reply == null ? null : ((ClientReply.One) reply).result();
    }

    private void receive(Message reply) {
        Consumer<ClientReply> callback = pending.remove(reply.id());
        if (callback != null) {
            callback.accept((ClientReply) reply);
        }
    }
}
