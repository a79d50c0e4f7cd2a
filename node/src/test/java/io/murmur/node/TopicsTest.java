package io.murmur.node;

import static io.murmur.node.RecordingListener.GAP;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.util.concurrent.Uninterruptibles;
import io.murmur.client.CacheOptions;
import io.murmur.client.Codec;
import io.murmur.client.ConnectionException;
import io.murmur.client.InvalidRequestException;
import io.murmur.client.MurmurClient;
import io.murmur.client.Subscription;
import io.murmur.client.Topic;
import io.murmur.fixtures.Await;
import io.murmur.fixtures.RespClient;
import io.murmur.model.Limits;
import io.murmur.peer.PubSubMessage;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.pubsub.ChannelFilter;
import io.murmur.protocol.pubsub.TopicMessage;
import io.murmur.redis.session.ServerMode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Tests publish/subscribe between Java clients and Redis clients on two nodes. */
@Timeout(120)
class TopicsTest {

    @RegisterExtension
    static final SharedCluster CLUSTER = new SharedCluster("a", "b");

    private final RecordingListener<Object> events = new RecordingListener<>();
    private TestCluster cluster;
    private MurmurClient client;
    private RespClient redis;

    @BeforeEach
    void connect() throws Exception {
        cluster = CLUSTER.get();
        client = cluster.client();
        redis = new RespClient(cluster.node("a").respPort());
    }

    @AfterEach
    void disconnect() throws IOException {
        redis.close();
        client.close();
    }

    private Topic<String> topic(String name) {
        return client.topic(name, Codec.string());
    }

    /** Returns the sum of the last number in each node's reply to a command. */
    private long sumOnAllNodes(String... command) {
        return cluster.nodes().stream().mapToLong(node -> count(node, command)).sum();
    }

    /** Uses the cluster-mode port, which counts only the node's own subscribers. */
    private static long count(Node node, String... command) {
        try (RespClient connection =
                new RespClient(Objects.requireNonNull(node.resp()).server().port(ServerMode.CLUSTER))) {
            Object reply = connection.call(command);
            return (Long) Objects.requireNonNull(reply instanceof List<?> list ? list.getLast() : reply);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static long deadline() {
        return System.nanoTime() + TimeUnit.SECONDS.toNanos(30);
    }

    private static ClientReply.Result call(RawConnection connection, ClientRequest request) throws IOException {
        connection.send(request);
        return ((ClientReply.One) Objects.requireNonNull(connection.receive())).result();
    }

    private static boolean isSubscribed(RawConnection connection, ClientRequest subscribe) {
        try {
            return call(connection, subscribe) instanceof ClientReply.Deliveries;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Publishes the numbers from {@code first} to {@code last}, as one attempt of a publisher does. */
    private void publishRaw(String node, String channel, long first, long last) throws IOException {
        List<TopicMessage> messages = LongStream.rangeClosed(first, last)
                .mapToObj(number -> new TopicMessage(
                        false, channel.getBytes(UTF_8), Codec.decimal().encode(number)))
                .toList();
        try (RawConnection connection = RawConnection.connectAsClient(cluster.port(node))) {
            assertThat(call(
                            connection,
                            new ClientRequest.Publish(1, 0, deadline(), channel.hashCode(), first, messages)))
                    .isEqualTo(new ClientReply.Published(true, false));
        }
    }

    @Test
    void exchangesMessagesWithRedisClients() throws Exception {
        RecordingListener<String> matching = new RecordingListener<>();
        RecordingListener<String> sharded = new RecordingListener<>();
        Subscription subscription = topic("née").subscribe(events);
        client.topics("né*", Codec.string()).subscribe(matching);
        client.shardedTopic("née", Codec.string()).subscribe(sharded);
        String name = new String("née".getBytes(UTF_8), ISO_8859_1);
        redis.execute("SUBSCRIBE", name);
        redis.execute("SSUBSCRIBE", name);

        topic("née").publish("1");
        client.shardedTopic("née", Codec.string()).publish("2");
        assertThat(redis.receive()).isEqualTo("[\"message\", \"" + name + "\", \"1\"]");
        assertThat(redis.receive()).isEqualTo("[\"smessage\", \"" + name + "\", \"2\"]");
        assertThat(List.of(events.next(), matching.next(), sharded.next())).containsExactly("née 1", "née 1", "née 2");

        assertThat(sumOnAllNodes("PUBSUB", "NUMSUB", name)).isEqualTo(2);
        assertThat(sumOnAllNodes("SPUBLISH", name, "3")).isEqualTo(2);
        assertThat(sumOnAllNodes("PUBLISH", name, "4")).isEqualTo(3);
        assertThat(List.of(sharded.next(), sharded.next())).containsOnly("née 3");
        assertThat(List.of(events.next(), events.next(), matching.next(), matching.next()))
                .containsOnly("née 4");

        subscription.close();
        topic("née").publish("5");
        assertThat(matching.next()).isEqualTo("née 5");
        assertThat(events.isEmpty()).isTrue();
        Await.until("only the Redis client subscribes", () -> sumOnAllNodes("PUBSUB", "NUMSUB", name) == 1);
    }

    /** A subscriber for each listener would multiply the memory of the messages that wait for an event loop. */
    @Test
    void listenersOfOneClientCountAsOneSubscriberUntilTheLastIsClosed() throws Exception {
        List<CompletableFuture<Subscription>> others = IntStream.range(0, 2_000)
                .mapToObj(i -> topic("shared").subscribeAsync((channel, message) -> {}))
                .toList();
        Subscription last = topic("shared").subscribe(events);
        assertThat(sumOnAllNodes("PUBSUB", "NUMSUB", "shared")).isOne();

        others.forEach(other -> other.join().close());
        // The node applies the removals before it confirms a later subscription.
        topic("later").subscribe(events);
        topic("shared").publish("1");
        assertThat(events.next()).isEqualTo("shared 1");

        last.close();
        Await.until("the node forgets the topic", () -> sumOnAllNodes("PUBSUB", "NUMSUB", "shared") == 0);
    }

    @Test
    void receivesTheKeyspaceNotificationsOfTheSelectedCache() throws Exception {
        String cache = CLUSTER.newCache();
        RecordingListener<String> ofDefaultCache = new RecordingListener<>();
        client.keyspaceNotifications(cache, "__keyevent@0__:*", Codec.string()).subscribe(events);
        // The messages of earlier tests may still be in flight, so this must not match their channels.
        client.topics("[_e]*", Codec.string()).subscribe(ofDefaultCache);
        redis.run("SELECT " + cache);
        redis.run("CONFIG SET notify-keyspace-events E$");

        redis.run("SET k v");
        redis.run("PUBLISH end 1");

        assertThat(events.next()).isEqualTo("__keyevent@0__:set k");
        assertThat(ofDefaultCache.next()).isEqualTo("end 1");
    }

    @Test
    void deliversInOrderOnThousandsOfTopics() throws Exception {
        int topics = 3_000;
        int rounds = 7;
        List<List<Long>> received = new ArrayList<>();
        List<CompletableFuture<?>> futures = new ArrayList<>();
        CountDownLatch remaining = new CountDownLatch(topics * rounds);
        for (int i = 0; i < topics; i++) {
            List<Long> numbers = new CopyOnWriteArrayList<>();
            received.add(numbers);
            futures.add(client.topic("many-" + i, Codec.decimal()).subscribeAsync((channel, number) -> {
                numbers.add(number);
                remaining.countDown();
            }));
        }
        futures.forEach(CompletableFuture::join);

        for (long round = 0; round < rounds; round++) {
            futures.clear();
            for (int i = 0; i < topics; i++) {
                futures.add(client.topic("many-" + i, Codec.decimal()).publishAsync(round));
            }
            futures.forEach(CompletableFuture::join);
        }

        remaining.await();
        assertThat(received).containsOnly(LongStream.range(0, rounds).boxed().toList());
    }

    @Test
    void slowListenerLosesLargeMessagesWithoutAffectingOthers() throws Exception {
        Topic<Integer> large = client.topic(
                "large",
                Codec.of(
                        number -> ByteBuffer.allocate(Limits.VALUE_CEILING_BYTES)
                                .putInt(number)
                                .array(),
                        bytes -> ByteBuffer.wrap(bytes).getInt()));
        CountDownLatch release = new CountDownLatch(1);
        RecordingListener<Integer> slow = new RecordingListener<>() {
            @Override
            public void onMessage(String channel, Integer message) {
                super.onMessage(channel, message);
                Uninterruptibles.awaitUninterruptibly(release);
            }
        };
        large.subscribe(slow);
        large.subscribe(events);

        for (int i = 0; i < 10; i++) {
            large.publish(i);
            assertThat(events.next()).isEqualTo("large " + i);
            if (i == 0) {
                assertThat(slow.next()).isEqualTo("large 0");
            }
        }
        release.countDown();

        assertThat(List.of(slow.next(), slow.next())).containsExactly(GAP, "large 9");
    }

    @Test
    void blockedListenersDoNotDelayOthersAndEndWithTheClient() throws Exception {
        int count = 40;
        List<Thread> threads = new CopyOnWriteArrayList<>();
        List<Subscription> subscriptions = IntStream.range(0, count)
                .mapToObj(i -> topic("blocked").subscribe((channel, message) -> {
                    // This would throw on the event loop.
                    topic("started").publish(message);
                    threads.add(Thread.currentThread());
                    try {
                        new CountDownLatch(1).await();
                    } catch (InterruptedException e) {
                        Thread.currentThread().interrupt();
                    }
                }))
                .toList();
        topic("blocked").publish("1");
        Await.until("all listeners run", () -> threads.size() == count);

        client.close();

        for (Thread thread : threads) {
            thread.join();
        }
        assertThat(subscriptions).isNotEmpty().allMatch(Subscription::isClosed);
        Await.until("the node forgets the client", () -> sumOnAllNodes("PUBSUB", "NUMSUB", "blocked") == 0);
        assertThatThrownBy(() -> topic("blocked").publish("2")).isInstanceOf(ConnectionException.class);
        assertThatThrownBy(() -> topic("blocked").subscribe(events)).isInstanceOf(ConnectionException.class);
    }

    @Test
    void reportsUndecodableMessagesAndListenerExceptionsAndContinues() throws Exception {
        RecordingListener<Long> listener = new RecordingListener<>() {
            @Override
            public void onMessage(String channel, Long message) {
                super.onMessage(channel, 6 / message);
            }
        };
        client.topic("numbers", Codec.decimal()).subscribe(listener);

        for (String message : List.of("x", "0", "2")) {
            redis.execute("PUBLISH", "numbers", message);
        }

        assertThat(listener.next()).contains("UndecodableValueException", "cannot decode", "topic 'numbers'");
        assertThat(listener.next()).startsWith("numbers java.lang.ArithmeticException");
        assertThat(listener.next()).isEqualTo("numbers 3");
    }

    @Test
    void rejectsOversizedMessagesAndPatterns() {
        assertThatThrownBy(() -> client.topic("big", Codec.bytes()).publish(new byte[Limits.VALUE_CEILING_BYTES + 1]))
                .isInstanceOf(InvalidRequestException.class)
                .hasMessageContaining("topic 'big' has 8.0 MiB (8,388,609 B)");
        assertThatThrownBy(() -> client.topics("*".repeat(1025), Codec.bytes()))
                .isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void dropsRetriedMessagesAndReportsSkippedAndLateOnes() throws Exception {
        topic("retried").subscribe(events);
        redis.run("SUBSCRIBE retried");

        publishRaw("a", "retried", 0, 1);
        publishRaw("b", "retried", 0, 2);
        publishRaw("b", "retried", 4, 4);

        for (int number : List.of(0, 1, 2, 4)) {
            assertThat(redis.receive()).endsWith("\"" + number + "\"]");
            if (number == 4) {
                assertThat(events.next()).isEqualTo(GAP);
            }
            assertThat(events.next()).isEqualTo("retried " + number);
        }
        publishRaw("b", "retried", 3, 3);
        assertThat(events.next()).isEqualTo(GAP);
        assertThat(redis.isClosed()).isTrue();
    }

    @Test
    void nodeDropsTheMessagesOfAClientThatDoesNotPoll() throws Exception {
        topic("unpolled").subscribe((channel, message) -> events.onMessage(channel, message.length()));
        ChannelFilter filter = new ChannelFilter(7, ChannelFilter.Kind.CHANNEL, "unpolled".getBytes(UTF_8), "", false);
        try (RawConnection stalled = RawConnection.connectAsClient(cluster.port("a"))) {
            ClientRequest subscribe = new ClientRequest.Subscribe(1, 0, deadline(), 0, List.of(), List.of(filter));
            Await.until("the node accepts subscriptions", () -> isSubscribed(stalled, subscribe));
            long session = ((ClientReply.Deliveries) call(stalled, subscribe)).session();
            String content = "x".repeat(Limits.VALUE_CEILING_BYTES);
            for (int i = 0; i < 8; i++) {
                redis.execute("PUBLISH", "unpolled", content);
                assertThat(events.next()).isEqualTo("unpolled " + content.length());
            }

            var polled =
                    (ClientReply.Deliveries) call(stalled, new ClientRequest.GetMessages(2, 0, deadline(), session, 0));
            assertThat(polled.deliveries()).singleElement().matches(gap -> gap.message() == null);
            var unknown = (ClientReply.Deliveries)
                    call(stalled, new ClientRequest.GetMessages(3, 0, deadline(), ~session, 0));
            assertThat(unknown.session()).isEqualTo(ClientReply.Deliveries.NO_SESSION);
        }
    }

    @Test
    void subscriptionSurvivesALossBetweenNodesAndTheStopOfItsNode() throws Exception {
        topic("moving").subscribe(events);
        boolean isOnA = count(cluster.node("a"), "PUBSUB", "NUMSUB", "moving") == 1;
        Node own = cluster.node(isOnA ? "a" : "b");
        Node other = cluster.node(isOnA ? "b" : "a");

        // The stream ends here, or its timeout would report another gap.
        other.shardLinks().send(own.self(), new PubSubMessage.Heartbeat(1, 1_000, 0, true));
        assertThat(events.next()).isEqualTo(GAP);
        count(other, "PUBLISH", "moving", "1");
        assertThat(events.nextAfterGaps()).isEqualTo("moving 1");

        cluster.stop(isOnA ? "a" : "b");
        assertThat(events.next()).isEqualTo(GAP);
        topic("moving").publish("2");
        assertThat(events.nextAfterGaps()).isEqualTo("moving 2");
    }

    @Test
    void worksWithoutARedisPort(@TempDir Path folder) throws Exception {
        try (TestCluster single = TestCluster.formedAndStopped(folder, Map.of("resp.enabled", "false"), "c")) {
            single.start("c");
            single.awaitConnected();
            try (MurmurClient other = single.client()) {
                Topic<String> news = other.topic("news", Codec.string());
                other.alterCache("default", CacheOptions.defaults().keyspaceEvents(""));
                other.alterCache("default", CacheOptions.defaults().keyspaceEvents("E$"));
                other.topics("*", Codec.string()).subscribe(events);
                news.publish("2");
                TestCluster.strings(other).put("k", "v");

                assertThat(List.of(events.next(), events.next())).containsExactly("news 2", "__keyevent@0__:set k");
            }
        }
    }
}
