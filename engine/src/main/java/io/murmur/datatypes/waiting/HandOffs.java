package io.murmur.datatypes.waiting;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import io.murmur.datatypes.waiting.KeyWaiters.Waiter;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.peer.TrackingMessage.HandOff;
import io.murmur.peer.TrackingMessage.Ticket;
import io.murmur.quorum.common.QuorumEnvironment;
import io.murmur.spi.Timers.Timer;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Serves the commands that are blocked on a key, and reports when they have taken all they can. Such a hand-off
 * precedes the reply to a push, so that no later command gets the element first
 * (docs/design/collections.md#waiting-for-keys). Confined to one shard's thread.
 */
final class HandOffs {

    /** Keeps the reply to a push within the timeouts of clients if a node does not respond. */
    private static final Duration TIMEOUT = Duration.ofSeconds(1);

    private record Request(Key key, Set<NodeId> pending, Timer timeout, Consumer<Set<NodeId>> callback) {}

    private final QuorumEnvironment environment;
    private final KeyWaiters waiters;
    private final Map<Long, Request> requests = new HashMap<>();

    /** The keys whose commands this node is serving. */
    private final Multiset<Key> serving = HashMultiset.create();

    private long lastNumber;

    HandOffs(QuorumEnvironment environment, KeyWaiters waiters) {
        this.environment = environment;
        this.waiters = waiters;
    }

    /**
     * Serves the commands of this node and of some others.
     *
     * @param callback receives the nodes that have not finished in time
     */
    void start(Key key, List<NodeId> peers, Consumer<Set<NodeId>> callback) {
        long number = ++lastNumber;
        Set<NodeId> pending = new LinkedHashSet<>(peers);
        pending.add(environment.self());
        requests.put(
                number, new Request(key, pending, environment.timers().after(TIMEOUT, () -> end(number)), callback));
        peers.forEach(peer -> environment.network().send(peer, new HandOff(key, number, false)));
        serve(key, () -> onServed(environment.self(), key, number));
    }

    void receive(NodeId from, HandOff message) {
        Key key = message.key();
        if (message.isReply()) {
            onServed(from, key, message.number());
        } else {
            serve(key, () -> environment.network().send(from, new HandOff(key, message.number(), true)));
        }
    }

    private void onServed(NodeId node, Key key, long number) {
        Request request = requests.get(number);
        if (request != null && request.key.equals(key) && request.pending.remove(node) && request.pending.isEmpty()) {
            request.timeout.cancel();
            end(number);
        }
    }

    private void end(long number) {
        Request request = Objects.requireNonNull(requests.remove(number));
        request.callback.accept(request.pending);
    }

    /** Wakes the commands that are being served, because they may have yielded to a waiter that has left. */
    void onTicketsRemoved(Key key) {
        if (serving.contains(key)) {
            waiters.firstCommands(key).forEach(waiter -> waiter.wakeUp().run());
        }
    }

    private void serve(Key key, Runnable callback) {
        serving.add(key);
        serveNext(key, waiters.lastSequence(), new HashSet<>(), () -> {
            serving.remove(key);
            callback.run();
        });
    }

    /**
     * Serves the first command of each queue, until each of these has found nothing or is newer than the hand-off.
     *
     * @param served the commands that have had their turn
     */
    private void serveNext(Key key, long lastSequence, Set<Ticket> served, Runnable callback) {
        List<Waiter> next = waiters.firstCommands(key).stream()
                .filter(waiter -> waiter.ticket().sequence() <= lastSequence && !served.contains(waiter.ticket()))
                .toList();
        if (next.isEmpty()) {
            callback.run();
            return;
        }
        int[] remaining = {next.size()};
        for (Waiter waiter : next) {
            served.add(waiter.ticket());
            Objects.requireNonNull(waiter.command())
                    .serve(() -> waiters.onShard(key, watcher -> {
                        if (--remaining[0] == 0) {
                            serveNext(key, lastSequence, served, callback);
                        }
                    }));
        }
    }
}
