package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.client.Codec;
import io.murmur.client.MurmurClient;
import io.murmur.client.QueueHandler;
import io.murmur.client.QueueMessage;
import io.murmur.client.QueueView;
import io.murmur.client.QueueWorker;
import io.murmur.client.RequestObserver;
import io.murmur.client.WorkerOptions;
import io.murmur.fixtures.Await;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests the queue worker of the Java client. */
@Timeout(120)
@SuppressWarnings("try")
class QueueWorkerTest {

    private static final Duration HOUR = Duration.ofHours(1);

    @RegisterExtension
    static final SharedCluster CLUSTER = new SharedCluster("a");

    private final MurmurClient client = CLUSTER.get().client();
    private final QueueView<String> queue = TestCluster.strings(client).queueView("queue", Codec.string(), HOUR);
    private final List<String> started = new CopyOnWriteArrayList<>();
    private final CountDownLatch mayEnd = new CountDownLatch(1);

    QueueWorkerTest() throws Exception {}

    @AfterEach
    void close() {
        mayEnd.countDown();
        client.close();
    }

    private void block(QueueMessage<String> message) throws InterruptedException {
        started.add(message.body());
        mayEnd.await();
    }

    @Test
    void takesNoMoreMessagesThanItHasHandlersAndFinishesThemOnClose() {
        queue.sendAll(List.of("1", "2", "3", "4", "5"));
        QueueWorker worker = queue.work(this::block, WorkerOptions.defaults().concurrency(3));
        Await.until("three handlers run", () -> started.size() == 3);

        Thread closing = Thread.ofPlatform().start(worker::close);
        Await.until("close waits", () -> closing.getState() == Thread.State.WAITING);
        assertThat(queue.inFlightCount()).isEqualTo(3);
        mayEnd.countDown();
        worker.close();

        assertThat(started).containsExactlyInAnyOrder("1", "2", "3");
        assertThat(queue.size()).isEqualTo(2);
    }

    @Test
    void extendsMessageBeyondItsVisibilityTimeout() throws InterruptedException {
        QueueView<String> brief =
                TestCluster.strings(client).queueView("queue", Codec.string(), Duration.ofMillis(1500));
        brief.send("long");
        try (QueueWorker worker = brief.work(this::block)) {
            Await.until("the handler runs", () -> !started.isEmpty());

            assertThat(brief.receive(Duration.ofMillis(2500))).isEmpty();
            mayEnd.countDown();
        }
        assertThat(queue.size()).isZero();
    }

    @Test
    void delaysMessageAfterAFailureAndContinuesWithOthers() {
        queue.sendAll(List.of("bad", "good"));
        QueueHandler<String> handler = message -> {
            started.add(message.body());
            assertThat(message.body()).isEqualTo("good");
        };
        try (QueueWorker worker = queue.work(handler, WorkerOptions.defaults().backoff(HOUR, HOUR))) {
            Await.until("one is left", () -> queue.size() == 1);
        }

        assertThat(started).containsExactly("bad", "good");
        assertThat(queue.delayedCount()).isOne();
    }

    @Test
    void interruptsHandlerAfterTheStopTimeout() {
        queue.send("stuck");
        try (QueueWorker worker = queue.work(
                this::block,
                WorkerOptions.defaults().stopTimeout(Duration.ofMillis(1)).backoff(HOUR, HOUR))) {
            Await.until("the handler runs", () -> !started.isEmpty());
        }

        Await.until("the message is released", () -> queue.delayedCount() == 1);
    }

    @Test
    void endsWithItsClient() {
        queue.work(this::block);
        assertThat(hasWorkerThread()).isTrue();

        client.close();

        Await.until("the worker ends", () -> !hasWorkerThread());
    }

    private static boolean hasWorkerThread() {
        return Thread.getAllStackTraces().keySet().stream()
                .anyMatch(thread -> thread.getName().equals("murmur-queue-worker"));
    }

    @Test
    void passesTheSendersTraceToTheObserver() throws Exception {
        List<Optional<String>> traces = new CopyOnWriteArrayList<>();
        RequestObserver observer = new RequestObserver() {
            @Override
            public Observation onStart(String operation, String cache) {
                return _ -> {};
            }

            @Override
            public String traceParent() {
                return "sender";
            }

            @Override
            public Observation onMessage(String cache, @Nullable String traceParent) {
                return _ -> traces.add(Optional.ofNullable(traceParent));
            }
        };
        try (MurmurClient traced = MurmurClient.builder()
                .seed("127.0.0.1:" + CLUSTER.get().port("a"))
                .observer(observer)
                .build()) {
            QueueView<String> view = TestCluster.strings(traced).queueView("queue", Codec.string());
            queue.send("untraced");
            view.send("now");
            view.send("later", Duration.ofMillis(1));
            try (QueueWorker worker = view.work(message -> started.add(message.body()))) {
                Await.until("all are acknowledged", () -> queue.size() == 0);
            }
        }

        assertThat(started).containsExactly("untraced", "now", "later");
        assertThat(traces).containsExactly(Optional.empty(), Optional.of("sender"), Optional.of("sender"));
    }
}
