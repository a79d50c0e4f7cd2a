package io.murmur.client.internal.topic;

import static io.murmur.protocol.ClientReply.Deliveries.NO_SESSION;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.protocol.ClientReply.Deliveries;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.pubsub.ChannelFilter;
import io.murmur.protocol.pubsub.Delivery;
import io.murmur.protocol.pubsub.DeliveryBuffer;
import io.murmur.protocol.pubsub.MessageOrigin;
import io.murmur.protocol.pubsub.PublisherSequences;
import io.murmur.protocol.pubsub.TopicMessage;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Runs a {@link SubscriberState} against the {@link DeliveryBuffer}s of two nodes, with seeded random faults. */
class SubscriberStateTest {

    private static final int CHANNELS = 3;

    private static ChannelFilter filter(long id, int channel) {
        return new ChannelFilter(id, ChannelFilter.Kind.CHANNEL, new byte[] {(byte) channel}, "", false);
    }

    @Test
    void deliversInOrderWithoutDuplicatesAndReportsEveryLoss() {
        long delivered = 0;
        long lost = 0;
        for (int seed = 0; seed < 200; seed++) {
            Run run = new Run(seed, true);
            delivered += run.delivered;
            lost += run.lost;
        }
        assertThat(lost).isGreaterThan(1_000).isLessThan(delivered);
    }

    @Test
    void retriesAndDelaysAloneCauseNoGap() {
        for (int seed = 0; seed < 50; seed++) {
            Run run = new Run(seed, false);
            assertThat(run.delivered).isPositive();
            assertThat(run.gaps).as("seed %d", seed).isZero();
        }
    }

    @Test
    void replacesSubscriptionsAtTheLimitWithoutExceedingItOnTheNode() {
        SubscriberState state = new SubscriberState(id -> {}, delivery -> {});
        long count = 0;
        while (state.add(filter(count, 0))) {
            count++;
        }
        assertThat(count).isGreaterThan(100_000);
        assertThat(peakOnNode(state)).isEqualTo(count);

        for (int i = 0; i < 3 * ClientRequest.MAX_BATCH; i++) {
            state.remove(i);
            assertThat(state.add(filter(count + i, 0))).isTrue();
        }
        assertThat(peakOnNode(state)).isZero();
    }

    /** Applies all changes, and returns by how much the number of subscriptions on the node has grown at most. */
    private static long peakOnNode(SubscriberState state) {
        long count = 0;
        long peak = 0;
        for (var change = state.nextChange(); change != null; change = state.nextChange()) {
            assertThat(List.of(change.added().size(), change.removed().size()))
                    .allMatch(size -> size <= ClientRequest.MAX_BATCH);
            count += change.added().size() - change.removed().size();
            peak = Math.max(peak, count);
            state.onResult(change, new Deliveries(1, 0, List.of(), false));
        }
        return peak;
    }

    /** A node with at most one session. */
    private static final class ModelNode implements DeliveryBuffer.Owner {
        private final long maxBytes;
        private final Map<Long, Integer> channels = new LinkedHashMap<>();
        private final PublisherSequences sequences = new PublisherSequences();
        private DeliveryBuffer buffer;
        private long session = NO_SESSION;

        ModelNode(long maxBytes) {
            this.maxBytes = maxBytes;
            this.buffer = new DeliveryBuffer(maxBytes, this);
        }

        @Override
        public boolean isSubscribed(long subscription) {
            return channels.containsKey(subscription);
        }

        void replaceSession(long id) {
            buffer.close();
            assertThat(buffer.bytes()).isZero();
            buffer = new DeliveryBuffer(maxBytes, this);
            channels.clear();
            session = id;
        }

        Deliveries change(SubscriberState.Change change, long newSession) {
            if (change.session() == NO_SESSION) {
                replaceSession(newSession);
            } else if (change.session() != session) {
                return new Deliveries(NO_SESSION, 0, List.of(), false);
            }
            change.removed().forEach(channels::remove);
            for (ChannelFilter filter : change.added()) {
                if (channels.put(filter.id(), (int) filter.name()[0]) == null && filter.isResumed()) {
                    buffer.add(Delivery.gap(List.of(filter.id())));
                }
            }
            return new Deliveries(session, 0, List.of(), false);
        }

        Deliveries poll(SubscriberState.Poll poll) {
            if (poll.session() != session) {
                return new Deliveries(NO_SESSION, 0, List.of(), false);
            }
            List<Delivery> batch = buffer.poll(poll.position());
            return new Deliveries(session, buffer.position(), batch, false);
        }

        void receive(int number, int channel) {
            MessageOrigin origin = new MessageOrigin(1, number);
            if (sequences.record(origin).isNew()) {
                TopicMessage message = new TopicMessage(false, new byte[0], new byte[0]);
                List<Long> ids = channels.keySet().stream()
                        .filter(id -> Objects.equals(channels.get(id), channel))
                        .toList();
                if (!ids.isEmpty()) {
                    buffer.add(new Delivery(ids, message, origin));
                }
            }
            assertThat(buffer.bytes()).isLessThan(2 * maxBytes);
        }
    }

    /** The events that one listener has received. */
    private static final class History {
        private final int channel;
        private boolean isActive;

        /** The first message that must still arrive, unless a gap is reported after it was published. */
        private int firstOwed;

        private int lastReceived = -1;
        private int publishedAtGap;

        History(int channel) {
            this.channel = channel;
        }
    }

    /** One simulated execution, which checks each event. */
    private static final class Run {
        private final int seed;
        private final Random random;
        private final List<ModelNode> nodes;
        private final SubscriberState state = new SubscriberState(this::activate, this::deliver);
        private final Map<Long, History> histories = new LinkedHashMap<>();
        private final List<Runnable> inFlight = new ArrayList<>();

        /** The channel of each message. */
        private final List<Integer> published = new ArrayList<>();

        private boolean hasFaults;
        private long lastId;
        private long delivered;
        private long lost;
        private long gaps;

        Run(int seed, boolean hasFaults) {
            this.seed = seed;
            this.random = new Random(seed);
            this.hasFaults = hasFaults;
            long maxBytes = hasFaults ? 3_000 : Integer.MAX_VALUE;
            this.nodes = List.of(new ModelNode(maxBytes), new ModelNode(maxBytes));
            for (int step = 0; step < 1_000; step++) {
                step();
                sendRequests();
            }
            this.hasFaults = false;
            retryLastMessage();
            for (int step = 0; step < 200 && !inFlight.isEmpty(); step++) {
                inFlight.removeFirst().run();
                sendRequests();
            }
            for (History history : histories.values()) {
                assertThat(history.isActive).as("seed %d", seed).isTrue();
                checkMissing(history, published.size());
            }
        }

        private void step() {
            int choice = random.nextInt(100);
            if (choice < 3) {
                histories.put(++lastId, new History(random.nextInt(CHANNELS)));
                state.add(filter(lastId, Objects.requireNonNull(histories.get(lastId)).channel));
            } else if (choice < 5) {
                long id = random.nextLong(lastId + 1);
                histories.remove(id);
                state.remove(id);
            } else if (choice < 7 && hasFaults) {
                anyNode().replaceSession(NO_SESSION);
            } else if (choice < 35) {
                // The first attempt reaches only one node, and the retry reaches all.
                retryLastMessage();
                published.add(random.nextInt(CHANNELS));
                anyNode().receive(published.size() - 1, published.getLast());
            } else if (choice < 45) {
                retryLastMessage();
            } else if (!inFlight.isEmpty()) {
                inFlight.remove(random.nextInt(inFlight.size())).run();
            }
        }

        private void retryLastMessage() {
            if (!published.isEmpty()) {
                nodes.forEach(node -> node.receive(published.size() - 1, published.getLast()));
            }
        }

        private ModelNode anyNode() {
            return nodes.get(random.nextInt(nodes.size()));
        }

        private void sendRequests() {
            SubscriberState.Change change = state.nextChange();
            if (change != null) {
                send(
                        change.session(),
                        node -> node.change(change, random.nextLong(1, Long.MAX_VALUE)),
                        result -> state.onResult(change, result));
            }
            SubscriberState.Poll poll = state.nextPoll();
            if (poll != null) {
                send(poll.session(), node -> node.poll(poll), result -> state.onResult(poll, result));
            }
        }

        /** Executes a request after a delay. Its reply may be lost, after which it is retried or fails. */
        private void send(
                long session, Function<ModelNode, Deliveries> request, Consumer<@Nullable Deliveries> callback) {
            inFlight.add(() -> {
                ModelNode node = session == NO_SESSION || (hasFaults && random.nextInt(40) == 0)
                        ? anyNode()
                        : nodes.get(nodes.getFirst().session == session ? 0 : 1);
                if (hasFaults && random.nextInt(40) == 0) {
                    callback.accept(null);
                    return;
                }
                Deliveries result = request.apply(node);
                if (random.nextInt(5) == 0) {
                    send(session, request, callback);
                } else {
                    inFlight.add(() -> callback.accept(hasFaults && random.nextInt(40) == 0 ? null : result));
                }
            });
        }

        private void activate(long id) {
            History history = Objects.requireNonNull(histories.get(id));
            assertThat(history.isActive).as("seed %d", seed).isFalse();
            history.isActive = true;
            history.firstOwed = published.size();
        }

        private void deliver(Delivery delivery) {
            for (long id : delivery.subscriptions()) {
                History history = histories.get(id);
                if (history == null) {
                    continue;
                }
                assertThat(history.isActive).as("seed %d", seed).isTrue();
                if (delivery.origin() == null) {
                    history.publishedAtGap = published.size();
                    gaps++;
                } else {
                    int number = (int) delivery.origin().sequence();
                    assertThat(number).as("seed %d", seed).isGreaterThan(history.lastReceived);
                    checkMissing(history, number);
                    history.lastReceived = number;
                    history.firstOwed = Math.max(history.firstOwed, number + 1);
                    delivered++;
                }
            }
        }

        /** Verifies that a gap was reported after each missing message below {@code end} was published. */
        private void checkMissing(History history, int end) {
            for (int number = history.firstOwed; number < end; number++) {
                if (published.get(number) == history.channel) {
                    assertThat(number).as("lost silently, seed %d", seed).isLessThan(history.publishedAtGap);
                    lost++;
                }
            }
        }
    }
}
