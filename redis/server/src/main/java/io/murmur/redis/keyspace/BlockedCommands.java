package io.murmur.redis.keyspace;

import io.murmur.model.Key;
import io.murmur.redis.command.CommandFamily;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Tracks this node's blocked commands, such as {@code BLPOP}, and wakes them in FIFO order when a key is written.
 * Writes through other nodes are not reported here, so blocked commands must also poll. Thread-safe.
 */
public final class BlockedCommands {

    /** The data types that have blocking commands. */
    private static final List<CommandFamily> FAMILIES = List.of(CommandFamily.LIST, CommandFamily.SORTED_SET);

    /** Identifies a wait queue. Lists and sorted sets have separate queues for the same key. */
    private record QueueKey(CommandFamily family, Key key) {}

    /** The waiters of each queue in arrival order, each with the minimum number of elements that it needs. */
    private final Map<QueueKey, SequencedMap<Runnable, Long>> waiting = new ConcurrentHashMap<>();

    /**
     * Registers a waiter. It runs when one of the keys is written through this node and no earlier waiter would take
     * the elements.
     *
     * @param minElements the minimum number of elements needed; later waiters may be served while there are fewer
     */
    public void add(CommandFamily family, List<Key> keys, Runnable waiter, long minElements) {
        keys.forEach(key -> waiting.compute(new QueueKey(family, key), (ignored, others) -> {
            SequencedMap<Runnable, Long> all = others == null ? new LinkedHashMap<>() : others;
            all.put(waiter, minElements);
            return all;
        }));
    }

    /** Returns whether a waiter is next in line for at least one of the keys. */
    public boolean isNext(CommandFamily family, List<Key> keys, Runnable waiter) {
        return keys.stream().map(key -> next(family, key)).anyMatch(next -> next.isEmpty() || next.contains(waiter));
    }

    /** Returns whether no earlier waiter can be served by a key with the given number of elements. */
    public boolean isFirst(CommandFamily family, Key key, Runnable waiter, long elements) {
        boolean[] isFirst = {true};
        waiting.computeIfPresent(new QueueKey(family, key), (ignored, all) -> {
            isFirst[0] = all.entrySet().stream()
                    .filter(entry -> entry.getValue() <= elements)
                    .findFirst()
                    .map(entry -> entry.getKey().equals(waiter))
                    .orElse(true);
            return all;
        });
        return isFirst[0];
    }

    /** Unregisters a waiter and wakes the next ones, because elements may remain. */
    public void remove(CommandFamily family, List<Key> keys, Runnable waiter) {
        keys.forEach(key -> waiting.computeIfPresent(new QueueKey(family, key), (ignored, all) -> {
            all.remove(waiter);
            return all.isEmpty() ? null : all;
        }));
        keys.forEach(key -> next(family, key).forEach(Runnable::run));
    }

    void written(Key key) {
        if (!waiting.isEmpty()) {
            for (CommandFamily family : FAMILIES) {
                next(family, key).forEach(Runnable::run);
            }
        }
    }

    /**
     * Returns the waiters that a write could serve: the first, and each later waiter that needs fewer elements than all
     * before it.
     */
    private List<Runnable> next(CommandFamily family, Key key) {
        List<Runnable> next = new ArrayList<>(1);
        waiting.computeIfPresent(new QueueKey(family, key), (ignored, all) -> {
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
            return all;
        });
        return next;
    }
}
