package io.murmur.redis.pubsub;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import io.murmur.model.NodeId;
import io.murmur.peer.PubSubMessage;
import io.murmur.protocol.MemoryQuota;
import io.murmur.protocol.Message;
import io.murmur.redis.session.Subscriptions.Kind;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests the counts that node A reports to node B over a simulated network. */
class SubscriberCountsTest {

    private static final NodeId A = new NodeId(1, 1);
    private static final NodeId B = new NodeId(2, 2);

    /** The long name reaches the rate limit. */
    private static final List<String> NAMES = List.of("a", "b", "c", "d", "e", "f", "g", "h".repeat(256 << 10));

    private final List<Message> inFlight = new ArrayList<>();
    private final MemoryQuota quota = MemoryQuota.forConnections(16 << 20);
    private SubscriberCounts sender = start(B, 0);
    private SubscriberCounts receiver = start(A, 0);

    private SubscriberCounts start(NodeId peer, long firstSequence) {
        return new SubscriberCounts(() -> Set.of(peer), (to, message) -> inFlight.add(message), firstSequence, quota);
    }

    private void deliver(Message message) {
        if (message instanceof PubSubMessage.Counts counts) {
            receiver.receive(A, counts);
        } else {
            sender.resend();
        }
    }

    private void deliverAll() {
        while (!inFlight.isEmpty()) {
            deliver(inFlight.removeFirst());
        }
    }

    private void run(int ticks) {
        for (int i = 0; i < ticks; i++) {
            sender.tick();
            receiver.tick();
            deliverAll();
        }
    }

    static IntStream seeds() {
        return IntStream.range(0, 50);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void convergesAfterLossDuplicationReorderingAndRestarts(int seed) {
        Random random = new Random(seed);
        Multiset<String> expected = HashMultiset.create();
        for (int step = 1; step <= 300; step++) {
            int action = random.nextInt(100);
            if (action < 35) {
                String name = NAMES.get(random.nextInt(NAMES.size()));
                expected.setCount(name, random.nextInt(3));
                sender.setLocal(Kind.CHANNEL, name, expected.count(name));
            } else if (action < 55) {
                sender.tick();
                receiver.tick();
            } else if (action == 55) {
                sender = start(B, step * 1_000L);
                expected.clear();
            } else if (action == 56) {
                receiver = start(A, 0);
            } else if (!inFlight.isEmpty()) {
                int index = action < 60 ? random.nextInt(inFlight.size()) : 0;
                Message message = action == 60 ? inFlight.get(index) : inFlight.remove(index);
                if (action < 96) {
                    deliver(message);
                }
            }
        }

        deliverAll();
        run(PubSubSender.TIMEOUT_TICKS);

        assertThat(receiver.remote(Kind.CHANNEL).equals(expected)).isTrue();
    }

    @Test
    void reportsChangeImmediatelyAndIsSilentWithoutSubscribers() {
        sender.setLocal(Kind.PATTERN, "*", 2);
        deliverAll();
        assertThat(receiver.remote(Kind.PATTERN)).containsExactly("*", "*");

        sender.setLocal(Kind.PATTERN, "*", 0);
        deliverAll();
        assertThat(receiver.remote(Kind.PATTERN)).isEmpty();

        IntStream.range(0, 100).forEach(i -> sender.tick());
        assertThat(inFlight).isEmpty();
    }

    @Test
    void keepsCountsOfLiveNodeAndForgetsThoseOfSilentOne() {
        sender.setLocal(Kind.CHANNEL, "news", 1);
        run(3 * PubSubSender.TIMEOUT_TICKS);
        assertThat(receiver.remote(Kind.CHANNEL)).containsExactly("news");

        IntStream.range(0, PubSubSender.TIMEOUT_TICKS).forEach(i -> receiver.tick());

        assertThat(receiver.remote(Kind.CHANNEL)).isEmpty();
    }

    @Test
    void keepsCountsDuringAResend() {
        IntStream.range(0, 20_000).forEach(i -> sender.setLocal(Kind.CHANNEL, "channel " + i, 1));
        run(10);
        sender.tick();
        sender.setLocal(Kind.CHANNEL, "channel 0", 0);
        inFlight.clear();

        for (int tick = 0; tick < PubSubSender.TIMEOUT_TICKS; tick++) {
            run(1);
            assertThat(receiver.remote(Kind.CHANNEL).size()).isBetween(19_999, 20_000);
        }
        assertThat(receiver.remote(Kind.CHANNEL).size()).isEqualTo(19_999);
    }

    @Test
    void spreadsManyChangesOverTime() {
        IntStream.range(0, 20_000).forEach(i -> sender.setLocal(Kind.CHANNEL, "channel " + i, 1));
        deliverAll();
        assertThat(receiver.remote(Kind.CHANNEL).size()).isBetween(1_000, 5_000);

        run(10);

        assertThat(receiver.remote(Kind.CHANNEL).size()).isEqualTo(20_000);
    }

    @Test
    void limitsTheNamesOfAnotherNodeAndCountsThemAgainWhenTheyFit() {
        List<String> names =
                IntStream.range(0, 200).mapToObj(i -> i + "x".repeat(60_000)).toList();
        names.forEach(name -> sender.setLocal(Kind.CHANNEL, name, 1));
        run(50);
        assertThat(receiver.remote(Kind.CHANNEL).size()).isEqualTo(139);
        assertThat(quota.usedBytes()).isBetween(139L * 60_000, 8L << 20);

        names.subList(0, 100).forEach(name -> sender.setLocal(Kind.CHANNEL, name, 0));
        run(100);
        assertThat(receiver.remote(Kind.CHANNEL).equals(HashMultiset.create(names.subList(100, 200))))
                .isTrue();

        IntStream.range(0, PubSubSender.TIMEOUT_TICKS).forEach(i -> receiver.tick());
        assertThat(quota.usedBytes()).isZero();
    }
}
