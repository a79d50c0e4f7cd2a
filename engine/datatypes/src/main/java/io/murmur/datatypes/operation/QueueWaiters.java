package io.murmur.datatypes.operation;

import io.murmur.cluster.Timers;
import io.murmur.model.Key;
import io.murmur.protocol.ClientReply.Elements;
import io.murmur.protocol.ClientReply.Result;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.SequencedSet;
import java.util.function.Consumer;

/**
 * Holds the long polls of clients that wait for a message. A client that is woken must request the message itself, so a
 * dead client never receives one. Not thread-safe.
 */
final class QueueWaiters {
    private final Timers timers;
    private final Map<Key, SequencedSet<Waiter>> waiting = new HashMap<>();

    QueueWaiters(Timers timers) {
        this.timers = timers;
    }

    /**
     * Registers a poll. Call it before reading the queue, so that a message that is sent during the read is not missed.
     *
     * @return the callback for the result of that read
     */
    Consumer<Result> add(Key key, Duration maxWait, Consumer<Result> reply) {
        Waiter waiter = new Waiter(key, reply);
        waiting.computeIfAbsent(key, ignored -> new LinkedHashSet<>()).add(waiter);
        return read -> {
            if (read instanceof Elements available && available.number() == 0) {
                timers.after(maxWait, () -> waiter.complete(read));
            } else {
                waiter.complete(read);
            }
        };
    }

    /** Ends the oldest poll for each new message. */
    void wake(Key key, long messages) {
        SequencedSet<Waiter> waiters = waiting.get(key);
        for (long i = 0; i < messages && waiters != null && !waiters.isEmpty(); i++) {
            waiters.getFirst().complete(Elements.of(1));
        }
    }

    private final class Waiter {
        private final Key key;
        private final Consumer<Result> reply;

        Waiter(Key key, Consumer<Result> reply) {
            this.key = key;
            this.reply = reply;
        }

        /** Replies, unless the poll has already ended. */
        void complete(Result result) {
            SequencedSet<Waiter> waiters = waiting.get(key);
            if (waiters != null && waiters.remove(this)) {
                if (waiters.isEmpty()) {
                    waiting.remove(key);
                }
                reply.accept(result);
            }
        }
    }
}
