package io.murmur.testing.system;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.client.MurmurClient;
import io.murmur.client.QueueMessage;
import io.murmur.client.QueueView;
import io.murmur.client.RequestOptions;
import io.murmur.testing.system.QueueWorker.Kind;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Three JVMs share a queue with delays and dead letters, while nodes are killed, frozen and cut off. In each round one
 * JVM dies in the middle of its work. On Linux all processes share {@link System#nanoTime}, so their times are
 * comparable.
 */
@Tag("soak")
@Timeout(value = 20, unit = TimeUnit.MINUTES)
@Tag("scale")
class QueueFaultsTest {
    private static final int WORKERS = 3;

    private final List<Process> workers = new ArrayList<>();
    private final List<Thread> readers = new ArrayList<>();
    private final Queue<Event> events = new ConcurrentLinkedQueue<>();

    private record Event(Kind kind, String body, long deliveryCount, long nanos) {}

    @AfterEach
    void killWorkers() {
        workers.forEach(Process::destroyForcibly);
    }

    @Test
    void noMessageIsEarlyOrLostAndNoneEndsTwice(@TempDir Path folder) throws Exception {
        List<String> deadLetters = new ArrayList<>();
        try (PeerRelays relays = new PeerRelays(folder);
                Nodes nodes = Nodes.start("queue-faults", relays);
                MurmurClient client = nodes.client()) {
            while (workers.size() < WORKERS) {
                startWorker(nodes);
            }
            for (int node : Nodes.faultyNodes()) {
                relays.duringEachFault(nodes, node, this::awaitProgress);
                stopWorker();
                startWorker(nodes);
                awaitProgress();
            }
            while (!workers.isEmpty()) {
                stopWorker();
            }
            drain(QueueWorker.queue(client), message -> {
                events.add(new Event(Kind.DELIVERED, message.body(), message.deliveryCount(), System.nanoTime()));
                events.add(new Event(Kind.ACKNOWLEDGING, message.body(), message.deliveryCount(), 0));
            });
            drain(QueueWorker.deadLetters(client), message -> deadLetters.add(message.body()));
        }
        Map<Kind, Long> counts = events.stream().collect(Collectors.groupingBy(Event::kind, Collectors.counting()));
        System.out.println(counts + ", dead letters=" + deadLetters.size());

        assertThat(counts).containsKey(Kind.RELEASED);
        assertThat(deadLetters).isNotEmpty().doesNotHaveDuplicates();
        events.stream()
                .collect(Collectors.groupingBy(Event::body))
                .forEach((body, history) -> check(history, deadLetters.contains(body)));
    }

    private static void check(List<Event> history, boolean isDeadLetter) {
        List<Event> deliveries = ofKind(history, Kind.DELIVERED);
        List<Long> counts = deliveries.stream().map(Event::deliveryCount).toList();
        assertThat(counts)
                .as("deliveries of %s", history)
                .doesNotHaveDuplicates()
                .allMatch(count -> count <= QueueWorker.MAX_DELIVERIES);
        for (Event delay : ofKind(history, Kind.SENT, Kind.RELEASED)) {
            assertThat(deliveries)
                    .as("early deliveries of %s", history)
                    .noneMatch(next -> next.deliveryCount() > delay.deliveryCount() && next.nanos() < delay.nanos());
        }
        for (Event acknowledged : ofKind(history, Kind.ACKNOWLEDGED)) {
            assertThat(acknowledged.deliveryCount())
                    .as("the last delivery of %s", history)
                    .isEqualTo(Collections.max(counts));
            assertThat(isDeadLetter).as("a dead letter of %s", history).isFalse();
        }
        if (!ofKind(history, Kind.NOT_SENT).isEmpty()) {
            assertThat(deliveries.isEmpty() && !isDeadLetter)
                    .as("no effect of %s", history)
                    .isTrue();
        } else if (!isDeadLetter) {
            assertThat(ofKind(history, Kind.ACKNOWLEDGING))
                    .as("possible acknowledgements of %s", history)
                    .hasSizeGreaterThan(ofKind(history, Kind.STALE).size());
        }
    }

    private static List<Event> ofKind(List<Event> history, Kind... kinds) {
        return history.stream()
                .filter(event -> List.of(kinds).contains(event.kind()))
                .toList();
    }

    private static void drain(QueueView<String> view, Consumer<QueueMessage<String>> action)
            throws InterruptedException {
        QueueView<String> queue = view.withOptions(RequestOptions.defaults().timeout(Duration.ofMinutes(1)));
        while (!queue.isEmpty()) {
            List<QueueMessage<String>> messages = queue.receive(1000, Duration.ofSeconds(1));
            messages.forEach(action);
            queue.acknowledgeAll(messages);
        }
    }

    private void awaitProgress() {
        long goal = acknowledgedCount() + 100;
        Nodes.await("more messages are acknowledged", () -> {
            assertThat(workers).allMatch(Process::isAlive, "is running");
            return acknowledgedCount() >= goal;
        });
    }

    private long acknowledgedCount() {
        return events.stream()
                .filter(event -> event.kind() == Kind.ACKNOWLEDGED)
                .count();
    }

    private void startWorker(Nodes nodes) throws IOException {
        Process worker =
                nodes.startWorker(QueueWorker.class, "worker-" + events.size() + "-" + workers.size() + ".log");
        workers.add(worker);
        readers.add(Thread.ofPlatform()
                .daemon()
                .start(() -> worker.inputReader().lines().forEach(this::read)));
    }

    /** Stops the oldest worker, and waits for its last events. */
    private void stopWorker() throws Exception {
        workers.getFirst().getOutputStream().close();
        readers.removeFirst().join();
        assertThat(workers.removeFirst().waitFor()).isZero();
    }

    private void read(String line) {
        List<String> words = List.of(line.split(" ", -1));
        events.add(new Event(
                Kind.valueOf(words.get(0)), words.get(1), Long.parseLong(words.get(2)), Long.parseLong(words.get(3))));
    }
}
