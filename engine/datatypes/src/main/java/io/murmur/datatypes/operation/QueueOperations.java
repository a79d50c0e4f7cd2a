package io.murmur.datatypes.operation;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.murmur.datatypes.stream.ConsumerGroup;
import io.murmur.datatypes.stream.EntryStream;
import io.murmur.datatypes.stream.PendingEntry;
import io.murmur.datatypes.stream.StreamEntry;
import io.murmur.datatypes.stream.StreamId;
import io.murmur.protocol.ClientReply.Elements;
import io.murmur.protocol.ViewElement;
import io.murmur.protocol.ViewOperation;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Applies one operation of a queue view to a stream. A message in flight is a pending entry of one consumer group, and
 * its delivery count identifies the current delivery. All Java clients share three consumer names, which record the
 * state of a delivery.
 */
final class QueueOperations {
    private static final byte[] GROUP = "workers".getBytes(US_ASCII);
    private static final byte[] BODY = "body".getBytes(US_ASCII);
    private static final byte[] RECEIVED = "java".getBytes(US_ASCII);
    private static final byte[] EXTENDED = "java-extended".getBytes(US_ASCII);
    private static final byte[] RELEASED = "java-released".getBytes(US_ASCII);

    /** The size at which a batch of messages ends, so that replicas can keep it for retries. */
    private static final int BATCH_BYTES = 1 << 20;

    private final EntryStream stream;
    private final Arguments arguments;
    private final long arrivalMillis;
    private final long nowMillis;
    private @Nullable ConsumerGroup group;

    QueueOperations(EntryStream stream, Arguments arguments, long arrivalMillis, long nowMillis) {
        this.stream = stream;
        this.arguments = arguments;
        this.arrivalMillis = arrivalMillis;
        this.nowMillis = nowMillis;
        this.group = stream.group(GROUP);
    }

    Elements apply() {
        return switch (arguments.type()) {
            case QUEUE_SIZE -> Elements.of(stream.length());
            case QUEUE_IN_FLIGHT -> Elements.of(group == null ? 0 : group.pendingCount());
            case QUEUE_AWAIT -> Elements.of(availableCount());
            case QUEUE_SEND ->
                Elements.of(arguments.elements().stream().map(this::send).toList());
            case QUEUE_RECEIVE -> Elements.of(stream.exists() ? receive() : List.of());
            case QUEUE_ACKNOWLEDGE -> forCurrentDeliveries(this::acknowledge);
            case QUEUE_EXTEND -> forCurrentDeliveries(delivery -> reassign(delivery, EXTENDED, nowMillis));
            // The delivery time 0 also lets Redis consumers claim the message immediately.
            case QUEUE_RELEASE -> forCurrentDeliveries(delivery -> reassign(delivery, RELEASED, 0));
            default -> throw new IllegalArgumentException("not a queue operation: " + arguments.type());
        };
    }

    private ConsumerGroup ensureGroup() {
        if (group == null) {
            group = stream.createGroup(GROUP, StreamId.MIN, ConsumerGroup.UNKNOWN);
        }
        return group;
    }

    private ViewElement send(ViewElement message) {
        if (stream.lastId().equals(StreamId.MAX)) {
            throw new InvalidOperationException("the stream has used its last possible ID; use another key");
        }
        ensureGroup();
        // The pages of a large batch are stored ahead, so the next run must produce the same IDs.
        StreamId id = stream.nextId(arrivalMillis);
        stream.add(id, List.of(BODY, Arguments.valueOf(message)));
        return ViewElement.named(id.bytes());
    }

    /** Returns the number of messages that can be received. Counts at most one redelivery. */
    private long availableCount() {
        return group == null
                ? stream.length()
                : group.undeliveredCount() + redeliverable(group, 1).size();
    }

    private List<ViewElement> receive() {
        long count = arguments.parameter(0, 1, ViewOperation.MAX_RECEIVED);
        ConsumerGroup workers = ensureGroup();
        Iterator<PendingEntry> due = redeliverable(workers, count).iterator();
        List<ViewElement> messages = new ArrayList<>();
        while (messages.size() < count && ViewElement.totalBytes(messages) < BATCH_BYTES) {
            if (due.hasNext()) {
                redeliver(workers, due.next()).ifPresent(messages::add);
            } else if (workers.hasUndelivered()) {
                StreamId id = workers.deliver(RECEIVED, 1, true, nowMillis).getFirst();
                messages.add(message(Objects.requireNonNull(stream.get(id)), 1));
            } else {
                break;
            }
        }
        return messages;
    }

    /** Delivers a message again, or forgets it if a Redis client has deleted its entry. */
    private Optional<ViewElement> redeliver(ConsumerGroup workers, PendingEntry previous) {
        StreamEntry entry = stream.get(previous.id());
        if (entry == null) {
            workers.acknowledge(previous.id());
            return Optional.empty();
        }
        // XNACK can lower the count to 0, but only a first delivery may have the count 1.
        long deliveryCount = Math.max(2, previous.nextDeliveryCount());
        workers.assign(new PendingEntry(entry.id(), RECEIVED, nowMillis, deliveryCount));
        return Optional.of(message(entry, deliveryCount));
    }

    /** Returns the released deliveries, followed by those that have timed out. */
    private List<PendingEntry> redeliverable(ConsumerGroup workers, long limit) {
        long visibilityMillis = arguments.parameter(1, 1, Long.MAX_VALUE);
        List<PendingEntry> due = new ArrayList<>(workers.pending(StreamId.MIN, StreamId.MAX, limit, RELEASED));
        due.addAll(workers.released(limit - due.size()));
        Iterator<PendingEntry> pending = workers.pending(StreamId.MIN, StreamId.MAX, null);
        while (due.size() < limit && pending.hasNext()) {
            PendingEntry delivery = pending.next();
            boolean isReleased = delivery.isReleased() || isOwnedBy(delivery, RELEASED);
            if (nowMillis - delivery.deliveredMillis() >= visibilityMillis && !isReleased) {
                due.add(delivery);
            } else if (delivery.deliveryCount() == 1 && isOwnedBy(delivery, RECEIVED)) {
                // First deliveries happen in the order of the IDs, so all later entries were delivered more recently.
                break;
            }
        }
        return due;
    }

    /** Runs an action for each given delivery that is not stale, and returns their number. */
    private Elements forCurrentDeliveries(Consumer<PendingEntry> action) {
        ConsumerGroup workers = group;
        if (workers == null) {
            return Elements.of(0);
        }
        List<StreamId> ids =
                arguments.elements().stream().map(QueueOperations::idOf).toList();
        workers.prefetch(ids, null);
        stream.prefetch(ids, false);
        return Arguments.countSuccesses(arguments.elements(), receipt -> {
            PendingEntry delivery = workers.pending(idOf(receipt));
            if (delivery == null
                    || delivery.deliveryCount() != receipt.number()
                    || !(isOwnedBy(delivery, RECEIVED) || isOwnedBy(delivery, EXTENDED))) {
                return false;
            }
            action.accept(delivery);
            return true;
        });
    }

    private void acknowledge(PendingEntry delivery) {
        ensureGroup().acknowledge(delivery.id());
        // Another group may not have read the entry yet.
        if (stream.groupCount() == 1) {
            stream.delete(delivery.id());
        }
    }

    private void reassign(PendingEntry delivery, byte[] consumer, long deliveredMillis) {
        ensureGroup().assign(new PendingEntry(delivery.id(), consumer, deliveredMillis, delivery.deliveryCount()));
    }

    private static boolean isOwnedBy(PendingEntry delivery, byte[] consumer) {
        return Arrays.equals(delivery.consumer(), consumer);
    }

    private static StreamId idOf(ViewElement receipt) {
        if (receipt.name().length != 2 * Long.BYTES) {
            throw new InvalidOperationException("invalid message id");
        }
        return StreamId.of(receipt.name());
    }

    private static ViewElement message(StreamEntry entry, long deliveryCount) {
        byte[] body = null;
        for (int i = 0; body == null && i < entry.fields().size(); i += 2) {
            body = Arrays.equals(entry.fields().get(i), BODY) ? entry.fields().get(i + 1) : null;
        }
        return new ViewElement(entry.id().bytes(), body, deliveryCount);
    }
}
