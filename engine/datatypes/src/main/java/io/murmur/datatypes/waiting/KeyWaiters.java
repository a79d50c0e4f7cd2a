package io.murmur.datatypes.waiting;

import io.murmur.model.Key;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/**
 * Queues this node's waiters, such as {@code BLPOP} commands, and wakes them in FIFO order when a key changes. A waiter
 * must read its keys after it has been added, and again whenever it is woken, which may be spurious. Thread-safe.
 */
public final class KeyWaiters {

    /** The queues of each key. Each has its waiters in arrival order, with the number of elements that they need. */
    private final Map<Key, Map<Object, Map<Runnable, Long>>> waiting = new ConcurrentHashMap<>();

    private final Consumer<Key> watch;

    /** Creates empty queues. {@code watch} passes a key to the {@link KeyWatcher} of its shard. */
    public KeyWaiters(Consumer<Key> watch) {
        this.watch = watch;
    }

    /**
     * Registers a waiter. It runs, on any thread, when one of the keys changes and no earlier waiter would take the
     * elements.
     *
     * @param queue equal for waiters that compete for the same elements: a data type, or the name of a consumer group
     * @param minElements the minimum number of elements needed; later waiters may be served while there are fewer
     */
    public void add(Object queue, List<Key> keys, Runnable waiter, long minElements) {
        keys.forEach(key -> waiting.compute(key, (ignored, existing) -> {
            Map<Object, Map<Runnable, Long>> queues = existing == null ? new LinkedHashMap<>() : existing;
            queues.computeIfAbsent(queue, absent -> new LinkedHashMap<>()).put(waiter, minElements);
            return queues;
        }));
        keys.forEach(watch);
    }

    boolean hasWaiters(Key key) {
        return waiting.containsKey(key);
    }

    /**
     * Returns whether a command may take from a key with the given number of elements: no earlier waiter can be served,
     * or the command is new and there are enough elements for all waiters too. Waiters are served one at a time, so
     * workers that kept joining the queue would never again pop concurrently.
     */
    public boolean mayTake(Object queue, Key key, Runnable waiter, long elements) {
        boolean[] mayTake = {true};
        withQueues(key, queues -> {
            Map<Runnable, Long> waiters = queues.getOrDefault(queue, Map.of());
            // Each waiter needs at least one element, so a long queue need not be summed.
            boolean isSurplus = !waiters.containsKey(waiter)
                    && elements > waiters.size()
                    && elements
                            > waiters.values().stream()
                                    .mapToDouble(Long::doubleValue)
                                    .sum();
            mayTake[0] = isSurplus
                    || waiters.entrySet().stream()
                            .filter(entry -> entry.getValue() <= elements)
                            .findFirst()
                            .map(entry -> entry.getKey().equals(waiter))
                            .orElse(true);
        });
        return mayTake[0];
    }

    /** Unregisters a waiter and wakes the next ones, because elements may remain. */
    public void remove(Object queue, List<Key> keys, Runnable waiter) {
        List<Runnable> next = new ArrayList<>();
        for (Key key : keys) {
            withQueues(
                    key,
                    queues -> queues.computeIfPresent(queue, (ignored, all) -> {
                        all.remove(waiter);
                        collectNext(all, next);
                        return all.isEmpty() ? null : all;
                    }));
        }
        next.forEach(Runnable::run);
    }

    /** Wakes the waiters that a write to the key could serve. */
    public void wake(Key key) {
        List<Runnable> next = new ArrayList<>();
        withQueues(key, queues -> queues.values().forEach(all -> collectNext(all, next)));
        next.forEach(Runnable::run);
    }

    /** Runs an action with exclusive access to the queues of a key, if it has any. */
    private void withQueues(Key key, Consumer<Map<Object, Map<Runnable, Long>>> action) {
        waiting.computeIfPresent(key, (ignored, queues) -> {
            action.accept(queues);
            return queues.isEmpty() ? null : queues;
        });
    }

    /**
     * Collects the waiters that a write could serve: the first, and each later waiter that needs fewer elements than
     * all before it.
     */
    private static void collectNext(Map<Runnable, Long> all, List<Runnable> next) {
        long minElements = Long.MAX_VALUE;
        for (Map.Entry<Runnable, Long> entry : all.entrySet()) {
            if (entry.getValue() < minElements) {
                minElements = entry.getValue();
                next.add(entry.getKey());
            }
            if (minElements <= 1) {
                break;
            }
        }
    }
}
