package io.murmur.simulation;

import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.protocol.ClientReply.Elements;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.ViewElement;
import io.murmur.protocol.ViewOperation;
import io.murmur.protocol.ViewOperation.Opcode;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Producers and workers that share a queue view, and retry their requests. Workers abandon and release messages, and
 * acknowledge them late. After the faults end, the queue is drained.
 *
 * <p>Each message must be stored once, and must stay in the queue until its latest delivery is acknowledged.
 */
public final class QueueWorkload extends AbstractWorkload {
    private static final Key QUEUE = Key.of(ClusterScenario.CACHE.name(), "queue");
    private static final long SECOND = 1_000_000_000;
    private static final int CLIENTS = 3;
    private static final int VISIBILITY_MILLIS = 700;

    /** All messages. A body starts with the index of its message. */
    private final List<Job> jobs = new ArrayList<>();

    private long endNanos;

    /** The observations about one message. */
    private static final class Job {
        private final Set<ByteBuffer> ids = new HashSet<>();
        private final List<Long> deliveries = new ArrayList<>();
        private final List<Long> acknowledged = new ArrayList<>();
        private boolean hasUnknownAcknowledgement;

        @Nullable
        String brokenRule() {
            if (ids.size() > 1) {
                return "a message is stored once";
            }
            if (Set.copyOf(deliveries).size() < deliveries.size()) {
                return "each delivery has its own count";
            }
            if (acknowledged.isEmpty()) {
                return ids.isEmpty() || hasUnknownAcknowledgement ? null : "a message stays until it is acknowledged";
            }
            return acknowledged.equals(List.of(Collections.max(deliveries)))
                    ? null
                    : "only the last delivery is acknowledged";
        }
    }

    public QueueWorkload(Context context) {
        super(context);
    }

    @Override
    public void start() {
        endNanos = world.nowNanos() + 10 * SECOND;
        for (int number = 1; number <= CLIENTS; number++) {
            RetryingClient client = new RetryingClient(world, number, this::pickCoordinator);
            repeat(client, () -> produce(client));
            repeat(client, () -> work(client));
        }
    }

    /** Receives messages, in half of the cases after waiting for one. */
    private void work(RetryingClient client) {
        Runnable receive = () -> receive(client, 2, messages -> messages.forEach(message -> process(client, message)));
        if (random.nextBoolean()) {
            receive.run();
        } else {
            call(client, ViewOperation.of(Opcode.QUEUE_AWAIT, List.of(), 300, VISIBILITY_MILLIS), any -> receive.run());
        }
    }

    private void repeat(RetryingClient client, Runnable action) {
        if (world.nowNanos() < endNanos) {
            action.run();
            later(client, () -> repeat(client, action));
        }
    }

    private void later(RetryingClient client, Runnable action) {
        running++;
        client.schedule(random.nextLong(SECOND), () -> {
            running--;
            action.run();
        });
    }

    private void produce(RetryingClient client) {
        byte[] body = ByteBuffer.allocate(random.nextInt(Integer.BYTES, 100))
                .putInt(jobs.size())
                .array();
        Job job = new Job();
        jobs.add(job);
        call(
                client,
                ViewOperation.of(Opcode.QUEUE_SEND, List.of(new ViewElement(new byte[0], body, 0))),
                result -> result.ifPresent(sent ->
                        job.ids.add(ByteBuffer.wrap(sent.elements().getFirst().name()))));
    }

    private void receive(RetryingClient client, int count, Consumer<List<ViewElement>> callback) {
        call(client, ViewOperation.of(Opcode.QUEUE_RECEIVE, List.of(), count, VISIBILITY_MILLIS), result -> {
            List<ViewElement> messages = result.map(Elements::elements).orElse(List.of());
            for (ViewElement message : messages) {
                world.count(message.number() == 1 ? "first deliveries" : "redeliveries");
                jobOf(message).ids.add(ByteBuffer.wrap(message.name()));
                jobOf(message).deliveries.add(message.number());
            }
            callback.accept(messages);
        });
    }

    private void process(RetryingClient client, ViewElement message) {
        switch (random.nextInt(8)) {
            case 0 -> call(client, ViewOperation.of(Opcode.QUEUE_RELEASE, List.of(message)), ignored -> {});
            case 1 -> call(client, ViewOperation.of(Opcode.QUEUE_EXTEND, List.of(message)), ignored -> {});
            default -> later(client, () -> acknowledge(client, message));
        }
    }

    private void acknowledge(RetryingClient client, ViewElement message) {
        call(client, ViewOperation.of(Opcode.QUEUE_ACKNOWLEDGE, List.of(message)), result -> {
            if (result.isEmpty()) {
                jobOf(message).hasUnknownAcknowledgement = true;
            } else if (result.get().number() > 0) {
                jobOf(message).acknowledged.add(message.number());
            } else {
                world.count("stale acknowledgements");
            }
        });
    }

    private Job jobOf(ViewElement message) {
        return jobs.get(ByteBuffer.wrap(Objects.requireNonNull(message.value())).getInt());
    }

    /** Runs an operation. The callback receives no result if the operation has failed. */
    private void call(RetryingClient client, ViewOperation operation, Consumer<Optional<Elements>> callback) {
        running++;
        client.call(
                (id, deadline, origin) -> new ClientRequest.View(
                        id,
                        world.ringEpoch(),
                        deadline,
                        QUEUE,
                        operation,
                        ClientRequest.TTL_NONE,
                        Consistency.SERIAL,
                        origin),
                (result, wasRetried) -> {
                    running--;
                    world.count((wasRetried ? "retries" : "first attempts")
                            + (result instanceof Elements ? " succeeded" : " failed"));
                    callback.accept(result instanceof Elements elements ? Optional.of(elements) : Optional.empty());
                });
    }

    @Override
    public void startFinalReads(List<NodeId> coordinators) {
        endNanos = world.nowNanos() + 20 * SECOND;
        drain(new RetryingClient(world, 0, () -> coordinators.getFirst()));
    }

    private void drain(RetryingClient client) {
        call(client, ViewOperation.of(Opcode.QUEUE_SIZE, List.of()), size -> {
            if (world.nowNanos() > endNanos) {
                world.violation(new Violation("after faults end, the queue can be drained", "size: " + size));
            } else if (size.isEmpty() || size.get().number() > 0) {
                receive(client, 10, messages -> {
                    messages.forEach(message -> acknowledge(client, message));
                    later(client, () -> drain(client));
                });
            }
        });
    }

    @Override
    public List<Violation> check(long healedNanos) {
        List<Violation> violations = new ArrayList<>();
        for (Job job : jobs) {
            String rule = job.brokenRule();
            if (rule != null) {
                violations.add(new Violation(
                        rule,
                        "message " + jobs.indexOf(job) + ": deliveries " + job.deliveries + ", acknowledged "
                                + job.acknowledged));
            }
        }
        return violations;
    }

    @Override
    public String toString() {
        return CLIENTS + " clients of one queue";
    }
}
