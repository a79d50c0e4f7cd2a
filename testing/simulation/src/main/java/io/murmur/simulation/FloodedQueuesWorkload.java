package io.murmur.simulation;

import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.protocol.ClientReply.Elements;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.ViewElement;
import io.murmur.protocol.ViewOperation;
import io.murmur.protocol.ViewOperation.Opcode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Floods size-limited caches with new keys, beside the busy queue of a {@link QueueWorkload} and several queues that
 * no client reads. Eviction must not remove a message of any of them.
 */
public final class FloodedQueuesWorkload extends AbstractWorkload {

    private static final long DURATION_NANOS = Duration.ofSeconds(20).toNanos();
    private static final long MAX_PUT_INTERVAL_NANOS = Duration.ofMillis(200).toNanos();
    private static final int IDLE_QUEUES = 8;

    private final Workload busy;
    private final JavaProcess client;
    private final List<IdleQueue> queues = new ArrayList<>();

    /** A queue to which messages are only sent. */
    private static final class IdleQueue {
        private final Key key;
        private int attempted;
        private int acknowledged;
        private long finalSize = -1;

        IdleQueue(Key key) {
            this.key = key;
        }
    }

    public FloodedQueuesWorkload(Context context) {
        super(context);
        this.busy = new QueueWorkload(context);
        this.client = new JavaProcess(context, -1, this::pickCoordinator);
    }

    @Override
    public void start() {
        busy.start();
        awaitBusyQueue();
        flood(world.nowNanos() + DURATION_NANOS);
        for (int number = 0; number < IDLE_QUEUES; number++) {
            IdleQueue queue = new IdleQueue(Key.of(pickCache(), "idle-" + number));
            queues.add(queue);
            // With one change, a region cannot overwrite what another has acknowledged.
            boolean isRegional = context.isRingFixed() && random.nextInt(3) == 0;
            for (int sends = isRegional ? 1 : random.nextInt(1, 4); sends > 0; sends--) {
                after(random.nextLong(DURATION_NANOS * 3 / 4), () -> send(queue, isRegional));
            }
        }
    }

    private void awaitBusyQueue() {
        if (!busy.isDone()) {
            after(MAX_PUT_INTERVAL_NANOS, this::awaitBusyQueue);
        }
    }

    private void after(long nanos, Runnable action) {
        running++;
        client.schedule(nanos, () -> {
            running--;
            action.run();
        });
    }

    private String pickCache() {
        return random.nextInt(3) == 0 ? ClusterScenario.coldCache(context.seed()) : ClusterScenario.CACHE.name();
    }

    private void flood(long endNanos) {
        Key key = Key.of(pickCache(), "value-" + world.nowNanos());
        TypedValue value = TypedValue.string(new byte[500]);
        Consistency level = random.nextBoolean() ? Consistency.ONE : Consistency.QUORUM;
        client.send(
                pickCoordinator(),
                ClusterScenario.CLIENT_TIMEOUT,
                (id, deadline) -> new ClientRequest.Put(
                        id, world.ringEpoch(), deadline, key, value, ClientRequest.TTL_NONE, level),
                reply -> {});
        if (world.nowNanos() < endNanos) {
            after(random.nextLong(MAX_PUT_INTERVAL_NANOS), () -> flood(endNanos));
        }
    }

    /** Sends one message, or enough to fill some pages. */
    private void send(IdleQueue queue, boolean isRegional) {
        int count = isRegional || random.nextInt(3) > 0 ? 1 : 12;
        queue.attempted += count;
        call(
                queue,
                ViewOperation.of(
                        Opcode.QUEUE_SEND, Collections.nCopies(count, new ViewElement(new byte[0], new byte[4], 0))),
                isRegional ? Consistency.LOCAL_SERIAL : Consistency.SERIAL,
                result -> queue.acknowledged += result == null ? 0 : count);
    }

    private void call(
            IdleQueue queue, ViewOperation operation, Consistency level, Consumer<@Nullable Elements> callback) {
        running++;
        client.call(
                (id, epoch, deadline, origin) -> new ClientRequest.View(
                        id, epoch, deadline, queue.key, operation, ClientRequest.TTL_NONE, level, origin),
                (result, hasUnknownAttempt) -> {
                    running--;
                    callback.accept(result instanceof Elements elements ? elements : null);
                });
    }

    @Override
    public void startFinalReads(List<NodeId> coordinators) {
        world.collectProcessCounters();
        busy.startFinalReads(coordinators);
        awaitBusyQueue();
        ViewOperation size = ViewOperation.of(Opcode.QUEUE_SIZE, List.of());
        for (IdleQueue queue : queues) {
            readFinally(
                    Duration.ofMillis(500),
                    onRead -> call(queue, size, Consistency.SERIAL, result -> {
                        queue.finalSize = result == null ? -1 : result.number();
                        onRead.accept(result != null);
                    }));
        }
    }

    @Override
    public List<Violation> check(long healedNanos) {
        List<Violation> violations = new ArrayList<>(busy.check(healedNanos));
        for (IdleQueue queue : queues) {
            if (queue.finalSize < queue.acknowledged || queue.finalSize > queue.attempted) {
                violations.add(new Violation(
                        "eviction removes no message",
                        queue.key + " has " + queue.finalSize + " messages; " + queue.attempted + " were sent, and "
                                + queue.acknowledged + " acknowledged"));
            }
        }
        return violations;
    }

    @Override
    public String toString() {
        return busy + ", " + IDLE_QUEUES + " idle queues and a flood of new keys";
    }
}
