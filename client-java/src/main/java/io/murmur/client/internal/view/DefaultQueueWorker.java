package io.murmur.client.internal.view;

import io.murmur.client.MurmurException;
import io.murmur.client.QueueHandler;
import io.murmur.client.QueueMessage;
import io.murmur.client.QueueWorker;
import io.murmur.client.RequestObserver;
import io.murmur.client.internal.connection.Futures;
import io.murmur.client.internal.connection.Router;
import io.murmur.model.NameFormat;
import io.murmur.model.Units;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Implements {@link QueueWorker}. One thread receives as many messages as there are idle handlers, and another extends
 * the messages in flight.
 */
final class DefaultQueueWorker<E> implements QueueWorker {

    private static final Logger LOG = LoggerFactory.getLogger(DefaultQueueWorker.class);

    /** The longest time until the worker notices that its client is closed, and the pause after a failure. */
    private static final Duration TICK = Duration.ofSeconds(1);

    private static final Duration MAX_WAIT = Duration.ofMinutes(1);

    /** Two attempts to extend a message fit into its visibility timeout. */
    private static final int EXTENSIONS_PER_TIMEOUT = 3;

    private final DefaultQueueView<E> queue;
    private final QueueHandler<E> handler;
    private final DefaultWorkerOptions options;
    private final Router router;
    private final String name;
    private final Duration extensionInterval;
    private final Semaphore idleHandlers;

    /** The message of each running handler. */
    private final Map<Thread, QueueMessage<E>> running = new ConcurrentHashMap<>();

    private final CountDownLatch stopRequested = new CountDownLatch(1);
    private final CountDownLatch stopped = new CountDownLatch(1);
    private final Thread receiver =
            Thread.ofPlatform().name("murmur-queue-worker").daemon(false).unstarted(this::run);
    private final Thread extender =
            Thread.ofVirtual().name("murmur-queue-extender").unstarted(this::extendUntilStopped);

    DefaultQueueWorker(
            DefaultQueueView<E> queue, QueueHandler<E> handler, DefaultWorkerOptions options, Duration visibility) {
        this.queue = queue;
        this.handler = handler;
        this.options = options;
        this.router = queue.requests().cache().router();
        this.name = NameFormat.of(queue.key());
        this.extensionInterval = visibility.dividedBy(EXTENSIONS_PER_TIMEOUT);
        this.idleHandlers = new Semaphore(options.handlers());
    }

    QueueWorker start() {
        extender.start();
        receiver.start();
        return this;
    }

    private boolean isStopping() {
        return stopRequested.getCount() == 0 || router.isClosed();
    }

    private void run() {
        try {
            receiveUntilStopping();
        } finally {
            awaitHandlers();
            stopped.countDown();
        }
    }

    private void receiveUntilStopping() {
        boolean isFailing = false;
        try {
            while (!isStopping()) {
                try {
                    receiveOnce();
                    isFailing = false;
                } catch (MurmurException e) {
                    if (!isFailing && !isStopping()) {
                        LOG.warn("cannot receive from {}; retrying every second: {}", name, e.getMessage());
                    }
                    isFailing = true;
                    stopRequested.await(TICK.toNanos(), TimeUnit.NANOSECONDS);
                }
            }
        } catch (InterruptedException e) {
            LOG.debug("the worker of {} is stopping", name);
        }
    }

    private void receiveOnce() throws InterruptedException {
        if (!idleHandlers.tryAcquire(TICK.toNanos(), TimeUnit.NANOSECONDS)) {
            return;
        }
        int idle = 1 + idleHandlers.drainPermits();
        try {
            for (QueueMessage<E> message : queue.receive(idle, MAX_WAIT)) {
                Thread thread = Thread.ofVirtual().name("murmur-queue-handler").unstarted(() -> process(message));
                running.put(thread, message);
                thread.start();
                idle--;
            }
        } finally {
            idleHandlers.release(idle);
        }
    }

    private void process(QueueMessage<E> message) {
        try {
            Throwable failure = handle(message);
            if (failure == null) {
                queue.acknowledge(message);
            } else {
                Duration backoff = options.backoffAfter(message.deliveryCount());
                LOG.warn("{} of {} has failed; retrying in {}", message, name, Units.duration(backoff), failure);
                queue.release(message, backoff);
            }
        } catch (MurmurException e) {
            LOG.warn("{} of {} may be delivered again after its timeout: {}", message, name, e.getMessage());
        } finally {
            running.remove(Thread.currentThread());
            idleHandlers.release();
        }
    }

    /** Runs the handler, and returns what it has thrown. */
    private @Nullable Throwable handle(QueueMessage<E> message) {
        RequestObserver.Observation observation =
                router.observer().onMessage(queue.key().cache(), DefaultQueueView.traceParentOf(message));
        Throwable failure = null;
        try {
            handler.handle(message);
        } catch (Throwable e) {
            failure = e;
        }
        observation.onComplete(failure);
        return failure;
    }

    private void extendUntilStopped() {
        try {
            while (!stopped.await(extensionInterval.toNanos(), TimeUnit.NANOSECONDS)) {
                extendRunning();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void extendRunning() {
        List<QueueMessage<E>> messages = List.copyOf(running.values());
        try {
            if (!messages.isEmpty()) {
                queue.extendAll(messages);
            }
        } catch (MurmurException e) {
            LOG.warn(
                    "cannot extend {} messages of {}, so they may run twice: {}",
                    messages.size(),
                    name,
                    e.getMessage());
        }
    }

    private void awaitHandlers() {
        CompletableFuture<Boolean> allIdle = new CompletableFuture<>();
        Thread.ofVirtual().start(() -> {
            idleHandlers.acquireUninterruptibly(options.handlers());
            allIdle.complete(true);
        });
        if (!Futures.awaitOrComplete(allIdle, TimeUnit.NANOSECONDS.convert(options.maxStop()), false)) {
            LOG.warn("interrupting {} handlers of {}, which exceed the stop timeout", running.size(), name);
            running.keySet().forEach(Thread::interrupt);
        }
    }

    @Override
    public void close() {
        router.checkBlockingAllowed();
        stopRequested.countDown();
        receiver.interrupt();
        if (running.containsKey(Thread.currentThread())) {
            return;
        }
        try {
            receiver.join();
            extender.join();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
