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
 * Commands that wait for something to be written to keys: one that came first is served first, among those of this node. Of what is written by way of other nodes
 * nothing is heard here: whoever waits looks as well. From any thread.
 */
public final class Waiters {

    /** What can be waited for. */
    private static final List<CommandFamily> FAMILIES = List.of(CommandFamily.LIST, CommandFamily.SORTED_SET);

    /** Whoever waits for a list is not served by a sorted set. */
    private record Place(CommandFamily family, Key key) {}

    /** With each one the least that it takes; in the order in which they came. */
    private final Map<Place, SequencedMap<Runnable, Long>> waiting = new ConcurrentHashMap<>();

    /**
     * Runs this when one of the keys is written by way of this node, once nobody waits for that key before it who takes whatever comes.
     *
     * @param least how many elements there have to be; while there are fewer it holds up nobody
     */
    public void add(CommandFamily family, List<Key> keys, Runnable waiter, long least) {
        keys.forEach(key -> waiting.compute(new Place(family, key), (ignored, others) -> {
            SequencedMap<Runnable, Long> all = others == null ? new LinkedHashMap<>() : others;
            all.put(waiter, least);
            return all;
        }));
    }

    /** Whether there is one of the keys that may be written for this one. */
    public boolean isNext(CommandFamily family, List<Key> keys, Runnable waiter) {
        return keys.stream().map(key -> next(family, key)).anyMatch(next -> next.isEmpty() || next.contains(waiter));
    }

    /** Whether nobody waits longer for a key that holds so many elements, and takes so few. */
    public boolean isFirst(CommandFamily family, Key key, Runnable waiter, long elements) {
        boolean[] isFirst = {true};
        waiting.computeIfPresent(new Place(family, key), (ignored, all) -> {
            isFirst[0] = all.entrySet().stream()
                    .filter(one -> one.getValue() <= elements)
                    .findFirst()
                    .map(one -> one.getKey().equals(waiter))
                    .orElse(true);
            return all;
        });
        return isFirst[0];
    }

    /** It waits no more. The next ones are told: there may be something left. */
    public void remove(CommandFamily family, List<Key> keys, Runnable waiter) {
        keys.forEach(key -> waiting.computeIfPresent(new Place(family, key), (ignored, all) -> {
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

    /** Returns who may be served by what comes next: the first, and of those behind whoever is content with less than all before. */
    private List<Runnable> next(CommandFamily family, Key key) {
        List<Runnable> next = new ArrayList<>(1);
        waiting.computeIfPresent(new Place(family, key), (ignored, all) -> {
            long least = Long.MAX_VALUE;
            for (Map.Entry<Runnable, Long> one : all.entrySet()) {
                if (one.getValue() < least) {
                    least = one.getValue();
                    next.add(one.getKey());
                }
                if (least <= 1) {
                    break;
                }
            }
            return all;
        });
        return next;
    }
}
