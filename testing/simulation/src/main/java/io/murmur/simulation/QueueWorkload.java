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
 * Producers and workers that share a queue view, and retry their requests. Some messages are sent or released with a
 * delay. Workers abandon messages, acknowledge them late, and move them to a dead-letter queue after two deliveries.
 * After the faults end, both queues are drained.
 *
 * <p>Each message must be stored once, must not be delivered before its delay has passed, and must either be
 * acknowledged in its latest delivery or become exactly one dead letter.
 */
public final class QueueWorkload extends AbstractWorkload {

    public static final Key QUEUE = Key.of(ClusterScenario.CACHE.name(), "queue");
    public static final Key DEAD_LETTERS = Key.of(ClusterScenario.CACHE.name(), "dead-letters");
    private static final long SECOND = 1_000_000_000;
    private static final int CLIENTS = 3;
    private static final int VISIBILITY_MILLIS = 700;
    private static final int MAX_DELIVERIES = 2;

    /** All messages. A body starts with the index of its message. */
    private final List<Job> jobs = new ArrayList<>();

    private long endNanos;

    /** A delivery of a message with its count, or the earliest allowed one after a count. */
    private record Delivery(long count, long nanos) {}

    /** The observations about one message. */
    private static final class Job {
        private final Set<ByteBuffer> ids = new HashSet<>();
        private final Set<ByteBuffer> deadLetterIds = new HashSet<>();
        private final List<Delivery> deliveries = new ArrayList<>();
        private final List<Delivery> delays = new ArrayList<>();
        private final List<Long> acknowledged = new ArrayList<>();
        private boolean isStored;
        private boolean hasUnknownAcknowledgement;

        @Nullable
        String brokenRule() {
            List<Long> counts = deliveries.stream().map(Delivery::count).toList();
            if (ids.size() > 1) {
                return "a message is stored once";
            }
            if (Set.copyOf(counts).size() < counts.size()) {
                return "each delivery has its own count";
            }
            if (deliveries.stream().anyMatch(this::isEarly)) {
                return "a message is not delivered before its delay has passed";
            }
            if (acknowledged.size() + deadLetterIds.size() > 1) {
                return "a message is acknowledged or dead-lettered only once";
            }
            if (acknowledged.isEmpty()) {
                boolean isLost = isStored && deadLetterIds.isEmpty() && !hasUnknownAcknowledgement;
                return isLost ? "a message stays until it is acknowledged" : null;
            }
            return acknowledged.contains(Collections.max(counts)) ? null : "only the last delivery is acknowledged";
        }

        /** Allows for the difference between the clocks of two coordinators. */
        private boolean isEarly(Delivery delivery) {
            long latestNanos = delivery.nanos + ClusterScenario.MAX_CLOCK_DRIFT.toNanos();
            return delays.stream().anyMatch(delay -> delivery.count > delay.count && latestNanos < delay.nanos);
        }

        @Override
        public String toString() {
            return "deliveries " + deliveries + ", delays " + delays + ", acknowledged " + acknowledged
                    + ", dead letters " + deadLetterIds.size();
        }
    }

    public QueueWorkload(Context context) {
        super(context);
    }

    @Override
    public void start() {
        endNanos = world.nowNanos() + 10 * SECOND;
        for (int number = 1; number <= CLIENTS; number++) {
            JavaProcess client = new JavaProcess(context, number, this::pickCoordinator);
            repeat(client, () -> produce(client));
            repeat(client, () -> work(client));
        }
    }

    /** Receives messages, in half of the cases after waiting for one. */
    private void work(JavaProcess client) {
        Runnable receive =
                () -> receive(client, QUEUE, 2, messages -> messages.forEach(message -> process(client, message)));
        if (random.nextBoolean()) {
            receive.run();
        } else {
            call(
                    client,
                    ViewOperation.of(Opcode.QUEUE_AWAIT, List.of(), 300, VISIBILITY_MILLIS, 0),
                    any -> receive.run());
        }
    }

    private void repeat(JavaProcess client, Runnable action) {
        if (world.nowNanos() < endNanos) {
            action.run();
            later(client, () -> repeat(client, action));
        }
    }

    private void later(JavaProcess client, Runnable action) {
        running++;
        client.schedule(random.nextLong(SECOND), () -> {
            running--;
            action.run();
        });
    }

    private void produce(JavaProcess client) {
        byte[] body = ByteBuffer.allocate(random.nextInt(Integer.BYTES, 100))
                .putInt(jobs.size())
                .array();
        Job job = new Job();
        jobs.add(job);
        long delayMillis = random.nextBoolean() ? 0 : randomDelayMillis();
        job.delays.add(new Delivery(0, world.nowNanos() + delayMillis * 1_000_000));
        Opcode type = delayMillis == 0 ? Opcode.QUEUE_SEND : Opcode.QUEUE_SEND_DELAYED;
        call(
                client,
                ViewOperation.of(type, List.of(new ViewElement(new byte[0], body, delayMillis))),
                result -> result.ifPresent(sent -> {
                    job.isStored = true;
                    sent.elements().forEach(id -> job.ids.add(ByteBuffer.wrap(id.name())));
                }));
    }

    private long randomDelayMillis() {
        return random.nextLong(1, 3000);
    }

    private void receive(JavaProcess client, Key queue, int count, Consumer<List<ViewElement>> callback) {
        call(client, queue, ViewOperation.of(Opcode.QUEUE_RECEIVE, List.of(), count, VISIBILITY_MILLIS), result -> {
            List<ViewElement> messages = result.map(Elements::elements).orElse(List.of());
            for (ViewElement message : messages) {
                Job job = jobOf(message);
                job.isStored = true;
                if (queue.equals(DEAD_LETTERS)) {
                    world.count("dead letters");
                    job.deadLetterIds.add(ByteBuffer.wrap(message.name()));
                } else {
                    world.count(message.number() == 1 ? "first deliveries" : "redeliveries");
                    job.ids.add(ByteBuffer.wrap(message.name()));
                    job.deliveries.add(new Delivery(message.number(), world.nowNanos()));
                }
            }
            callback.accept(messages);
        });
    }

    private void process(JavaProcess client, ViewElement message) {
        if (message.number() > MAX_DELIVERIES) {
            // A late move competes with the next worker's, and an explicit one with this worker's acknowledgement.
            later(client, () -> deadLetter(client, message));
            if (random.nextInt(4) == 0) {
                later(client, () -> acknowledge(client, message));
            }
            return;
        }
        switch (random.nextInt(8)) {
            case 0 -> call(client, ViewOperation.of(Opcode.QUEUE_RELEASE, List.of(message)), ignored -> {});
            case 1 -> call(client, ViewOperation.of(Opcode.QUEUE_EXTEND, List.of(message)), ignored -> {});
            case 2, 3 -> releaseWithDelay(client, message);
            default -> later(client, () -> acknowledge(client, message));
        }
    }

    private void releaseWithDelay(JavaProcess client, ViewElement message) {
        long delayMillis = randomDelayMillis();
        Delivery next = new Delivery(message.number(), world.nowNanos() + delayMillis * 1_000_000);
        call(client, ViewOperation.of(Opcode.QUEUE_RELEASE_DELAYED, List.of(message), delayMillis), result -> {
            if (result.isPresent() && result.get().number() > 0) {
                world.count("delayed releases");
                jobOf(message).delays.add(next);
            }
        });
    }

    private void deadLetter(JavaProcess client, ViewElement message) {
        List<ViewElement> elements = List.of(ViewElement.named(DEAD_LETTERS.bytes()), message);
        call(client, ViewOperation.of(Opcode.QUEUE_DEAD_LETTER, elements), ignored -> {});
    }

    private void acknowledge(JavaProcess client, ViewElement message) {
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

    private void call(JavaProcess client, ViewOperation operation, Consumer<Optional<Elements>> callback) {
        call(client, QUEUE, operation, callback);
    }

    /** Runs an operation. The callback receives no result if the operation has failed. */
    private void call(JavaProcess client, Key queue, ViewOperation operation, Consumer<Optional<Elements>> callback) {
        running++;
        client.call(
                (id, epoch, deadline, origin) -> new ClientRequest.View(
                        id, epoch, deadline, queue, operation, ClientRequest.TTL_NONE, Consistency.SERIAL, origin),
                (result, hasUnknownAttempt) -> {
                    running--;
                    world.count((hasUnknownAttempt ? "retries" : "first attempts")
                            + (result instanceof Elements ? " succeeded" : " failed"));
                    callback.accept(result instanceof Elements elements ? Optional.of(elements) : Optional.empty());
                });
    }

    @Override
    public void startFinalReads(List<NodeId> coordinators) {
        endNanos = world.nowNanos() + 20 * SECOND;
        drain(new JavaProcess(context, 0, () -> coordinators.getFirst()), QUEUE);
    }

    /** Empties the queue, and then the dead-letter queue. */
    private void drain(JavaProcess client, Key queue) {
        call(client, queue, ViewOperation.of(Opcode.QUEUE_SIZE, List.of()), size -> {
            if (world.nowNanos() > endNanos) {
                world.violation(new Violation("after faults end, the queue can be drained", "size: " + size));
            } else if (size.isEmpty() || size.get().number() > 0) {
                receive(client, queue, 10, messages -> {
                    if (queue.equals(QUEUE)) {
                        messages.forEach(message -> acknowledge(client, message));
                    } else if (!messages.isEmpty()) {
                        call(client, queue, ViewOperation.of(Opcode.QUEUE_ACKNOWLEDGE, messages), ignored -> {});
                    }
                    later(client, () -> drain(client, queue));
                });
            } else if (queue.equals(QUEUE)) {
                drain(client, DEAD_LETTERS);
            }
        });
    }

    @Override
    public List<Violation> check(long healedNanos) {
        List<Violation> violations = new ArrayList<>();
        for (Job job : jobs) {
            String rule = job.brokenRule();
            if (rule != null) {
                violations.add(new Violation(rule, "message " + jobs.indexOf(job) + ": " + job));
            }
        }
        return violations;
    }

    @Override
    public String toString() {
        return CLIENTS + " clients of one queue";
    }
}
