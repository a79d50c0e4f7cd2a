package io.murmur.security;

import io.murmur.transport.Addresses;
import io.netty.channel.Channel;
import io.netty.util.AttributeKey;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SequencedMap;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Runs expensive tasks of unauthenticated connections on one thread. It rejects no task: a connection queues one at a
 * time, so the connection limits also limit the queue.
 *
 * <p>Remote hosts take turns, so a flood from one host hardly delays the others. The turns alternate between the oldest
 * and the newest task. The first bounds the wait. The second makes progress when the oldest tasks belong to clients
 * that are about to time out and reconnect. Thread-safe.
 */
public final class FairQueue implements AutoCloseable {

    private static final AttributeKey<Task> QUEUED = AttributeKey.valueOf(FairQueue.class, "task");
    private static final AttributeKey<FairQueue> LAST_QUEUE = AttributeKey.valueOf(FairQueue.class, "queue");
    private static final int MIN_ADDS_PER_PRUNE = 16;

    interface Task extends Runnable {

        /** Finishes the task if that no longer needs {@link #run}, and returns whether it did. Must not block. */
        boolean tryFinish();
    }

    private record Entry(Channel channel, Task task) {

        boolean tryFinish() {
            boolean isFinished = task.tryFinish();
            if (isFinished) {
                channel.attr(QUEUED).compareAndSet(task, null);
            }
            return isFinished;
        }
    }

    private final Deque<Entry> urgent = new ArrayDeque<>();
    private final SequencedMap<String, Deque<Entry>> byHost = new LinkedHashMap<>();
    private final ExecutorService thread;
    private int addsUntilPrune = MIN_ADDS_PER_PRUNE;
    private boolean takesOldest;

    FairQueue(String threadName) {
        this.thread = new ThreadPoolExecutor(
                1,
                1,
                0,
                TimeUnit.SECONDS,
                new ArrayBlockingQueue<>(1),
                new DefaultThreadFactory(threadName, true),
                new ThreadPoolExecutor.DiscardPolicy());
    }

    /** Returns whether a connection is waiting for one of these queues, which must not count towards its timeouts. */
    public static boolean isWaiting(Channel channel) {
        return channel.attr(QUEUED).get() != null;
    }

    /**
     * Returns whether a connection is waiting, or other connections of its host are waiting in the queue that it has used
     * last. A host with many handshakes in flight is short of CPU time, so it also answers this connection late.
     */
    public static boolean isHostWaiting(Channel channel) {
        FairQueue queue = channel.attr(LAST_QUEUE).get();
        return isWaiting(channel) || (queue != null && queue.hasTasksOf(Addresses.host(channel)));
    }

    private synchronized boolean hasTasksOf(String host) {
        return byHost.containsKey(host);
    }

    /** Queues a task. An urgent one precedes all others, so each connection may have only a few. */
    synchronized void add(Channel channel, Task task, boolean isUrgent) {
        channel.attr(QUEUED).set(task);
        channel.attr(LAST_QUEUE).set(this);
        (isUrgent ? urgent : byHost.computeIfAbsent(Addresses.host(channel), host -> new ArrayDeque<>()))
                .add(new Entry(channel, task));
        if (--addsUntilPrune == 0) {
            prune();
        }
        thread.execute(this::runNext);
    }

    /** Removes the tasks that {@linkplain Task#tryFinish finish} without their turn, as those of closed connections. */
    synchronized void prune() {
        byHost.values().forEach(entries -> entries.removeIf(Entry::tryFinish));
        byHost.values().removeIf(Deque::isEmpty);
        addsUntilPrune = MIN_ADDS_PER_PRUNE
                + byHost.values().stream().mapToInt(Deque::size).sum();
    }

    private void runNext() {
        Entry next = poll();
        if (next != null) {
            thread.execute(this::runNext);
            next.task().run();
            next.channel().attr(QUEUED).compareAndSet(next.task(), null);
        }
    }

    private synchronized @Nullable Entry poll() {
        if (!urgent.isEmpty() || byHost.isEmpty()) {
            return urgent.poll();
        }
        takesOldest = !takesOldest;
        Map.Entry<String, Deque<Entry>> host = takesOldest ? byHost.pollFirstEntry() : byHost.pollLastEntry();
        if (host.getValue().size() > 1) {
            byHost.put(host.getKey(), host.getValue());
        }
        return takesOldest ? host.getValue().removeFirst() : host.getValue().removeLast();
    }

    /** Stops the thread and silently discards queued tasks. */
    @Override
    public void close() {
        thread.shutdownNow();
    }
}
