package io.murmur.redis.pubsub;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.NodeId;
import io.murmur.peer.PubSubMessage;
import io.murmur.peer.Publication;
import io.murmur.protocol.Message;
import io.murmur.spi.Network;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests a {@link PubSubSender} and a {@link PubSubReceiver} over a network that the test controls. */
class PubSubStreamTest {

    private static final NodeId A = new NodeId(0, 1);
    private static final NodeId B = new NodeId(0, 2);
    private static final int LOSS = -1;
    private static final int WINDOW = PubSubSender.WINDOW_BYTES;

    private final List<Message> inFlight = new ArrayList<>();

    /** The numbers of the delivered publications, and {@link #LOSS} for each reported loss. */
    private final List<Integer> events = new ArrayList<>();

    private final Network network = (to, message) -> inFlight.add(message);
    private final PubSubSender sender =
            new PubSubSender(() -> Set.of(B), network, Runnable::run, 3 * WINDOW, new Random(1));
    private PubSubReceiver receiver = newReceiver();
    private int published;

    private PubSubReceiver newReceiver() {
        return new PubSubReceiver(
                network,
                Runnable::run,
                message -> events.add(ByteBuffer.wrap(message.content()).getInt()),
                node -> events.add(LOSS));
    }

    private void publish(int bytes) {
        sender.publish(new Publication(
                false,
                new byte[1],
                ByteBuffer.allocate(bytes).putInt(published++).array()));
    }

    private void deliver(Message message) {
        switch ((PubSubMessage) message) {
            case PubSubMessage.Data data -> receiver.receive(A, data);
            case PubSubMessage.Heartbeat heartbeat -> receiver.receive(A, heartbeat);
            case PubSubMessage.Ack ack -> sender.acknowledged(B, ack);
            default -> throw new AssertionError(message);
        }
    }

    private void runTicks(int ticks) {
        for (int tick = 0; tick < ticks; tick++) {
            sender.tick(node -> true);
            receiver.tick();
            while (!inFlight.isEmpty()) {
                deliver(inFlight.removeFirst());
            }
        }
    }

    @Test
    void publishersWaitWhileTheWindowIsFull() {
        publish(WINDOW);
        publish(4);
        CompletableFuture<?> capacity = sender.capacity();
        assertThat(capacity).isNotDone();
        assertThat(inFlight).filteredOn(PubSubMessage.Data.class::isInstance).hasSize(1);

        runTicks(3 * PubSubSender.TIMEOUT_TICKS);

        assertThat(capacity).isDone();
        assertThat(events).containsExactly(0, 1);
    }

    @Test
    void publishersWaitForTheLocalEventLoops() {
        List<Runnable> tasks = new ArrayList<>();
        PubSubSender alone = new PubSubSender(Set::of, network, tasks::add, WINDOW, new Random(1));
        alone.publish(new Publication(false, new byte[1], new byte[WINDOW]));
        assertThat(alone.capacity()).isNotDone();

        tasks.removeFirst().run();
        assertThat(alone.capacity()).isDone();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void anUnresponsivePeerStopsBlockingPublishersAndReportsTheLoss(boolean isAlive) {
        publish(WINDOW);
        publish(4);
        for (int tick = 0; tick < (isAlive ? PubSubSender.TIMEOUT_TICKS : PubSubSender.DOWN_TIMEOUT_TICKS); tick++) {
            assertThat(sender.capacity()).isNotDone();
            sender.tick(node -> isAlive);
        }
        publish(4);
        assertThat(sender.capacity()).isDone();

        runTicks(1);
        publish(4);
        runTicks(1);
        assertThat(events).containsExactly(0, LOSS, LOSS, 3);
    }

    @Test
    void reportsTheLossWhenTheQueueOverflows() {
        for (int i = 0; i < 5; i++) {
            publish(WINDOW);
        }
        runTicks(1);

        assertThat(events).containsExactly(0, LOSS, 4);
    }

    @Test
    void reportsTheLossOfTheLastMessage() {
        publish(4);
        inFlight.clear();
        runTicks(3);

        assertThat(events).containsExactly(LOSS);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void reportsLossOnTimeoutUnlessSenderClosedStream(boolean isEnded) {
        publish(WINDOW);
        publish(4);
        CompletableFuture<?> closed = isEnded ? sender.close() : sender.capacity();
        runTicks(2);
        assertThat(closed).isDone();
        for (int tick = 0; tick < 3 * PubSubSender.TIMEOUT_TICKS; tick++) {
            receiver.tick();
        }

        assertThat(events).isEqualTo(isEnded ? List.of(0, 1) : List.of(0, 1, LOSS));
    }

    @Test
    void streamWithoutPublicationsReportsNoLossAndDoesNotDelayShutdown() {
        sender.openStreams();
        sender.tick(node -> false);
        assertThat(inFlight).isEmpty();
        sender.tick(node -> true);
        deliver(inFlight.removeFirst());

        for (int tick = 0; tick < 3 * PubSubSender.TIMEOUT_TICKS; tick++) {
            receiver.tick();
        }

        assertThat(events).isEmpty();
        assertThat(sender.close()).isDone();
    }

    @Test
    void restartedReceiverReportsNoLossForAcknowledgedMessages() {
        publish(4);
        runTicks(1);
        receiver = newReceiver();
        publish(4);
        runTicks(1);

        assertThat(events).containsExactly(0, 1);
    }

    @Test
    void everyGapIsReportedWhenMessagesAreLostDuplicatedAndReordered() {
        Random random = new Random(44);
        while (published < 5_000) {
            publish(4 + random.nextInt(20_000));
            while (!inFlight.isEmpty() && random.nextInt(3) > 0) {
                switch (random.nextInt(20)) {
                    case 0 -> inFlight.removeFirst();
                    case 1 -> deliver(inFlight.getFirst());
                    case 2 -> deliver(inFlight.removeLast());
                    case 3 -> sender.tick(node -> true);
                    default -> deliver(inFlight.removeFirst());
                }
            }
        }
        runTicks(2);
        events.add(published);

        assertThat(events.stream().filter(event -> event != LOSS).toList())
                .hasSizeBetween(2_500, 4_999)
                .isSorted()
                .doesNotHaveDuplicates();
        for (int i = 1; i < events.size(); i++) {
            if (events.get(i - 1) != LOSS) {
                assertThat(events.get(i)).isIn(LOSS, events.get(i - 1) + 1);
            }
        }
    }
}
