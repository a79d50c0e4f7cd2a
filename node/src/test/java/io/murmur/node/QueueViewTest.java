package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.client.Cache;
import io.murmur.client.Codec;
import io.murmur.client.InvalidRequestException;
import io.murmur.client.MurmurClient;
import io.murmur.client.QueueMessage;
import io.murmur.client.QueueOptions;
import io.murmur.client.QueueView;
import io.murmur.client.RequestOptions;
import io.murmur.fixtures.RespClient;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests the delays, dead letters and batches of the Java client's queues, together with a Redis client. */
@Timeout(60)
class QueueViewTest {
    private static final Codec<String> TEXT = Codec.string();
    private static final Duration HOUR = Duration.ofHours(1);
    private static final Duration MOMENT = Duration.ofMillis(50);
    private static final RequestOptions PATIENT = RequestOptions.defaults().timeout(Duration.ofMinutes(1));

    @RegisterExtension
    static final SharedCluster CLUSTER = new SharedCluster("a", "b");

    private MurmurClient client;
    private Cache<String, String> cache;
    private RespClient redis;
    private QueueView<String> queue;
    private QueueView<String> failed;

    @SuppressWarnings("NullAway.Init")
    QueueViewTest() {}

    @BeforeEach
    void connect() throws Exception {
        client = CLUSTER.get().client();
        cache = client.cache("default", TEXT, TEXT);
        redis = new RespClient(CLUSTER.get().node("b").respPort());
        queue = view("queue", QueueOptions.defaults().visibilityTimeout(HOUR));
        failed = view("failed", QueueOptions.defaults());
    }

    @AfterEach
    void close() throws Exception {
        redis.close();
        client.close();
    }

    private QueueView<String> view(String key, QueueOptions options) {
        return cache.queueView(key, TEXT, options).withOptions(PATIENT);
    }

    @Test
    void redisWorkersReceiveDelayedMessagesOnlyWhenTheyAreDue() throws Exception {
        queue.sendAll(List.of("retry-later", "retry-soon"), HOUR.negated());
        List<QueueMessage<String>> retries = queue.receive(2, HOUR);
        assertThat(queue.release(retries.get(0), HOUR)).isTrue();
        queue.send("later", HOUR);
        for (String command : List.of(
                "XREADGROUP GROUP workers w STREAMS queue >",
                "XCLAIM queue workers w 0 " + retries.get(0).id())) {
            assertThat(redis.run(command)).doesNotContain("later", "error");
        }

        queue.send("soon", MOMENT);
        assertThat(redis.run("XREADGROUP GROUP workers w BLOCK 0 STREAMS queue >"))
                .contains("soon")
                .doesNotContain("later");
        queue.release(retries.get(1), MOMENT);
        assertThat(redis.run("XREADGROUP GROUP workers w BLOCK 0 CLAIM 3600000 STREAMS queue >"))
                .contains("retry-soon");
        for (String command :
                List.of("XAUTOCLAIM queue workers w 0 0", "XREADGROUP GROUP workers w CLAIM 0 STREAMS queue >")) {
            assertThat(redis.run(command)).contains("soon").doesNotContain("later");
        }
        assertThat(List.of(queue.size(), queue.inFlightCount(), queue.delayedCount()))
                .containsExactly(4L, 2L, 2L);
        assertThat(redis.run("XGROUP CREATE queue murmur:delayed 0")).contains("reserved");
    }

    @Test
    void copiesAndDumpsKeepDelayedMessages() throws Exception {
        List<String> bodies =
                IntStream.range(0, 300).mapToObj(i -> i + "x".repeat(5 * i)).toList();
        queue.sendAll(List.of("retry-later", "retry-soon"));
        List<QueueMessage<String>> retries = queue.receive(2, HOUR);
        queue.release(retries.get(0), HOUR);
        queue.release(retries.get(1), MOMENT);
        queue.sendAll(bodies, MOMENT);
        queue.send("later", HOUR);

        redis.run("COPY queue copied");
        redis.execute("EVAL", "redis.call('RESTORE', 'restored', 0, redis.call('DUMP', 'queue'))", "0");
        cache.delete("queue");

        assertThat(queue.size()).isZero();
        for (String key : List.of("copied", "restored")) {
            QueueView<String> copy = view(key, QueueOptions.defaults().visibilityTimeout(HOUR));
            List<String> received = new ArrayList<>();
            while (received.size() <= bodies.size()) {
                copy.receive(1000, HOUR).forEach(message -> received.add(message.body()));
            }
            assertThat(received.remove("retry-soon")).isTrue();
            assertThat(received).isEqualTo(bodies);
            assertThat(copy.delayedCount()).isEqualTo(2);
            assertThat(redis.run("XINFO GROUPS " + key)).doesNotContain("murmur:delayed");
        }
    }

    @Test
    void movesUndecodableAndAbandonedMessagesToTheDeadLetterQueue() throws Exception {
        QueueOptions options =
                QueueOptions.defaults().visibilityTimeout(Duration.ofMillis(1)).maxDeliveries(2, failed);
        QueueView<Long> numbers =
                cache.queueView("queue", Codec.decimal(), options).withOptions(PATIENT);
        redis.run("XADD queue * trace 7 body text");
        numbers.receive(HOUR);
        QueueMessage<Long> last = numbers.receive(HOUR).orElseThrow();
        assertThatThrownBy(last::body).isInstanceOf(InvalidRequestException.class);
        numbers.release(last);

        assertThat(numbers.receive(Duration.ZERO)).isEmpty();
        numbers.deadLetter(last);

        assertThat(numbers.size()).isZero();
        assertThat(redis.run("XRANGE failed - +")).contains("trace");
        assertThat(failed.receive(10, HOUR))
                .map(message -> message.body() + message.deliveryCount())
                .containsExactly("text1");
    }

    @Test
    void unusableDeadLetterQueueLosesNoMessageAndBlocksNoOther() throws Exception {
        QueueView<String> limited =
                view("queue", QueueOptions.defaults().visibilityTimeout(HOUR).maxDeliveries(1, failed));
        cache.put("failed", "text");
        limited.sendAll(List.of("a", "b", "c"));
        assertThat(limited.releaseAll(limited.receive(2, HOUR))).isEqualTo(2);

        assertThatThrownBy(() -> limited.receive(HOUR))
                .isInstanceOf(InvalidRequestException.class)
                .hasMessageContaining("failed");
        List<QueueMessage<String>> others = limited.receive(2, HOUR);
        assertThat(others).map(QueueMessage::body).containsExactly("c");

        cache.delete("failed");
        limited.deadLetter(others.getFirst());
        assertThat(List.of(limited.size(), failed.size())).containsExactly(2L, 1L);
    }

    @Test
    void transactionAcknowledgesAMessageAndSendsDelayedOnes() throws Exception {
        queue.send("order");
        QueueMessage<String> order = queue.receive(HOUR).orElseThrow();

        for (int attempt = 0; attempt < 2; attempt++) {
            client.transaction(PATIENT, tx -> {
                if (tx.acknowledge(queue, order)) {
                    tx.send(queue, "reminder", HOUR);
                    tx.send(queue, "invoice", MOMENT);
                }
            });
        }

        assertThat(queue.receive(10, HOUR)).map(QueueMessage::body).containsExactly("invoice");
        assertThat(List.of(queue.size(), queue.delayedCount())).containsExactly(2L, 1L);
    }

    @Test
    void rejectsInvalidOptions() {
        QueueOptions options = QueueOptions.defaults().maxDeliveries(1, failed);
        assertThatThrownBy(() -> view("failed", options)).hasMessageContaining("another queue");
        assertThatThrownBy(() -> client.cache("other", TEXT, TEXT).queueView("queue", TEXT, options))
                .hasMessageContaining("another queue");
        assertThatThrownBy(() -> options.maxDeliveries(0, failed)).hasMessageContaining("at least 1");
        assertThatThrownBy(() -> queue.send("a", Duration.ofSeconds(Long.MAX_VALUE)))
                .hasMessageContaining("36,525");
    }

    @Test
    void batchesHaveHundredsOfMessages() throws Exception {
        assertMovesOneBatch(500);
    }

    @Test
    @Tag("soak")
    void batchesHaveTenThousandMessages() throws Exception {
        assertMovesOneBatch(10_000);
    }

    private void assertMovesOneBatch(int count) throws Exception {
        QueueView<String> limited =
                view("queue", QueueOptions.defaults().visibilityTimeout(HOUR).maxDeliveries(1, failed));
        List<String> bodies =
                IntStream.range(0, count).mapToObj(Integer::toString).toList();
        limited.sendAll(bodies);
        List<QueueMessage<String>> messages = limited.receive(Integer.MAX_VALUE, HOUR);
        assertThat(limited.extendAll(messages.subList(0, 200))).isEqualTo(200);
        assertThat(limited.releaseAll(messages)).isEqualTo(bodies.size());

        assertThat(limited.receive(Integer.MAX_VALUE, Duration.ZERO)).isEmpty();
        assertThat(failed.receive(Integer.MAX_VALUE, HOUR).stream()
                        .map(QueueMessage::body)
                        .toList())
                .isEqualTo(bodies);
    }

    @Test
    void eachConcurrentCallerGetsItsOwnResult() throws Exception {
        int threads = 40;
        // Together the bodies exceed one batch.
        IntFunction<String> body = i -> i + "x".repeat(50_000);
        List<String> ids = concurrently(threads, i -> () -> queue.send(body.apply(i)));
        List<QueueMessage<String>> messages =
                concurrently(threads, i -> () -> queue.receive(Duration.ZERO).orElseThrow());
        assertThat(messages).map(QueueMessage::id).doesNotHaveDuplicates();
        assertThat(messages.stream().allMatch(message -> message.body().equals(body.apply(ids.indexOf(message.id())))))
                .isTrue();

        IntStream.range(0, threads).filter(i -> i % 3 == 0).forEach(i -> queue.release(messages.get(i)));
        assertThat(concurrently(threads, i -> () -> queue.acknowledge(messages.get(i))))
                .isEqualTo(IntStream.range(0, threads).mapToObj(i -> i % 3 != 0).toList());
    }

    private static <T> List<T> concurrently(int count, IntFunction<Callable<T>> tasks) throws Exception {
        List<T> results = new ArrayList<>();
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            for (Future<T> result :
                    threads.invokeAll(IntStream.range(0, count).mapToObj(tasks).toList())) {
                results.add(result.get());
            }
        }
        return results;
    }
}
