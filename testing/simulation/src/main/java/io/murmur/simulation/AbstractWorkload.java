package io.murmur.simulation;

import io.murmur.model.NodeId;
import java.time.Duration;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;

/** A workload whose clients share one source of randomness. It is done when no client or request is running. */
public abstract class AbstractWorkload implements Workload {

    /** The time limit of a direct call to a process, which ends before its client gives up. */
    protected static final Duration TIMEOUT = ClusterScenario.CLIENT_TIMEOUT.minusMillis(100);

    private static final int MAX_FINAL_ATTEMPTS = 40;

    protected final Context context;
    protected final World world;
    protected final RandomGenerator random;

    /** The number of unfinished clients, requests and timers. */
    int running;

    protected AbstractWorkload(Context context) {
        this.context = context;
        this.world = context.world();
        this.random = world.newRandom();
    }

    @Override
    public final boolean isDone() {
        return running == 0;
    }

    protected final <T> T pick(List<T> choices) {
        return Choices.pick(random, choices);
    }

    protected final NodeId pickCoordinator() {
        return pick(context.coordinators().get());
    }

    /** Runs a task after a delay. The workload is not done until then. */
    protected final void runLater(Duration delay, Runnable task) {
        running++;
        world.after(delay, () -> {
            running--;
            task.run();
        });
    }

    /**
     * Repeats a final read until it succeeds or has failed too often.
     *
     * @param read runs one attempt, and passes to its argument whether the attempt has succeeded
     */
    protected final void readFinally(Duration pause, Consumer<Consumer<Boolean>> read) {
        running++;
        readFinally(pause, read, 1);
    }

    private void readFinally(Duration pause, Consumer<Consumer<Boolean>> read, int attempt) {
        read.accept(isRead -> {
            if (isRead || attempt == MAX_FINAL_ATTEMPTS) {
                running--;
            } else {
                world.after(pause, () -> readFinally(pause, read, attempt + 1));
            }
        });
    }

    /** Clients that run one operation at a time, in bursts. All bursts start together, so that operations overlap. */
    protected final class Bursts {
        private final int clients;
        private final long intervalNanos;
        private final int meanLength;
        private int remaining;

        /**
         * Creates the clients.
         *
         * @param millisPerClient the time between two bursts, divided by the number of clients
         * @param meanLength the mean number of operations in a burst of one client
         * @param operations the total number of operations
         */
        public Bursts(int clients, long millisPerClient, int meanLength, int operations) {
            this.clients = clients;
            this.intervalNanos = millisPerClient * 1_000_000 * clients;
            this.meanLength = meanLength;
            this.remaining = operations;
        }

        /** Starts the clients. {@code operation} runs one operation through a node, and then calls its callback. */
        public void start(BiConsumer<NodeId, Runnable> operation) {
            running += clients;
            for (int client = 0; client < clients; client++) {
                scheduleNext(operation);
            }
        }

        private void scheduleNext(BiConsumer<NodeId, Runnable> operation) {
            long pauseNanos = random.nextInt(meanLength) == 0 ? intervalNanos - world.nowNanos() % intervalNanos : 1;
            world.after(Duration.ofNanos(pauseNanos + random.nextLong(2_000_000)), () -> {
                NodeId node = pickCoordinator();
                if (remaining == 0) {
                    running--;
                } else if (world.isUp(node)) {
                    remaining--;
                    operation.accept(node, () -> scheduleNext(operation));
                } else {
                    scheduleNext(operation);
                }
            });
        }

        @Override
        public String toString() {
            return clients + " clients";
        }
    }
}
