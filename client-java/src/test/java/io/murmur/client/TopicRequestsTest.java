package io.murmur.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests how topics react to the replies of a node that the test controls. */
@Timeout(60)
class TopicRequestsTest {

    private static final ClientReply.Result ACCEPTED = new ClientReply.Published(true, false);
    private static final ClientReply.Result FORBIDDEN = new ClientReply.Failed(new Failure.Forbidden("test"));

    private record Held(ClientRequest request, FakeNode.Peer peer) {
        void reply(ClientReply.Result result) {
            peer.reply(new ClientReply.One(request.id(), 0, result));
        }
    }

    private final FakeCluster cluster = FakeCluster.of(1);
    private final BlockingQueue<Held> requests = new LinkedBlockingQueue<>();

    @AfterEach
    void close() {
        cluster.close();
    }

    private Topic<String> topic(MurmurClient client) {
        for (Class<? extends ClientRequest> type :
                List.of(ClientRequest.Publish.class, ClientRequest.Subscribe.class, ClientRequest.GetMessages.class)) {
            cluster.node(1).when(type, (request, peer) -> requests.add(new Held(request, peer)));
        }
        return client.topic("news", Codec.string());
    }

    private Held expectBatch(long sequence, int messages) throws InterruptedException {
        Held held = requests.take();
        ClientRequest.Publish publish = (ClientRequest.Publish) held.request();
        assertThat(publish.sequence()).isEqualTo(sequence);
        assertThat(publish.messages()).hasSize(messages);
        return held;
    }

    private static ClientReply.Result session(long id) {
        return new ClientReply.Deliveries(id, 0, List.of(), false);
    }

    @Test
    void batchesWaitingMessagesAndResendsABatchThatWasNotAccepted() throws Exception {
        Topic<String> topic = topic(cluster.client(builder -> builder.maxInFlight(2)));
        CompletableFuture<Void> first = topic.publishAsync("1");
        topic.publishAsync("2");
        CompletableFuture<Void> third = topic.publishAsync("3");
        assertThat(topic.publishAsync("4").exceptionNow()).isInstanceOf(OverloadedException.class);

        expectBatch(0, 1).reply(new ClientReply.Published(false, false));
        Held resent = expectBatch(0, 1);
        assertThat(first).isNotDone();
        resent.reply(ACCEPTED);
        expectBatch(1, 2).reply(ACCEPTED);

        third.join();
        assertThat(first).isCompleted();
    }

    @Test
    void reusesSequenceNumbersOnlyIfNoAttemptMayHaveBeenPublished() throws Exception {
        Topic<String> topic = topic(cluster.client());
        CompletableFuture<Void> rejected = topic.publishAsync("1");
        CompletableFuture<Void> unknown = topic.publishAsync("2");

        expectBatch(0, 1).reply(FORBIDDEN);
        expectBatch(0, 1).peer().channel().close();
        expectBatch(0, 1).reply(new ClientReply.Published(false, false));
        topic.publishAsync("3");
        expectBatch(0, 1).reply(FORBIDDEN);
        expectBatch(1, 1);

        assertThat(List.of(rejected, unknown))
                .extracting(future -> ((MurmurException) future.exceptionNow()).effect())
                .containsExactly(MurmurException.Effect.NONE, MurmurException.Effect.UNKNOWN);
    }

    @Test
    void reportsAnOutageOnceAndKeepsSubscribing() throws Exception {
        List<Throwable> errors = new CopyOnWriteArrayList<>();
        CompletableFuture<Subscription> subscription = topic(cluster.client()).subscribeAsync(new TopicListener<>() {
            @Override
            public void onMessage(String channel, String message) {}

            @Override
            public void onError(String name, Throwable error) {
                errors.add(error);
            }
        });
        requests.take().reply(session(7));
        requests.take().reply(session(ClientReply.Deliveries.NO_SESSION));

        requests.take().reply(FORBIDDEN);
        FakeCluster.await(() -> !errors.isEmpty());
        requests.take().reply(FORBIDDEN);

        assertThat(((ClientRequest.Subscribe) requests.take().request()).added())
                .singleElement()
                .matches(filter -> filter.isResumed());
        assertThat(errors).singleElement().isInstanceOf(UnauthorizedException.class);
        assertThat(subscription.join().isClosed()).isFalse();
    }

    @Test
    void subscribeFailsIfNoNodeConfirmsIt() {
        Topic<String> topic = topic(cluster.client(builder -> builder.requestTimeout(Duration.ofMillis(50))));

        assertThatThrownBy(() -> topic.subscribe((channel, message) -> {}))
                .isInstanceOf(ConnectionException.class)
                .hasMessageContaining("no node confirmed the subscription");
    }
}
