package io.murmur.storage;

import io.murmur.model.Key;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeSet;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/**
 * Runs the late writes of each key one at a time. A write is late if its cell is older than the slot's purge boundary,
 * the time before which tombstones may have been removed. The shard reads the key's stored cell to decide whether to
 * accept a late write, and that read must see the result of the previous late write. Below the free-disk floor,
 * values that may add data take this path too, to be compared with the stored cell. Confined to the shard's thread.
 */
final class LateWrites {

    private final Executor executor;
    private final Map<Key, Deque<Runnable>> queues = new HashMap<>();
    private final TreeSet<Long> undecided = new TreeSet<>();
    private final Deque<Waiter> waiters = new ArrayDeque<>();
    private long lastTicket;

    /** Identifies a submitted late write. */
    record Ticket(Key key, long number) {}

    private record Waiter(long number, Runnable callback) {}

    LateWrites(Executor executor) {
        this.executor = executor;
    }

    int undecided() {
        return undecided.size();
    }

    /**
     * Runs a task after all earlier late writes of the key. The task must call {@link #decided} and {@link #finish}
     * once each.
     */
    void submit(Key key, Consumer<Ticket> task) {
        Ticket ticket = new Ticket(key, ++lastTicket);
        undecided.add(ticket.number);
        Deque<Runnable> queue = queues.get(key);
        if (queue == null) {
            queues.put(key, new ArrayDeque<>());
            task.accept(ticket);
        } else {
            queue.addLast(() -> task.accept(ticket));
        }
    }

    /** Records that a write has been passed to the commit log or rejected. */
    void decided(Ticket ticket) {
        undecided.remove(ticket.number);
        while (!waiters.isEmpty() && (undecided.isEmpty() || undecided.first() > waiters.getFirst().number)) {
            waiters.removeFirst().callback.run();
        }
    }

    /** Records that a write has been applied or rejected, and starts the key's next one. */
    void finish(Ticket ticket) {
        Deque<Runnable> queue = queues.get(ticket.key);
        if (queue == null || queue.isEmpty()) {
            queues.remove(ticket.key);
        } else {
            executor.execute(queue.removeFirst());
        }
    }

    /** Returns whether the key has an unfinished late write. */
    boolean isInFlight(Key key) {
        return !queues.isEmpty() && queues.containsKey(key);
    }

    /** Calls back once all earlier late writes of the key have finished. */
    void whenFinished(Key key, Runnable callback) {
        if (isInFlight(key)) {
            submit(key, ticket -> {
                decided(ticket);
                finish(ticket);
                callback.run();
            });
        } else {
            callback.run();
        }
    }

    /** Calls back once all earlier late writes have been logged or rejected. */
    void whenDecided(Runnable callback) {
        if (undecided.isEmpty()) {
            callback.run();
        } else {
            waiters.addLast(new Waiter(lastTicket, callback));
        }
    }
}
