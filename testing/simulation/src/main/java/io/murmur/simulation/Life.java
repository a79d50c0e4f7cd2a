package io.murmur.simulation;

import io.murmur.model.Clock;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Ring;
import io.murmur.protocol.Message;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One process of one node, from its start to its end. All that runs on its behalf runs through {@link #run}; after the end nothing does,
 * so a crash takes timers, queued tasks and replies with it.
 */
final class Life {

    private static final int MAX_SHARDS = 3;

    private final World world;
    private final Machine machine;
    private final LifeCalendar calendar;
    private final List<SimulatedThread> shards;
    private final SimulatedThread control;
    private final SimulatedThread log;
    private final RandomGenerator random;
    private final Clock clock;
    private final long startNanos;
    private long clockStepMillis;
    private boolean over;
    private @Nullable SimulatedProcess process;

    Life(World world, Machine machine) {
        this.world = world;
        this.machine = machine;
        this.startNanos = world.nowNanos();
        this.random = world.stream(machine.random());
        WorldSettings settings = world.settings();
        this.calendar = new LifeCalendar(world.agenda());
        this.clock = new SimulatedClock(
                world.agenda(), () -> machine.skewMillis() + clockStepMillis, random.nextLong(1L << 40));
        this.shards = Stream.generate(this::loop).limit(MAX_SHARDS).toList();
        this.control = loop();
        this.log = new SimulatedThread(
                calendar, () -> taskNanos(settings.logTaskMicros(), machine.diskSlowness()), this::run);
    }

    private SimulatedThread loop() {
        return new SimulatedThread(
                calendar, () -> taskNanos(world.settings().shardTaskMicros(), machine.slowness()), this::run);
    }

    private long taskNanos(long mostMicros, int slowness) {
        return slowness * (1 + random.nextLong(mostMicros * 1_000));
    }

    /** Recovers and opens the port. */
    void start(ProcessFactory factory) {
        run(() -> {
            try {
                process = factory.start(environment());
                machine.port().open(clock, this::receive);
            } catch (IOException e) {
                world.stopped(machine, "cannot start: " + e.getMessage());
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
                    if (!over) {
                        world.network().send(machine.port(), to, message);
                    }
                },
                machine.disk(),
                List.copyOf(shards),
                control,
                log,
                task -> calendar.after(
                        taskNanos(settings.backgroundTaskMicros(), machine.diskSlowness()), () -> run(task)),
                world.stream(random),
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
        if (over) {
            return;
        }
        try {
            task.run();
        } catch (SimulatedCrash e) {
            world.died(machine);
        } catch (NodeStopped e) {
            world.stopped(machine, e.reason());
        } catch (Throwable e) {
            world.threw(machine, e);
        }
    }

    @Nullable
    Ring ring() {
        return process == null ? null : process.ring();
    }

    /** Looks at the process on its own thread; without effect when it has ended by then. */
    void look(Consumer<SimulatedProcess> task) {
        shards.get(0).execute(() -> {
            if (process != null) {
                task.accept(process);
            }
        });
    }

    Duration uptime() {
        return Duration.ofNanos(world.nowNanos() - startNanos);
    }

    /** Sets an error of the wall clock, in addition to the machine's skew, that ends with this process. */
    void stepClock(long millis) {
        clockStepMillis = millis;
    }

    void stall(long nanos) {
        shards.forEach(shard -> shard.stall(nanos));
        control.stall(nanos);
        log.stall(nanos);
    }

    void end() {
        over = true;
        process = null;
        calendar.end();
        machine.port().close();
    }
}
