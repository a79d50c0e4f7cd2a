package io.murmur.simulation;

import io.murmur.model.Clock;
import io.murmur.model.InvariantError;
import io.murmur.model.Invariants;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Ring;
import io.murmur.peer.NodeProgress;
import io.murmur.protocol.Message;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One run of a node's process, from start to exit. All its tasks pass through {@link #run}, which ignores them after
 * the exit, so a crash discards timers, queued tasks and pending replies.
 */
final class Incarnation {

    private static final int MAX_SHARDS = 3;

    private final World world;
    private final Machine machine;
    private final IncarnationScheduler scheduler;
    private final List<SimulatedThread> shards;
    private final SimulatedThread control;
    private final SimulatedThread log;
    private final RandomGenerator random;
    private final Clock clock;
    private final long startNanos;
    private long clockStepMillis;
    private boolean hasExited;
    private @Nullable SimulatedProcess process;

    Incarnation(World world, Machine machine) {
        this.world = world;
        this.machine = machine;
        this.startNanos = world.nowNanos();
        this.random = world.newRandom(machine.random());
        WorldSettings settings = world.settings();
        this.scheduler = new IncarnationScheduler(world.eventQueue());
        this.clock = new SimulatedClock(
                world.eventQueue(),
                machine.oscillator(),
                () -> machine.skewMillis() + clockStepMillis,
                random.nextLong(1L << 40));
        this.shards = Stream.generate(this::loop).limit(MAX_SHARDS).toList();
        this.control = loop();
        this.log = new SimulatedThread(
                scheduler,
                machine.oscillator(),
                () -> taskNanos(settings.logTaskMicros(), machine.diskSlowness()),
                machine::quota,
                this::run);
    }

    private SimulatedThread loop() {
        return new SimulatedThread(
                scheduler,
                machine.oscillator(),
                () -> taskNanos(world.settings().shardTaskMicros(), machine.slowness()),
                machine::quota,
                this::run);
    }

    private long taskNanos(long maxMicros, int slowness) {
        return slowness * (1 + random.nextLong(maxMicros * 1_000));
    }

    /** Creates the process, which recovers from its disk, and connects it to the network. */
    void start(ProcessFactory factory) {
        run(() -> {
            try {
                process = factory.start(environment());
                machine.port().open(clock, this::receive);
            } catch (IOException e) {
                world.onFatalError(machine, "cannot start: " + e.getMessage());
            } catch (RuntimeException e) {
                throw e;
            } catch (Exception e) {
                throw new IllegalStateException("start failed", e);
            }
        });
    }

    private NodeEnvironment environment() {
        WorldSettings settings = world.settings();
        return new NodeEnvironment(
                machine.port().id(),
                clock,
                (to, message) -> {
                    if (!hasExited) {
                        world.network().send(machine.port(), to, message);
                    }
                },
                machine.disk(),
                List.copyOf(shards),
                control,
                log,
                task -> scheduler.after(
                        taskNanos(settings.backgroundTaskMicros(), machine.diskSlowness()), () -> run(task)),
                world.newRandom(random),
                (reason, cause) -> {
                    throw new NodeStopped(reason, cause);
                },
                other -> world.isBelievedAlive(machine, other),
                world::ring);
    }

    private void receive(NodeId from, Message message) {
        shards.get(0).execute(() -> {
            if (process != null) {
                process.receive(from, message);
            }
        });
    }

    private void run(Runnable task) {
        if (hasExited) {
            return;
        }
        try {
            Invariants.runWithHandler(error -> world.onFailedCheck(machine, error), task);
        } catch (InvariantError e) {
            // The handler has reported it.
            world.kill(machine.port().id());
        } catch (SimulatedCrash e) {
            world.onDiskCrash(machine);
        } catch (NodeStopped e) {
            world.onFatalError(machine, e.reason());
        } catch (Throwable e) {
            world.onUncaughtException(machine, e);
        }
    }

    @Nullable
    Ring ring() {
        return process == null ? null : process.ring();
    }

    NodeProgress progressOf(NodeId node) {
        return process == null ? NodeProgress.NONE : process.progressOf(node);
    }

    /** Runs a task on the first event loop of the process, unless the process exits first. */
    void runInProcess(Consumer<SimulatedProcess> task) {
        shards.get(0).execute(() -> {
            if (process != null) {
                task.accept(process);
            }
        });
    }

    Duration uptime() {
        return Duration.ofNanos(world.nowNanos() - startNanos);
    }

    /** Offsets the wall clock by {@code millis}, on top of the machine's skew, until this process exits. */
    void stepClock(long millis) {
        clockStepMillis = millis;
    }

    void stall(long nanos) {
        shards.forEach(shard -> shard.stall(nanos));
        control.stall(nanos);
        log.stall(nanos);
    }

    void end() {
        hasExited = true;
        process = null;
        scheduler.close();
        machine.port().close();
    }
}
