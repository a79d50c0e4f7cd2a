package io.murmur.client.internal.connection;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Checks when the queue wakes the event loop. The threads of each test run one after another. */
class SubmissionQueueTest {

    private final List<String> events = new ArrayList<>();
    private Runnable duringYield = () -> {};
    private final SubmissionQueue<String> queue = new SubmissionQueue<>(() -> events.add("wake"), () -> {
        events.add("yield");
        duringYield.run();
        events.add("resume");
    });

    @Test
    void loneVirtualThreadDoesNotYield() {
        drainBatchOf(2);
        drainBatchOf(1);
        add(Thread.ofVirtual(), "a");
        assertThat(events).containsExactly("wake");
    }

    @Test
    void concurrentVirtualThreadsShareOneWakeUp() {
        drainBatchOf(2);
        duringYield = () -> add(Thread.ofVirtual(), "b");
        add(Thread.ofVirtual(), "a");
        add(Thread.ofVirtual(), "c");
        queue.drain(events::add);
        assertThat(events).containsExactly("yield", "resume", "wake", "a", "b", "c");
    }

    @Test
    void platformThreadDoesNotWaitForYieldingThread() {
        drainBatchOf(2);
        duringYield = () -> add(Thread.ofPlatform(), "b");
        add(Thread.ofVirtual(), "a");
        assertThat(events).containsExactly("yield", "wake", "resume");
    }

    @Test
    void wakesForRequestAddedAfterPeriodicDrain() {
        drainBatchOf(2);
        duringYield = () -> {
            add(Thread.ofVirtual(), "b");
            queue.drain(events::add);
            add(Thread.ofVirtual(), "c");
        };
        add(Thread.ofVirtual(), "a");
        assertThat(events).containsExactly("yield", "a", "b", "resume", "wake");
    }

    private void drainBatchOf(int size) {
        for (int i = 0; i < size; i++) {
            queue.add("earlier");
        }
        queue.drain(request -> {});
        events.clear();
    }

    private void add(Thread.Builder thread, String request) {
        CompletableFuture.runAsync(() -> queue.add(request), thread::start).join();
    }
}
