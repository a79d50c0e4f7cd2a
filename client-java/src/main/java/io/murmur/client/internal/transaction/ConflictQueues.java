package io.murmur.client.internal.transaction;

import io.murmur.client.internal.connection.Futures;
import io.murmur.model.Clock;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.ViewElement;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongFunction;
import java.util.function.LongPredicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Queues the transactions of one client that conflict on a key. Only the first competes for the key, and it invites the
 * others to its {@link SharedCommit}. A conflict starts a queue, and transactions that have read the key join it until
 * it is empty. A transaction is in at most one queue, so they cannot deadlock.
 *
 * <p>The queues only save work, and keep the queues for locks on the nodes short. Isolation does not depend on them.
 * Thread-safe.
 */
final class ConflictQueues {

    /**
     * The key or element on which transactions of one serial level conflict.
     *
     * @param element the name of a collection's element, or null for the whole key
     */
    record Subject(Key key, @Nullable ByteBuffer element, Consistency level) {

        static Subject of(ClientRequest.OneKey operation, Consistency level) {
            List<ViewElement> elements = operation instanceof ClientRequest.View view
                    ? view.operation().elements()
                    : List.of();
            ByteBuffer element = elements.isEmpty()
                    ? null
                    : ByteBuffer.wrap(elements.getFirst().name());
            return new Subject(operation.key(), element, level);
        }
    }

    /** The next step of a transaction that has waited. */
    sealed interface Turn permits Signal, SharedCommit.Invitation {}

    enum Signal implements Turn {
        LEAD,
        OUT_OF_TIME
    }

    private final Clock clock;
    private final Map<Subject, Line> lines = new ConcurrentHashMap<>();

    /** The subjects that the first commits in flight read and change. */
    private final Set<Subject> changing = ConcurrentHashMap.newKeySet();

    /** One queue. Guarded by the lock of the enclosing object. */
    private static final class Line {
        private final SequencedSet<Ticket> tickets = new LinkedHashSet<>();

        /** When the first transaction last started a commit's runs. */
        private long progressNanos;
    }

    ConflictQueues(Clock clock) {
        this.clock = clock;
    }

    /**
     * Runs the first commit of a transaction, unless it would conflict with queued transactions or with another first
     * commit. Returns the subject of the conflict, or null if there was none.
     *
     * @param commit returns the same
     */
    @Nullable
    Subject commitUnlessBusy(List<ClientRequest.Step> steps, Consistency level, Supplier<@Nullable Subject> commit) {
        Subject queued = findQueued(steps, level);
        if (queued != null) {
            return queued;
        }
        List<Subject> claimed = new ArrayList<>();
        try {
            for (Subject subject : readAndChanged(steps, level)) {
                if (!changing.add(subject)) {
                    return subject;
                }
                claimed.add(subject);
            }
            return commit.get();
        } finally {
            claimed.forEach(changing::remove);
        }
    }

    private static List<Subject> readAndChanged(List<ClientRequest.Step> steps, Consistency level) {
        Set<Subject> changed = steps.stream()
                .filter(step -> step.request().isWrite())
                .map(step -> Subject.of(step.request(), level))
                .collect(Collectors.toSet());
        return steps.stream()
                .filter(step -> step.expected() != null)
                .map(step -> Subject.of(step.request(), level))
                .filter(changed::contains)
                .distinct()
                .toList();
    }

    /**
     * Returns the subject of an operation with a result for which transactions are queued, or null if there is none.
     */
    private @Nullable Subject findQueued(List<ClientRequest.Step> steps, Consistency level) {
        return lines.isEmpty()
                ? null
                : steps.stream()
                        .filter(step -> step.expected() != null)
                        .map(step -> Subject.of(step.request(), level))
                        .filter(lines::containsKey)
                        .findFirst()
                        .orElse(null);
    }

    /** Adds a transaction to the end of a queue. */
    synchronized Ticket join(Subject subject, long deadlineNanos) {
        Line line = lines.computeIfAbsent(subject, _ -> new Line());
        if (line.tickets.isEmpty()) {
            line.progressNanos = clock.monotonicNanos();
        }
        Ticket ticket = new Ticket(subject, line, deadlineNanos);
        line.tickets.add(ticket);
        return ticket;
    }

    /** The position of one transaction. */
    final class Ticket {

        private final Subject subject;
        private final Line line;
        private final long deadlineNanos;

        /** Incomplete only while the transaction waits. */
        private volatile CompletableFuture<@Nullable Turn> turn = CompletableFuture.completedFuture(null);

        private Ticket(Subject subject, Line line, long deadlineNanos) {
            this.subject = subject;
            this.line = line;
            this.deadlineNanos = deadlineNanos;
        }

        Key key() {
            return subject.key();
        }

        /**
         * Waits until the transaction is first or is invited. Ignores interrupts.
         *
         * @param untilNanos when to give up
         * @param maxStallNanos the time without progress after which the first transaction loses its place
         */
        Turn await(long untilNanos, long maxStallNanos) {
            while (true) {
                long leftNanos = untilNanos - clock.monotonicNanos();
                if (leftNanos <= 0) {
                    return Signal.OUT_OF_TIME;
                }
                CompletableFuture<@Nullable Turn> next = new CompletableFuture<>();
                if (leadOrWait(next, maxStallNanos)) {
                    return Signal.LEAD;
                }
                // A waiter that is woken without an invitation checks its position again.
                Turn invitation = Futures.awaitOrComplete(next, Math.min(leftNanos, maxStallNanos), null);
                if (invitation != null) {
                    return invitation;
                }
            }
        }

        private boolean leadOrWait(CompletableFuture<@Nullable Turn> next, long maxStallNanos) {
            synchronized (ConflictQueues.this) {
                long now = clock.monotonicNanos();
                if (!isLeader() && now - line.progressNanos >= maxStallNanos) {
                    line.tickets.getFirst().leave();
                }
                if (isLeader()) {
                    line.progressNanos = now;
                    return true;
                }
                turn = next;
                return false;
            }
        }

        /** A transaction that has lost its place continues on its own. */
        private boolean isLeader() {
            return !line.tickets.contains(this) || line.tickets.getFirst().equals(this);
        }

        /** Returns the other transactions of the queue whose deadlines pass a test, in order. */
        List<Ticket> others(int limit, LongPredicate acceptsDeadline) {
            synchronized (ConflictQueues.this) {
                return line.tickets.stream()
                        .filter(other -> !other.equals(this) && acceptsDeadline.test(other.deadlineNanos))
                        .limit(limit)
                        .toList();
            }
        }

        /** Passes an invitation for its deadline to the transaction, and returns it. Returns null unless that waits. */
        SharedCommit.@Nullable Invitation invite(LongFunction<SharedCommit.Invitation> factory) {
            SharedCommit.Invitation invitation = factory.apply(deadlineNanos);
            return turn.complete(invitation) ? invitation : null;
        }

        /** Leaves the queue, and wakes the next transaction if this one was first. */
        void leave() {
            synchronized (ConflictQueues.this) {
                boolean wasFirst = isLeader();
                if (!line.tickets.remove(this)) {
                    return;
                }
                if (line.tickets.isEmpty()) {
                    lines.remove(subject);
                } else if (wasFirst) {
                    line.progressNanos = clock.monotonicNanos();
                    line.tickets.getFirst().turn.complete(null);
                }
            }
        }
    }
}
