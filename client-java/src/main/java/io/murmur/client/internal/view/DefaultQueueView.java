package io.murmur.client.internal.view;

import io.murmur.client.Codec;
import io.murmur.client.MurmurException;
import io.murmur.client.QueueHandler;
import io.murmur.client.QueueMessage;
import io.murmur.client.QueueOptions;
import io.murmur.client.QueueView;
import io.murmur.client.QueueWorker;
import io.murmur.client.RequestOptions;
import io.murmur.client.WorkerOptions;
import io.murmur.model.CacheSettings;
import io.murmur.model.DataType;
import io.murmur.model.Key;
import io.murmur.model.NameFormat;
import io.murmur.model.Units;
import io.murmur.protocol.ViewElement;
import io.murmur.protocol.ViewOperation;
import io.murmur.protocol.ViewOperation.Opcode;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Implements {@link QueueView}. */
public final class DefaultQueueView<E> implements QueueView<E>, InternalView {

    private static final Logger LOG = LoggerFactory.getLogger(DefaultQueueView.class);

    private static final int ID_BYTES = 2 * Long.BYTES;

    private final ViewRequests requests;
    private final CheckedCodec<E> codec;
    private final DefaultQueueOptions options;
    private final QueueRequests queue;

    public DefaultQueueView(ViewRequests requests, CheckedCodec<E> codec, QueueOptions options) {
        this.requests = requests;
        this.codec = codec;
        this.options = DefaultQueueOptions.of(options, requests.key());
        this.queue = new QueueRequests(requests, this.options.visibilityMillis());
    }

    @Override
    public ViewRequests requests() {
        return requests;
    }

    Key key() {
        return requests.key();
    }

    @Override
    public DataType dataType() {
        return DataType.STREAM;
    }

    @Override
    public long size() {
        return requests.number(Opcode.QUEUE_SIZE, List.of());
    }

    @Override
    public long inFlightCount() {
        return requests.number(Opcode.QUEUE_IN_FLIGHT, List.of());
    }

    @Override
    public long delayedCount() {
        return requests.number(Opcode.QUEUE_DELAYED, List.of());
    }

    @Override
    public List<String> sendAll(Collection<? extends E> bodies) {
        return queue.send(encode(bodies, 0)).stream()
                .map(DefaultQueueView::idOf)
                .toList();
    }

    @Override
    public void sendAll(Collection<? extends E> bodies, Duration delay) {
        long delayMillis = millisOf(delay);
        if (delayMillis == 0) {
            sendAll(bodies);
        } else {
            queue.sendDelayed(encode(bodies, delayMillis));
        }
    }

    private List<ViewElement> encode(Collection<? extends E> bodies, long delayMillis) {
        String traceParent = requests.cache().router().observer().traceParent();
        byte[] name = traceParent == null ? new byte[0] : Codec.string().encode(traceParent);
        return Objects.requireNonNull(bodies, "bodies").stream()
                .map(body -> new ViewElement(name, codec.encode(body), delayMillis))
                .toList();
    }

    /** Rounds a delay up to milliseconds. A negative one counts as 0. */
    private static long millisOf(Duration delay) {
        if (Objects.requireNonNull(delay, "delay").compareTo(CacheSettings.MAX_TIME_TO_LIVE) > 0) {
            throw new IllegalArgumentException("the delay must be at most 36,525 days, not " + Units.duration(delay));
        }
        return delay.isNegative() ? 0 : delay.plusNanos(999_999).toMillis();
    }

    @Override
    public List<QueueMessage<E>> receive(int count, Duration maxWait) throws InterruptedException {
        ViewRequests.checkCount(count, Integer.MAX_VALUE);
        return requests.poll(() -> receiveNow(count), maxWait, Opcode.QUEUE_AWAIT, options.visibilityMillis());
    }

    @Override
    public QueueWorker work(QueueHandler<E> handler, WorkerOptions workerOptions) {
        Objects.requireNonNull(handler, "handler");
        Duration visibility = Duration.ofMillis(options.visibilityMillis());
        return new DefaultQueueWorker<>(this, handler, DefaultWorkerOptions.of(workerOptions), visibility).start();
    }

    /** Returns the next batch that does not consist of dead letters only; empty if no message is available. */
    private List<QueueMessage<E>> receiveNow(int count) {
        while (true) {
            List<ViewElement> received = queue.receive(count);
            List<QueueMessage<E>> messages = withoutDeadLetters(received);
            if (received.isEmpty()
                    || !messages.isEmpty()
                    || Thread.currentThread().isInterrupted()) {
                return messages;
            }
        }
    }

    /**
     * Moves the messages that exceed the limit on deliveries, and returns the others. If the move fails or this process
     * dies, those messages time out, and the next consumer moves them.
     */
    private List<QueueMessage<E>> withoutDeadLetters(List<ViewElement> received) {
        List<QueueMessage<E>> messages = new ArrayList<>();
        List<QueueMessage<E>> exhausted = new ArrayList<>();
        for (ViewElement element : received) {
            (element.number() > options.deliveryLimit() ? exhausted : messages)
                    .add(new Delivery<>(key(), element, codec));
        }
        try {
            // The target's key takes one element of each request.
            for (int from = 0, step = ViewOperation.MAX_ELEMENTS - 1; from < exhausted.size(); from += step) {
                moveToDeadLetterQueue(exhausted.subList(from, Math.min(exhausted.size(), from + step)));
            }
        } catch (MurmurException e) {
            if (messages.isEmpty()) {
                throw e;
            }
            LOG.warn(
                    "cannot move dead letters from {}; retrying after the visibility timeout", NameFormat.of(key()), e);
        }
        return Collections.unmodifiableList(messages);
    }

    @Override
    public void deadLetter(QueueMessage<E> message) {
        moveToDeadLetterQueue(List.of(Objects.requireNonNull(message, "message")));
    }

    private void moveToDeadLetterQueue(List<QueueMessage<E>> messages) {
        Key target = options.deadLetterKey();
        if (target == null) {
            throw new IllegalStateException("this view has no dead-letter queue; set QueueOptions.maxDeliveries");
        }
        List<ViewElement> elements = new ArrayList<>(List.of(ViewElement.named(target.bytes())));
        elements.addAll(receipts(messages));
        requests.execute(Opcode.QUEUE_DEAD_LETTER, elements);
    }

    @Override
    public long acknowledgeAll(Collection<QueueMessage<E>> messages) {
        return queue.acknowledge(receipts(messages));
    }

    @Override
    public long extendAll(Collection<QueueMessage<E>> messages) {
        return requests.number(Opcode.QUEUE_EXTEND, receipts(messages));
    }

    @Override
    public long releaseAll(Collection<QueueMessage<E>> messages, Duration delay) {
        long delayMillis = millisOf(delay);
        return delayMillis == 0
                ? requests.number(Opcode.QUEUE_RELEASE, receipts(messages))
                : requests.number(Opcode.QUEUE_RELEASE_DELAYED, receipts(messages), delayMillis);
    }

    @Override
    public QueueView<E> withOptions(RequestOptions requestOptions) {
        return with(requests.withOptions(requestOptions));
    }

    @Override
    public QueueView<E> with(ViewRequests other) {
        return new DefaultQueueView<>(other, codec, options);
    }

    private List<ViewElement> receipts(Collection<QueueMessage<E>> messages) {
        return Objects.requireNonNull(messages, "messages").stream()
                .map(this::receipt)
                .toList();
    }

    /** Identifies a delivery by its id and delivery count, which are unique only within one queue. */
    private ViewElement receipt(QueueMessage<E> message) {
        if (Objects.requireNonNull(message, "message") instanceof Delivery<E> delivery
                && delivery.queue().equals(key())) {
            return new ViewElement(Arrays.copyOf(delivery.element().name(), ID_BYTES), null, delivery.deliveryCount());
        }
        throw new IllegalArgumentException("message " + message.id() + " was not received from this queue");
    }

    /** Returns the trace context of a received message's sender, or null if it had none. */
    static @Nullable String traceParentOf(QueueMessage<?> message) {
        byte[] name = ((Delivery<?>) message).element().name();
        return name.length == ID_BYTES
                ? null
                : new String(name, ID_BYTES, name.length - ID_BYTES, StandardCharsets.UTF_8);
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
