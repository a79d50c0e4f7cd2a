package io.murmur.client.internal.view;

import io.murmur.client.QueueMessage;
import io.murmur.client.QueueView;
import io.murmur.client.RequestOptions;
import io.murmur.model.Key;
import io.murmur.protocol.ViewElement;
import io.murmur.protocol.ViewOperation;
import io.murmur.protocol.ViewOperation.Opcode;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;

/** Implements {@link QueueView}. */
public record DefaultQueueView<E>(ViewRequests requests, CheckedCodec<E> codec, long visibilityMillis)
        implements QueueView<E>, InternalView {
    @Override
    public long size() {
        return requests.number(Opcode.QUEUE_SIZE, List.of());
    }

    @Override
    public List<String> sendAll(Collection<? extends E> bodies) {
        List<ViewElement> messages = Objects.requireNonNull(bodies, "bodies").stream()
                .map(body -> new ViewElement(new byte[0], codec.encode(body), 0))
                .toList();
        return requests.elements(Opcode.QUEUE_SEND, messages)
                .map(DefaultQueueView::idOf)
                .toList();
    }

    @Override
    public List<QueueMessage<E>> receive(int count, Duration maxWait) throws InterruptedException {
        ViewRequests.checkCount(count, ViewOperation.MAX_RECEIVED);
        long waitNanos = Math.max(0, TimeUnit.NANOSECONDS.convert(Objects.requireNonNull(maxWait, "maxWait")));
        long startNanos = requests.nowNanos();
        boolean mayHaveMessage = true;
        while (!Thread.interrupted()) {
            List<QueueMessage<E>> messages = mayHaveMessage ? receiveNow(count) : List.of();
            long remainingNanos = waitNanos - (requests.nowNanos() - startNanos);
            if (!messages.isEmpty() || remainingNanos <= 0) {
                return messages;
            }
            mayHaveMessage = requests.awaitMessage(TimeUnit.NANOSECONDS.toMillis(remainingNanos) + 1, visibilityMillis);
        }
        throw new InterruptedException("interrupted while waiting for a message");
    }

    @Override
    public boolean acknowledge(QueueMessage<E> message) {
        return requests.number(Opcode.QUEUE_ACKNOWLEDGE, List.of(receipt(message))) > 0;
    }

    @Override
    public long acknowledgeAll(Collection<QueueMessage<E>> messages) {
        return requests.number(
                Opcode.QUEUE_ACKNOWLEDGE,
                Objects.requireNonNull(messages, "messages").stream()
                        .map(this::receipt)
                        .toList());
    }

    @Override
    public boolean extend(QueueMessage<E> message) {
        return requests.number(Opcode.QUEUE_EXTEND, List.of(receipt(message))) > 0;
    }

    @Override
    public boolean release(QueueMessage<E> message) {
        return requests.number(Opcode.QUEUE_RELEASE, List.of(receipt(message))) > 0;
    }

    @Override
    public long inFlightCount() {
        return requests.number(Opcode.QUEUE_IN_FLIGHT, List.of());
    }

    @Override
    public QueueView<E> withOptions(RequestOptions options) {
        return with(requests.withOptions(options));
    }

    @Override
    public QueueView<E> with(ViewRequests other) {
        return new DefaultQueueView<>(other, codec, visibilityMillis);
    }

    private List<QueueMessage<E>> receiveNow(int count) {
        return requests.elements(Opcode.QUEUE_RECEIVE, List.of(), count, visibilityMillis)
                .<QueueMessage<E>>map(element -> new Delivery<>(requests.key(), element, codec))
                .toList();
    }

    /** Identifies a delivery by its id and delivery count, which are unique only within one queue. */
    private ViewElement receipt(QueueMessage<E> message) {
        if (Objects.requireNonNull(message, "message") instanceof Delivery<E> delivery
                && delivery.queue().equals(requests.key())) {
            return new ViewElement(delivery.element().name(), null, delivery.deliveryCount());
        }
        throw new IllegalArgumentException("message " + message.id() + " was not received from this queue");
    }

    private static String idOf(ViewElement message) {
        ByteBuffer id = ByteBuffer.wrap(message.name());
        return Long.toUnsignedString(id.getLong()) + "-" + Long.toUnsignedString(id.getLong());
    }

    private record Delivery<E>(Key queue, ViewElement element, CheckedCodec<E> codec) implements QueueMessage<E> {
        @Override
        public String id() {
            return idOf(element);
        }

        @Override
        public E body() {
            return codec.decode(element.value());
        }

        @Override
        public long deliveryCount() {
            return element.number();
        }

        @Override
        public String toString() {
            return "QueueMessage[id=" + id() + ", deliveryCount=" + deliveryCount() + "]";
        }
    }
}
