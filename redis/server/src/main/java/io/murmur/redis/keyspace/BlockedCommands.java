package io.murmur.redis.keyspace;

import io.murmur.model.Key;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/**
 * Tracks this node's blocked commands, such as {@code BLPOP}, and wakes them in FIFO order when a key is written.
 * Writes through other nodes are not reported here, so blocked commands must also poll. Thread-safe.
 */
public final class BlockedCommands {

    /**
     * The queues of each key. A queue has its waiters in arrival order, each with the minimum number of elements that it needs.
     */
    private final Map<Key, Map<Object, Map<Runnable, Long>>> waiting = new ConcurrentHashMap<>();

    /**
     * Registers a waiter. It runs when one of the keys is written through this node and no earlier waiter would take
     * the elements.
     *
     * @param queue equal for waiters that compete for the same elements: a data type, or the name of a consumer group
     * @param minElements the minimum number of elements needed; later waiters may be served while there are fewer
     */
    void add(Object queue, List<Key> keys, Runnable waiter, long minElements) {
        keys.forEach(key -> waiting.compute(key, (ignored, existing) -> {
            Map<Object, Map<Runnable, Long>> queues = existing == null ? new HashMap<>() : existing;
            queues.computeIfAbsent(queue, absent -> new LinkedHashMap<>()).put(waiter, minElements);
            return queues;
        }));
    }

    /** Returns whether a waiter is next in line for at least one of the keys. */
    boolean isNext(Object queue, List<Key> keys, Runnable waiter) {
        return keys.stream().map(key -> next(queue, key)).anyMatch(next -> next.isEmpty() || next.contains(waiter));
    }

    /**
     * Returns whether a command may take from a key with the given number of elements: no earlier waiter can be served,
     * or the command is new and there are enough elements for all waiters too. Waiters are served one at a time, so
     * workers that kept joining the queue would never again pop concurrently.
     */
    boolean mayTake(Object queue, Key key, Runnable waiter, long elements) {
        boolean[] mayTake = {true};
        withQueues(key, queues -> {
            Map<Runnable, Long> waiters = queues.getOrDefault(queue, Map.of());
            boolean isSurplus = !waiters.containsKey(waiter)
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
    void remove(Object queue, List<Key> keys, Runnable waiter) {
        for (Key key : keys) {
            withQueues(
                    key,
                    queues -> queues.computeIfPresent(queue, (ignored, all) -> {
                        all.remove(waiter);
                        return all.isEmpty() ? null : all;
                    }));
        }
        keys.forEach(key -> next(queue, key).forEach(Runnable::run));
    }

    /** Wakes the waiters that a write to the key could serve. */
    public void written(Key key) {
        if (!waiting.isEmpty()) {
            List<Runnable> next = new ArrayList<>();
            withQueues(key, queues -> queues.values().forEach(all -> collectNext(all, next)));
            next.forEach(Runnable::run);
        }
    }

    /** Runs an action with exclusive access to the queues of a key, if it has any. */
    private void withQueues(Key key, Consumer<Map<Object, Map<Runnable, Long>>> action) {
        waiting.computeIfPresent(key, (ignored, queues) -> {
            action.accept(queues);
            return queues.isEmpty() ? null : queues;
        });
    }

    private List<Runnable> next(Object queue, Key key) {
        List<Runnable> next = new ArrayList<>(1);
        withQueues(key, queues -> collectNext(queues.getOrDefault(queue, Map.of()), next));
        return next;
    }

    /**
     * Collects the waiters that a write could serve: the first, and each later waiter that needs fewer elements than all
     * before it.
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
