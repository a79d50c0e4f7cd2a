package io.murmur.datatypes.operation;

import static java.nio.charset.StandardCharsets.US_ASCII;

import com.google.common.primitives.Bytes;
import io.murmur.datatypes.stream.ConsumerGroup;
import io.murmur.datatypes.stream.DelayedEntries;
import io.murmur.datatypes.stream.EntryStream;
import io.murmur.datatypes.stream.PendingEntry;
import io.murmur.datatypes.stream.StreamEntry;
import io.murmur.datatypes.stream.StreamId;
import io.murmur.model.CacheSettings;
import io.murmur.model.Units;
import io.murmur.protocol.ClientReply.Elements;
import io.murmur.protocol.ViewElement;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Applies one operation of a queue view to a stream. A message in flight is a pending entry of one consumer group, and
 * its delivery count identifies the current delivery. All Java clients share a few consumer names, which record the
 * state of a delivery. A message that is sent with a delay waits in the stream's {@link DelayedEntries}.
 */
final class QueueOperations {

    static final byte[] GROUP = "workers".getBytes(US_ASCII);
    private static final byte[] BODY = "body".getBytes(US_ASCII);
    private static final byte[] TRACE_PARENT = "traceparent".getBytes(US_ASCII);
    private static final int MAX_TRACE_PARENT_BYTES = 128;
    private static final int ID_BYTES = 2 * Long.BYTES;
    private static final byte[] RECEIVED = "java".getBytes(US_ASCII);
    private static final byte[] EXTENDED = "java-extended".getBytes(US_ASCII);
    private static final byte[] RELEASED = "java-released".getBytes(US_ASCII);
    private static final byte[] NO_NAME = {};

    private final EntryStream stream;
    private final Arguments arguments;
    private final long arrivalMillis;
    private final long nowMillis;
    private @Nullable ConsumerGroup group;

    /**
     * Prepares an operation. IDs and due times are derived from {@code arrivalMillis}, which is the same in each run.
     * The pages of a large batch are written before the commit, and the next run must produce the same pages.
     */
    QueueOperations(EntryStream stream, Arguments arguments, long arrivalMillis, long nowMillis) {
        this.stream = stream;
        this.arguments = arguments;
        this.arrivalMillis = arrivalMillis;
        this.nowMillis = nowMillis;
        this.group = stream.group(GROUP);
    }

    Elements apply() {
        return switch (arguments.type()) {
            case QUEUE_SIZE -> Elements.of(stream.length() + stream.delayed().size());
            case QUEUE_IN_FLIGHT -> Elements.of(group == null ? 0 : group.pendingCount() - group.delayedCount());
            case QUEUE_DELAYED -> Elements.of(stream.delayed().size() + (group == null ? 0 : group.delayedCount()));
            case QUEUE_AWAIT -> Elements.of(availableCount(), List.of(numbered(nextAvailableMillis())));
            case QUEUE_SEND ->
                Elements.of(arguments.elements().stream().map(this::send).toList());
            case QUEUE_SEND_DELAYED -> sendDelayed();
            case QUEUE_RECEIVE -> Elements.of(stream.exists() ? receive() : List.of());
            case QUEUE_ACKNOWLEDGE -> forCurrentDeliveries(this::acknowledge);
            case QUEUE_EXTEND -> forCurrentDeliveries(delivery -> reassign(delivery, EXTENDED, nowMillis));
            // The delivery time 0 also lets Redis consumers claim the message immediately.
            case QUEUE_RELEASE -> forCurrentDeliveries(delivery -> reassign(delivery, RELEASED, 0));
            case QUEUE_RELEASE_DELAYED -> {
                long dueMillis = dueMillis(arguments.parameter(0));
                yield forCurrentDeliveries(delivery -> ensureGroup().delay(delivery, dueMillis));
            }
            default -> throw new InvalidOperationException(arguments.type() + " cannot run on a single queue");
        };
    }

    private ConsumerGroup ensureGroup() {
        if (group == null) {
            group = stream.createGroup(GROUP, StreamId.MIN, ConsumerGroup.UNKNOWN);
        }
        return group;
    }

    // ---- sending

    private ViewElement send(ViewElement message) {
        return ViewElement.named(append(fieldsOf(message)).bytes());
    }

    /** Appends a message, and returns its ID. */
    StreamId append(List<byte[]> fields) {
        prepareToSend();
        StreamId id = stream.nextId(arrivalMillis);
        stream.add(id, fields);
        return id;
    }

    private Elements sendDelayed() {
        long sequence = stream.delayed().nextSequence();
        List<StreamEntry> entries = new ArrayList<>();
        for (ViewElement message : arguments.elements()) {
            entries.add(new StreamEntry(new StreamId(dueMillis(message.number()), sequence++), fieldsOf(message)));
        }
        if (!entries.isEmpty()) {
            prepareToSend();
            stream.delayed().addAll(entries);
        }
        return Elements.of(entries.size());
    }

    private void prepareToSend() {
        if (stream.isOutOfIds()) {
            throw new InvalidOperationException("the stream has used its last possible ID; use another key");
        }
        ensureGroup();
    }

    /** Returns the time at which a delay ends. Adds a millisecond, because {@link #arrivalMillis} is rounded down. */
    private long dueMillis(long delayMillis) {
        if (delayMillis < 0 || delayMillis > CacheSettings.MAX_TIME_TO_LIVE.toMillis()) {
            throw new InvalidOperationException(
                    "a delay must be from 0 to 36,525 days, not " + Units.millis(delayMillis));
        }
        return arrivalMillis + delayMillis + 1;
    }

    private static List<byte[]> fieldsOf(ViewElement message) {
        byte[] body = Arguments.valueOf(message);
        return isTraceParent(message.name()) ? List.of(BODY, body, TRACE_PARENT, message.name()) : List.of(BODY, body);
    }

    private static boolean isTraceParent(byte[] value) {
        return value.length > 0 && value.length <= MAX_TRACE_PARENT_BYTES;
    }

    // ---- receiving

    /** Returns the number of messages that can be received. All messages that can be redelivered count as one. */
    private long availableCount() {
        long due = stream.delayed().dueCount(nowMillis);
        if (group == null) {
            return due + stream.length();
        }
        // If the index by delivery time is incomplete, assume a redelivery. The next receive extends the index.
        boolean mayRedeliver =
                !group.isIndexedByTime() || !redeliverable(group, 1).isEmpty();
        return due + group.undeliveredCount() + (mayRedeliver ? 1 : 0);
    }

    /** Returns the time at which a message becomes available without a write, or {@link Long#MAX_VALUE}. */
    private long nextAvailableMillis() {
        return Math.min(
                stream.delayed().nextDueMillis(nowMillis),
                group == null ? Long.MAX_VALUE : group.nextIdleMillis(visibilityMillis(), nowMillis));
    }

    /**
     * Returns the visibility timeout. It is limited to a few decades, so that a released message, whose delivery time
     * is 0, always counts as timed out.
     */
    private long visibilityMillis() {
        return Math.min(arguments.parameter(1, 1, Long.MAX_VALUE), nowMillis / 2);
    }

    private List<ViewElement> receive() {
        int count = arguments.count();
        ConsumerGroup workers = ensureGroup();
        workers.indexByTime();
        stream.delayed().appendDue(count, nowMillis);
        List<StreamId> redeliverable = redeliverable(workers, count);
        List<StreamEntry> batch = candidates(workers, redeliverable, count);
        int firstNew = Math.min(batch.size(), redeliverable.size());

        List<ViewElement> messages = new ArrayList<>();
        workers.prefetch(redeliverable.subList(0, firstNew), RECEIVED);
        batch.subList(0, firstNew).forEach(entry -> redeliver(workers, entry).ifPresent(messages::add));
        int newCount = Math.min(batch.size() - firstNew, count - messages.size());
        if (newCount > 0) {
            workers.deliver(RECEIVED, newCount, true, nowMillis);
            batch.subList(firstNew, firstNew + newCount).forEach(entry -> messages.add(message(entry, 1)));
        }
        return messages;
    }

    /** Reads one batch from the pending entries and the next {@code count} new ones. A deleted entry has no fields. */
    private List<StreamEntry> candidates(ConsumerGroup workers, List<StreamId> pending, int count) {
        long first = stream.countUpTo(workers.lastDelivered());
        return stream.readBatch(pending.size() + Math.min(count, stream.length() - first), length -> {
            List<StreamId> ids = pending.subList(0, (int) Math.min(length, pending.size()));
            stream.prefetch(ids, true);
            List<StreamEntry> entries = new ArrayList<>();
            ids.forEach(id -> entries.add(Objects.requireNonNullElse(stream.get(id), new StreamEntry(id, List.of()))));
            entries.addAll(stream.range(first, first + length - ids.size()));
            return entries;
        });
    }

    /** Delivers a message again, or forgets it if a Redis client has deleted its entry. */
    private Optional<ViewElement> redeliver(ConsumerGroup workers, StreamEntry entry) {
        if (entry.fields().isEmpty()) {
            workers.acknowledge(entry.id());
            return Optional.empty();
        }
        // XNACK can lower the count to 0, but only a first delivery may have the count 1.
        long deliveryCount =
                Math.max(2, Objects.requireNonNull(workers.pending(entry.id())).nextDeliveryCount());
        workers.assign(new PendingEntry(entry.id(), RECEIVED, nowMillis, deliveryCount));
        return Optional.of(message(entry, deliveryCount));
    }

    /** Returns the first pending messages that are due, are released or have timed out. */
    private List<StreamId> redeliverable(ConsumerGroup workers, long limit) {
        long count = Math.min(limit, workers.idleCount(visibilityMillis(), nowMillis));
        return count == 0 ? List.of() : workers.longestIdle(count, nowMillis);
    }

    // ---- ending a delivery

    /**
     * Acknowledges the deliveries that are not stale, and appends their entries to another queue.
     *
     * @param receipts the ID and the delivery count of each delivery
     */
    Elements moveTo(QueueOperations target, List<ViewElement> receipts) {
        stream.prefetch(receipts.stream().map(QueueOperations::idOf).toList(), true);
        return forCurrentDeliveries(receipts, delivery -> {
            StreamEntry entry = stream.get(delivery.id());
            acknowledge(delivery);
            if (entry != null) {
                target.append(entry.fields());
            }
        });
    }

    private Elements forCurrentDeliveries(Consumer<PendingEntry> action) {
        return forCurrentDeliveries(arguments.elements(), action);
    }

    /**
     * Runs an action for each delivery that is not stale. Returns the number of these deliveries, and the indexes of
     * the stale ones.
     *
     * @param receipts the ID and the delivery count of each delivery
     */
    private Elements forCurrentDeliveries(List<ViewElement> receipts, Consumer<PendingEntry> action) {
        List<StreamId> ids = receipts.stream().map(QueueOperations::idOf).toList();
        ConsumerGroup workers = group;
        if (workers != null) {
            workers.prefetch(ids, null);
            stream.prefetch(ids, false);
        }
        List<ViewElement> stale = new ArrayList<>();
        for (int index = 0; index < ids.size(); index++) {
            PendingEntry delivery = workers == null ? null : workers.pending(ids.get(index));
            if (delivery != null
                    && delivery.deliveryCount() == receipts.get(index).number()
                    && (isOwnedBy(delivery, RECEIVED) || isOwnedBy(delivery, EXTENDED))) {
                action.accept(delivery);
            } else {
                stale.add(numbered(index));
            }
        }
        return Elements.of(ids.size() - stale.size(), stale);
    }

    private static ViewElement numbered(long number) {
        return new ViewElement(NO_NAME, null, number);
    }

    private void acknowledge(PendingEntry delivery) {
        ensureGroup().acknowledge(delivery.id());
        // Keep the entry if the stream has another group, which may not have read it yet.
        if (stream.groupCount() == 1) {
            stream.delete(delivery.id());
        }
    }

    private void reassign(PendingEntry delivery, byte[] consumer, long deliveredMillis) {
        ensureGroup().assign(new PendingEntry(delivery.id(), consumer, deliveredMillis, delivery.deliveryCount()));
    }

    static boolean isJavaConsumer(byte[] name) {
        return Stream.of(RECEIVED, EXTENDED, RELEASED, ConsumerGroup.DELAYED.getBytes(US_ASCII))
                .anyMatch(consumer -> Arrays.equals(consumer, name));
    }

    private static boolean isOwnedBy(PendingEntry delivery, byte[] consumer) {
        return Arrays.equals(delivery.consumer(), consumer);
    }

    private static StreamId idOf(ViewElement receipt) {
        if (receipt.name().length < ID_BYTES) {
            throw new InvalidOperationException("invalid message id");
        }
        return StreamId.of(Arrays.copyOf(receipt.name(), ID_BYTES));
    }

    /** Returns a delivery, whose name is the entry's ID followed by the sender's trace context, if any. */
    private static ViewElement message(StreamEntry entry, long deliveryCount) {
        byte[] id = entry.id().bytes();
        byte[] trace = field(entry, TRACE_PARENT);
        byte[] name = trace != null && isTraceParent(trace) ? Bytes.concat(id, trace) : id;
        return new ViewElement(name, field(entry, BODY), deliveryCount);
    }

    private static byte @Nullable [] field(StreamEntry entry, byte[] name) {
        for (int i = 0; i < entry.fields().size(); i += 2) {
            if (Arrays.equals(entry.fields().get(i), name)) {
                return entry.fields().get(i + 1);
            }
        }
        return null;
    }
}
