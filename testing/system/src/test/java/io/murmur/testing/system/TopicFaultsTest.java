package io.murmur.testing.system;

import static org.assertj.core.api.Assertions.assertThat;

import io.lettuce.core.RedisClient;
import io.lettuce.core.pubsub.RedisPubSubAdapter;
import io.murmur.client.Codec;
import io.murmur.client.MurmurClient;
import io.murmur.client.Topic;
import io.murmur.client.TopicListener;
import io.murmur.fixtures.Await;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Publishes numbered messages while node processes are killed, frozen, cut off and removed. */
@Tag("soak")
@Timeout(900)
class TopicFaultsTest {

    private static final String CHANNEL = "numbers";
    private static final int CLIENTS = 4;
    private static final int BURST = 20;

    /** Fills the window of a frozen node within a few seconds, which blocks the publishers. */
    private static final String PADDING = " ".repeat(1_000);

    private final List<Checker> checkers = new ArrayList<>();
    private final Checker ofRedis = new Checker(false);
    private final List<Throwable> failures = new CopyOnWriteArrayList<>();
    private final AtomicLongArray published = new AtomicLongArray(CLIENTS);
    private volatile boolean isRunning = true;

    /** Checks the messages of one subscriber. A message is the index of its publisher and its number. */
    private static final class Checker implements TopicListener<String> {
        private final boolean isNotifiedOfGaps;
        private final long[] next = new long[CLIENTS];
        private final long[] gapsAtLastMessage = new long[CLIENTS];
        private final List<String> violations = new ArrayList<>();
        private long gaps;
        private long received;
        private long lost;

        Checker(boolean isNotifiedOfGaps) {
            this.isNotifiedOfGaps = isNotifiedOfGaps;
        }

        @Override
        public synchronized void onMessage(String channel, String message) {
            int publisher = message.charAt(0) - '0';
            long number = Long.parseLong(message.substring(2).strip());
            if (number < next[publisher]) {
                violations.add("duplicate or reordered: " + message.strip());
            } else if (number > next[publisher] && isNotifiedOfGaps && gaps == gapsAtLastMessage[publisher]) {
                violations.add("silent loss before " + message.strip());
            }
            lost += number - next[publisher];
            received++;
            next[publisher] = number + 1;
            gapsAtLastMessage[publisher] = gaps;
        }

        @Override
        public synchronized void onMessagesMissed(String name) {
            gaps++;
        }

        synchronized boolean hasReached(long[] numbers) {
            return IntStream.range(0, CLIENTS).allMatch(publisher -> next[publisher] > numbers[publisher]);
        }

        synchronized void verify() {
            System.out.printf("received %d, lost %d, gaps reported %d%n", received, lost, gaps);
            assertThat(violations).isEmpty();
        }
    }

    @Test
    void everyLossIsReportedAndNoMessageIsRepeatedOrReordered(@TempDir Path folder) throws Exception {
        List<MurmurClient> clients = new ArrayList<>();
        try (PeerRelays relays = new PeerRelays(folder);
                Nodes nodes = Nodes.start("topic-faults", relays, "replicas=2");
                RedisClient redis = RedisClient.create("redis://127.0.0.1:" + nodes.respPort(0))) {
            subscribe(redis);
            List<Thread> publishers = new ArrayList<>();
            for (int i = 0; i < CLIENTS; i++) {
                clients.add(nodes.client());
                checkers.add(new Checker(true));
                clients.getLast().topic(CHANNEL, Codec.string()).subscribe(checkers.getLast());
            }
            for (int i = 0; i < CLIENTS; i++) {
                int index = i;
                publishers.add(Thread.ofPlatform().daemon().start(() -> publish(clients.get(index), index)));
            }
            awaitProgress();

            // Each kind of fault hits every node, and therefore every publisher and every subscriber.
            for (int node = 0; node < Nodes.FOUNDERS; node++) {
                nodes.whileKilled(node, this::awaitProgress);
                awaitRecovery();
            }
            for (int node = 0; node < Nodes.FOUNDERS; node++) {
                nodes.whilePaused(node, () -> {
                    Await.elapse(Duration.ofSeconds(3));
                    awaitProgress();
                });
                awaitRecovery();
            }
            for (int node = 0; node < Nodes.FOUNDERS; node++) {
                relays.whileCutOff(node, this::awaitProgress);
                awaitRecovery();
            }
            nodes.awaitReady();
            nodes.requestLeave(busiestNode(nodes));
            Nodes.await(
                    "the node has left",
                    () -> nodes.clusterStatus(0).path("change").isNull());
            awaitProgress();

            isRunning = false;
            for (Thread publisher : publishers) {
                publisher.join();
            }
            System.out.println("failed to publish " + failures.size() + ": "
                    + failures.stream().distinct().toList());
            checkers.forEach(Checker::verify);
            ofRedis.verify();
            assertThat(checkers).allMatch(checker -> checker.lost > 0);
        } finally {
            isRunning = false;
            clients.forEach(MurmurClient::close);
        }
    }

    private void subscribe(RedisClient redis) {
        var connection = redis.connectPubSub();
        connection.addListener(new RedisPubSubAdapter<>() {
            @Override
            public void message(String channel, String message) {
                ofRedis.onMessage(channel, message);
            }
        });
        connection.sync().subscribe(CHANNEL);
    }

    /** Returns whichever of the nodes 1 and 2 has more subscribers. */
    private static int busiestNode(Nodes nodes) {
        long[] counts = new long[Nodes.FOUNDERS];
        for (int node = 1; node < Nodes.FOUNDERS; node++) {
            try (RedisClient redis = RedisClient.create("redis://127.0.0.1:" + nodes.clusterModePort(node))) {
                counts[node] = redis.connect().sync().pubsubNumsub(CHANNEL).getOrDefault(CHANNEL, 0L);
            }
        }
        System.out.println("subscribers: " + counts[1] + " and " + counts[2]);
        return counts[1] >= counts[2] ? 1 : 2;
    }

    /** Publishes bursts of consecutive numbers. */
    private void publish(MurmurClient client, int index) {
        Topic<String> topic = client.topic(CHANNEL, Codec.string());
        while (isRunning) {
            List<CompletableFuture<Void>> burst = IntStream.range(0, BURST)
                    .mapToObj(i -> topic.publishAsync(index + " " + published.getAndIncrement(index) + PADDING))
                    .toList();
            burst.forEach(future -> future.exceptionally(failure -> {
                        failures.add(failure);
                        return null;
                    })
                    .join());
            Await.elapse(Duration.ofMillis(50));
        }
    }

    /** Waits until the Java subscribers receive new messages of every publisher. */
    private void awaitProgress() {
        awaitProgress(checkers);
    }

    /** Also waits for the Redis subscriber, which cannot move to another node. */
    private void awaitRecovery() {
        awaitProgress(List.of(ofRedis));
        awaitProgress();
    }

    private void awaitProgress(List<Checker> subscribers) {
        long[] targets = IntStream.range(0, CLIENTS)
                .mapToLong(i -> published.get(i) + 5 * BURST)
                .toArray();
        Nodes.await(
                "the subscribers receive new messages",
                () -> subscribers.stream().allMatch(checker -> checker.hasReached(targets)));
    }
}
