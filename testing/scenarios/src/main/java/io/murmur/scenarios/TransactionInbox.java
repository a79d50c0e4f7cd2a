package io.murmur.scenarios;

import io.murmur.engine.Engine;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.peer.PeerReply;
import io.murmur.peer.TransactionMessage;
import io.murmur.peer.TransactionMessage.Answer;
import io.murmur.peer.TransactionMessage.ChangeLocks;
import io.murmur.peer.TransactionMessage.Contention;
import io.murmur.peer.TransactionMessage.Forget;
import io.murmur.peer.TransactionMessage.LockAction;
import io.murmur.peer.TransactionMessage.Query;
import io.murmur.peer.TransactionMessage.Replies;
import io.murmur.peer.TransactionMessage.Requests;
import io.murmur.peer.TransactionMessage.Resolve;
import io.murmur.peer.TransactionMessage.Resolved;
import io.murmur.peer.TransactionMessage.Vote;
import io.murmur.peer.TransactionMessage.Voted;
import io.murmur.simulation.Envelopes;
import io.murmur.simulation.NodeEnvironment;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.random.RandomGenerator;

/**
 * Delivers the messages of transactions to a node's engine. Subclasses inject faults and {@link Mutant}s. They see the
 * {@linkplain Envelopes parts} and the other fields of an envelope, but not the envelope itself.
 */
class TransactionInbox {

    private final Engine engine;

    TransactionInbox(Engine engine) {
        this.engine = engine;
    }

    final void receive(NodeId from, TransactionMessage message) {
        switch (message) {
            case Requests requests -> serve(from, requests);
            case ChangeLocks change -> change(from, change);
            case Replies it ->
                engine.receive(
                        from,
                        new Replies(
                                it.id(),
                                it.epoch(),
                                it.replies().stream().map(this::reply).toList(),
                                contention(it.contention()),
                                it.clock()));
            case Vote it -> vote(from, it);
            case Resolve it -> resolve(from, it);
            case Query it -> query(from, it);
            case Voted ignored -> deliver(from, message);
            case Resolved ignored -> deliver(from, message);
            case Forget ignored -> deliver(from, message);
            case Answer ignored -> deliver(from, message);
        }
    }

    private void serve(NodeId from, Requests it) {
        deliver(
                from,
                new Requests(
                        it.id(), it.epoch(), it.deadlineNanos(), it.owner(), priority(it.priority()), it.requests()));
        List<Integer> slots =
                it.requests().stream().map(request -> request.key().slot()).toList();
        afterRequests(new Locks(from, it.id(), it.epoch(), it.owner(), slots));
    }

    /** Returns the priority with which the replica queues a transaction. */
    Version priority(Version sent) {
        return sent;
    }

    /** Runs after the delivery of the requests that have arrived together. */
    void afterRequests(Locks locks) {}

    void change(NodeId from, ChangeLocks message) {
        engine.receive(from, message);
    }

    /** Returns the reply that the coordinator receives. */
    PeerReply reply(PeerReply sent) {
        return sent;
    }

    /** Returns the contention that the coordinator learns of. */
    Contention contention(Contention reported) {
        return reported;
    }

    void vote(NodeId from, Vote message) {
        deliver(from, message);
    }

    void resolve(NodeId from, Resolve message) {
        deliver(from, message);
    }

    void query(NodeId from, Query message) {
        deliver(from, message);
    }

    void deliver(NodeId from, TransactionMessage message) {
        engine.receive(from, message);
    }

    /** Applies an action to locks, although the coordinator has not asked for it. */
    final void changeLocks(Locks locks, LockAction action) {
        engine.receive(
                locks.coordinator(),
                new ChangeLocks(locks.id(), locks.epoch(), Long.MAX_VALUE, locks.owner(), null, action, locks.slots()));
    }

    /** The locks of an attempt on the keys of some requests. */
    record Locks(NodeId coordinator, long id, long epoch, Version owner, List<Integer> slots) {}

    /** Loses locks at random. Locks hide most races, but the data must stay correct without them. */
    static class LosingLocks extends TransactionInbox {

        private final RandomGenerator random;
        private final double fraction;

        /** Creates an inbox that releases a transaction's locks after the given fraction of its messages. */
        LosingLocks(Engine engine, NodeEnvironment environment, double fraction) {
            super(engine);
            this.random = environment.random();
            this.fraction = fraction;
        }

        @Override
        void afterRequests(Locks locks) {
            if (random.nextDouble() < fraction) {
                changeLocks(locks, LockAction.UNLOCK);
            }
        }
    }

    /**
     * Also loses the renewals of some transactions, and at first the replies to their votes. The replicas then recover a
     * transaction whose coordinator still asks for votes. Other transactions lose their outcomes.
     */
    static final class LosingLocksAndVotes extends LosingLocks {

        private static final int ONE_IN = 16;
        private static final Duration SILENCE = Duration.ofMillis(700);

        private final Map<Long, Long> firstVoteNanos = new HashMap<>();
        private final NodeEnvironment environment;

        LosingLocksAndVotes(Engine engine, NodeEnvironment environment, double fraction) {
            super(engine, environment, fraction);
            this.environment = environment;
        }

        @Override
        void change(NodeId from, ChangeLocks message) {
            if (message.action() != LockAction.RENEW || message.id() % ONE_IN != 0) {
                super.change(from, message);
            }
        }

        @Override
        void deliver(NodeId from, TransactionMessage message) {
            long now = environment.clock().monotonicNanos();
            boolean isLost = switch (message) {
                case Voted it
                when it.id() % ONE_IN == 0 ->
                    now - firstVoteNanos.computeIfAbsent(it.id(), id -> now) < SILENCE.toNanos();
                case Resolve it -> it.transactionId().wallMillis() % ONE_IN == 0;
                default -> false;
            };
            if (!isLost) {
                super.deliver(from, message);
            }
        }
    }
}
