package io.murmur.node.loops;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.EventLoop;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The test's own thread is the worker. */
@Timeout(30)
@SuppressWarnings("NullAway.Init") // Each test calls start.
class BatchingExecutorTest {
    private final BlockingQueue<Runnable> worker = new LinkedBlockingQueue<>();
    private final List<String> ran = new CopyOnWriteArrayList<>();
    private final Semaphore resume = new Semaphore(0);
    private ElasticLoopGroup group;
    private EventLoop first;
    private EventLoop second;
    private Executor executor;

    private void start(int threads) {
        group = new ElasticLoopGroup(2, threads, threads, Executors.defaultThreadFactory());
        first = group.next();
        second = group.next();
        executor = new BatchingExecutor(group, worker::add);
    }

    @AfterEach
    void shutDown() {
        resume.release();
        group.shutdownGracefully().syncUninterruptibly();
    }

    private void submit(String name) {
        executor.execute(() -> ran.add(name));
    }

    @Test
    void wakesTheWorkerOnceForAllLoopsOfAThread() throws Exception {
        start(1);

        first.execute(() -> {
            second.execute(() -> submit("second"));
            submit("first");
        });
        worker.take().run();

        assertThat(ran).containsExactly("first", "second");
        assertThat(worker).isEmpty();
    }

    @Test
    void taskThatArrivesDuringARunWaitsForTheLoopsToSeeItsResult() throws Exception {
        start(1);

        first.execute(() -> executor.execute(() -> {
            second.submit(() -> submit("during")).syncUninterruptibly();
            first.execute(() -> submit("after the result"));
        }));
        worker.take().run();
        assertThat(ran).isEmpty();
        worker.take().run();

        assertThat(ran).containsExactly("during", "after the result");
    }

    @Test
    void blockedLoopDoesNotDelayALoopOnAnotherThread() throws Exception {
        start(2);
        first.execute(resume::acquireUninterruptibly);

        second.execute(() -> submit("second"));
        worker.take().run();

        assertThat(ran).containsExactly("second");
    }

    @Test
    void taskOfAnotherThreadStartsTheEarlierOnesInOrder() throws Exception {
        start(1);
        Semaphore submitted = new Semaphore(0);
        first.execute(() -> {
            submit("loop");
            submitted.release();
            resume.acquireUninterruptibly();
        });
        submitted.acquire();

        submit("other");
        worker.take().run();

        assertThat(ran).containsExactly("loop", "other");
    }
}
