package io.murmur.testing.system;

import io.murmur.client.Cache;
import io.murmur.client.Codec;
import io.murmur.client.MurmurClient;
import io.murmur.client.MurmurException;
import io.murmur.client.QueueMessage;
import io.murmur.client.QueueOptions;
import io.murmur.client.QueueView;
import java.io.PrintStream;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.ThreadLocalRandom;

/**
 * A client process of {@link QueueFaultsTest}. Its threads send and process messages until its standard input is closed.
 * Prints one line per event: {@code kind body deliveryCount nanos}.
 */
final class QueueWorker {
    static final int MAX_DELIVERIES = 3;
    private static final int THREADS = 16;

    /** The kinds of event. The time of {@link #SENT} and {@link #RELEASED} is the earliest one for a delivery. */
    enum Kind {
        SENT,
        NOT_SENT,
        DELIVERED,
        RELEASED,
        /** Precedes an acknowledgement, whose outcome is unknown unless another event follows. */
        ACKNOWLEDGING,
        ACKNOWLEDGED,
        STALE
    }

    private final PrintStream out;
    private final QueueView<String> queue;

    private QueueWorker(PrintStream out, QueueView<String> queue) {
        this.out = out;
        this.queue = queue;
    }

    static QueueView<String> deadLetters(MurmurClient client) {
        return cache(client).queueView("dead-letters", Codec.string());
    }

    static QueueView<String> queue(MurmurClient client) {
        QueueOptions options = QueueOptions.defaults()
                .visibilityTimeout(Duration.ofSeconds(1))
                .maxDeliveries(MAX_DELIVERIES, deadLetters(client));
        return cache(client).queueView("queue", Codec.string(), options);
    }

    private static Cache<String, String> cache(MurmurClient client) {
        return client.cache("default", Codec.string(), Codec.string());
    }

    /** Takes the seed address. Exits in the middle of its operations. */
    public static void main(String[] arguments) throws Exception {
        PrintStream out = System.out;
        // Keeps log lines out of the events.
        System.setOut(System.err);
        QueueWorker worker = new QueueWorker(
                out, queue(MurmurClient.builder().seed(arguments[0]).build()));
        for (int i = 0; i < THREADS; i++) {
            Thread.startVirtualThread(worker::run);
        }
        System.in.readAllBytes();
        synchronized (worker) {
            Runtime.getRuntime().halt(0);
        }
    }

    private void run() {
        while (true) {
            try {
                send();
                for (QueueMessage<String> message : queue.receive(3, Duration.ofMillis(100))) {
                    print(Kind.DELIVERED, message, System.nanoTime());
                    process(message);
                }
            } catch (InterruptedException | RuntimeException e) {
                e.printStackTrace();
                if (!(e instanceof MurmurException failure && failure.isTransient())) {
                    Runtime.getRuntime().halt(1);
                }
            }
        }
    }

    private void send() {
        String body = UUID.randomUUID().toString();
        Duration delay = randomDelay();
        long dueNanos = System.nanoTime() + delay.toNanos();
        try {
            queue.send(body, delay);
            print(Kind.SENT, body, 0, dueNanos);
        } catch (MurmurException e) {
            if (e.effect() == MurmurException.Effect.NONE) {
                print(Kind.NOT_SENT, body, 0, 0);
            }
            throw e;
        }
    }

    /** Abandons a quarter of the deliveries, releases another quarter, and acknowledges the rest. */
    private void process(QueueMessage<String> message) {
        int choice = ThreadLocalRandom.current().nextInt(4);
        if (choice == 1) {
            Duration delay = randomDelay();
            long dueNanos = System.nanoTime() + delay.toNanos();
            if (queue.release(message, delay)) {
                print(Kind.RELEASED, message, dueNanos);
            }
        } else if (choice > 1) {
            print(Kind.ACKNOWLEDGING, message, 0);
            print(queue.acknowledge(message) ? Kind.ACKNOWLEDGED : Kind.STALE, message, 0);
        }
    }

    /** Returns no delay in a third of the cases. The others are shorter or longer than the visibility timeout. */
    private static Duration randomDelay() {
        return Duration.ofMillis(Math.max(0, ThreadLocalRandom.current().nextInt(-1000, 2000)));
    }

    private void print(Kind kind, QueueMessage<String> message, long nanos) {
        print(kind, message.body(), message.deliveryCount(), nanos);
    }

    private synchronized void print(Kind kind, String body, long deliveryCount, long nanos) {
        out.println(kind + " " + body + " " + deliveryCount + " " + nanos);
    }
}
