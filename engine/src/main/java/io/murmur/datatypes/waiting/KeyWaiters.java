package io.murmur.datatypes.waiting;

import com.google.common.hash.Hashing;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.peer.TrackingMessage.Ticket;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Queues the waiters for keys, such as {@code BLPOP} commands, and wakes them in FIFO order when a key changes. The
 * queues contain all waiters of this node, and the first waiters of other nodes. A waiter must read its keys after it
 * has been added, and again whenever it is woken, which may be spurious. Thread-safe.
 */
public final class KeyWaiters {

    /**
     * A client that waits for one of several keys.
     *
     * @param ticket the client's position among the waiters of all nodes
     * @param node the client's node, or null for this one
     * @param wakeUp runs on any thread when a key changes and no earlier waiter would take the elements
     * @param command the blocked command of this node, or null if the waiter cannot take elements by itself
     */
    public record Waiter(
            Ticket ticket,
            @Nullable NodeId node,
            List<Key> keys,
            Runnable wakeUp,
            @Nullable BlockedCommand command) {

        /** Creates a waiter that is only woken. */
        public Waiter(Ticket ticket, @Nullable NodeId node, List<Key> keys, Runnable wakeUp) {
            this(ticket, node, keys, wakeUp, null);
        }
    }

    /** A waiter that takes part in {@linkplain #handOff hand-offs}. Thread-safe. */
    @FunctionalInterface
    public interface BlockedCommand {
        /**
         * Starts another attempt. The callback runs on any thread, when the command has ended or failed, or when an
         * attempt that began after this call has found nothing to take.
         */
        void serve(Runnable callback);
    }

    /**
     * The order of the waiters. It is the same on all nodes, except that each node puts its own waiter first in a tie.
     * Two waiters therefore never yield to each other.
     */
    private static final Comparator<Waiter> ORDER = Comparator.<Waiter>comparingLong(it -> it.ticket.sinceMillis())
            .thenComparingLong(it -> it.ticket.sequence())
            .thenComparing(Waiter::node, Comparator.nullsFirst(Comparator.naturalOrder()));

    private final Map<Key, Map<Long, NavigableSet<Waiter>>> waiting = new ConcurrentHashMap<>();

    /** For each key, the number of blocked commands on this node, plus the number of other nodes that have any. */
    private final Map<Key, Integer> blocked = new ConcurrentHashMap<>();

    private final AtomicLong lastSequence = new AtomicLong();
    private final LongSupplier wallMillis;
    private final BiConsumer<Key, Consumer<KeyWatcher>> withWatcher;

    /** Creates empty queues. {@code withWatcher} runs an action on the shard of a key. */
    public KeyWaiters(LongSupplier wallMillis, BiConsumer<Key, Consumer<KeyWatcher>> withWatcher) {
        this.wallMillis = wallMillis;
        this.withWatcher = withWatcher;
    }

    /**
     * Returns the {@link Ticket} that orders a client among the waiters of all nodes.
     *
     * @param queue equal for waiters that compete for the same elements, or null if the waiter takes none
     * @param minElements later waiters may be served while the key has fewer elements
     * @param waitedMillis how long the client has already waited
     */
    public Ticket newTicket(@Nullable String queue, long minElements, long waitedMillis) {
        long sequence = lastSequence.incrementAndGet();
        long sinceMillis = wallMillis.getAsLong() - waitedMillis;
        return new Ticket(queue == null ? -sequence : idOf(queue), minElements, sinceMillis, sequence);
    }

    private static long idOf(String queue) {
        return Hashing.farmHashFingerprint64().hashUnencodedChars(queue).asLong() >>> 1;
    }

    Waiter remoteWaiter(Ticket ticket, NodeId node, Key key) {
        return new Waiter(ticket, node, List.of(key), () -> withWatcher.accept(key, it -> it.checkLater(key)));
    }

    /** Registers a waiter, unless it is registered. */
    public void add(Waiter waiter) {
        for (Key key : waiter.keys) {
            waiting.compute(key, (ignored, existing) -> {
                Map<Long, NavigableSet<Waiter>> queues = existing == null ? new LinkedHashMap<>() : existing;
                boolean isNew = queues.computeIfAbsent(waiter.ticket.queue(), absent -> new TreeSet<>(ORDER))
                        .add(waiter);
                if (isNew && waiter.command != null) {
                    countBlocked(key, 1);
                }
                return queues;
            });
            withWatcher.accept(key, watcher -> watcher.onAddedOrRemoved(key, waiter));
        }
    }

    /** Unregisters a waiter and wakes the next ones, because elements may remain. */
    public void remove(Waiter waiter) {
        for (Key key : waiter.keys) {
            List<Waiter> next = withQueues(key, List.of(), queues -> {
                NavigableSet<Waiter> all = queues.get(waiter.ticket.queue());
                if (all == null || !all.remove(waiter)) {
                    return List.of();
                }
                if (waiter.command != null) {
                    countBlocked(key, -1);
                }
                queues.remove(waiter.ticket.queue(), Set.of());
                return first(List.of(all), any -> true);
            });
            next.forEach(it -> it.wakeUp.run());
            withWatcher.accept(key, watcher -> watcher.onAddedOrRemoved(key, waiter));
        }
    }

    /** Returns the number of known waiters in a queue, including those of other nodes. */
    public int count(String queue, Key key) {
        return withQueues(
                key,
                0,
                queues -> queues.getOrDefault(idOf(queue), Collections.emptyNavigableSet())
                        .size());
    }

    /**
     * Returns whether a command may take up to {@code count} of a key's elements. It may if no earlier waiter can be
     * served, or if the command is not queued and leaves enough elements for all waiters. Without the second rule, each
     * worker would join the queue, whose waiters are served one at a time, so workers would never again pop
     * concurrently.
     */
    public boolean mayTake(Waiter waiter, Key key, long elements, long count) {
        Optional<Waiter> earlier = withQueues(key, Optional.empty(), queues -> {
            NavigableSet<Waiter> all = queues.get(waiter.ticket.queue());
            return all == null || (!all.contains(waiter) && canServe(all, elements - count))
                    ? Optional.empty()
                    : all.headSet(waiter).stream()
                            .filter(it -> it.ticket.minElements() <= elements)
                            .findFirst();
        });
        earlier.filter(it -> it.node != null).ifPresent(it -> withWatcher.accept(key, watcher -> watcher.onYield(it)));
        return earlier.isEmpty();
    }

    private static boolean canServe(Set<Waiter> all, long elements) {
        // Each waiter needs at least one element, so a long queue need not be summed.
        return elements >= all.size()
                && elements
                        >= all.stream()
                                .mapToDouble(it -> it.ticket.minElements())
                                .sum();
    }

    /** Wakes the waiters that a write to the key could serve. */
    public void wake(Key key) {
        withQueues(key, List.<Waiter>of(), queues -> first(queues.values(), any -> true))
                .forEach(it -> it.wakeUp.run());
    }

    /** Returns this node's waiters that a write to the key could serve, ignoring the waiters of other nodes. */
    List<Waiter> firstLocal(Key key) {
        return withQueues(key, List.of(), queues -> first(queues.values(), it -> it.node == null));
    }

    /** Like {@link #firstLocal}, but ignores all waiters other than {@linkplain BlockedCommand blocked commands}. */
    List<Waiter> firstCommands(Key key) {
        return withQueues(key, List.of(), queues -> first(queues.values(), it -> it.command != null));
    }

    /** Returns whether any node is known to have a blocked command. */
    public boolean hasBlockedCommands() {
        return !blocked.isEmpty();
    }

    /** Returns whether any node is known to have a command that is blocked on a key. */
    public boolean hasBlockedCommand(Key key) {
        return hasBlockedCommands() && blocked.containsKey(key);
    }

    void countBlocked(Key key, int change) {
        blocked.merge(key, change, (count, added) -> count + added == 0 ? null : count + added);
    }

    /**
     * Serves the commands that are blocked on a key, on all nodes.
     *
     * @return a future that completes on any thread when they have taken all they can, or after one second
     */
    public CompletableFuture<Void> handOff(Key key) {
        CompletableFuture<Void> done = new CompletableFuture<>();
        onShard(key, watcher -> watcher.handOff(key, () -> done.complete(null)));
        return done;
    }

    void onShard(Key key, Consumer<KeyWatcher> action) {
        withWatcher.accept(key, action);
    }

    /** Returns the sequence number of the newest ticket. */
    long lastSequence() {
        return lastSequence.get();
    }

    /** Applies a function with exclusive access to the queues of a key, if it has any. */
    private <R> R withQueues(Key key, R otherwise, Function<Map<Long, NavigableSet<Waiter>>, R> function) {
        AtomicReference<R> result = new AtomicReference<>(otherwise);
        waiting.computeIfPresent(key, (ignored, queues) -> {
            result.set(function.apply(queues));
            return queues.isEmpty() ? null : queues;
        });
        return Objects.requireNonNull(result.get());
    }

    /** Returns the first waiter of each queue, and each later one that needs fewer elements than all before it. */
    private static List<Waiter> first(Collection<NavigableSet<Waiter>> queues, Predicate<Waiter> filter) {
        List<Waiter> first = new ArrayList<>();
        for (NavigableSet<Waiter> all : queues) {
            long maxElements = Long.MAX_VALUE;
            for (Waiter waiter : all) {
                if (waiter.ticket.minElements() <= maxElements && filter.test(waiter)) {
                    maxElements = waiter.ticket.minElements() - 1;
                    first.add(waiter);
                }
                if (maxElements < 1) {
                    break;
                }
            }
        }
        return first;
    }
}
