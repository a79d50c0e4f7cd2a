package io.murmur.scenarios;

import io.murmur.cluster.message.PeerReply;
import io.murmur.cluster.message.PeerRequest;
import io.murmur.cluster.message.TransactionMessage;
import io.murmur.cluster.message.TransactionMessage.Attempt;
import io.murmur.cluster.message.TransactionMessage.ChangeLocks;
import io.murmur.cluster.message.TransactionMessage.Contention;
import io.murmur.cluster.message.TransactionMessage.LockAction;
import io.murmur.cluster.message.TransactionMessage.LockedKey;
import io.murmur.cluster.message.TransactionMessage.Progress;
import io.murmur.cluster.message.TransactionMessage.Replies;
import io.murmur.cluster.message.TransactionMessage.Requests;
import io.murmur.cluster.message.TransactionMessage.Status;
import io.murmur.cluster.message.TransactionMessage.Transfer;
import io.murmur.engine.Engine;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.simulation.Envelopes;
import io.murmur.simulation.NodeEnvironment;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Delivers the messages of transactions to a node's engine. Subclasses inject faults and {@link Mutant}s. They see the
 * {@linkplain Envelopes parts} and the other fields of an envelope, but not the envelope itself.
 */
class TransactionInbox {

    private final Engine engine;
    private final NodeEnvironment environment;

    TransactionInbox(Engine engine, NodeEnvironment environment) {
        this.engine = engine;
        this.environment = environment;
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
                                waiters(it.waiters())));
            case Transfer it -> transfer(from, it);
            case Progress it -> progress(from, it);
        }
    }

    private void serve(NodeId from, Requests it) {
        List<PeerRequest> served = new ArrayList<>();
        for (PeerRequest request : it.requests()) {
            PeerReply reply = answer(it.owner(), request);
            if (reply == null) {
                served.add(request(request));
            } else {
                environment.network().send(from, Envelopes.replyTo(it, reply));
            }
        }
        if (!served.isEmpty()) {
            engine.receive(
                    from,
                    new Requests(it.id(), it.epoch(), it.deadlineNanos(), it.owner(), priority(it.priority()), served));
        }
        List<Integer> slots =
                it.requests().stream().map(request -> request.key().slot()).toList();
        afterRequests(new Locks(new Attempt(from, it.id()), it.epoch(), it.owner(), slots));
    }

    /** Returns the request that the replica receives. */
    PeerRequest request(PeerRequest sent) {
        return sent;
    }

    /** Returns the priority with which the replica queues a transaction. */
    Version priority(Version sent) {
        return sent;
    }

    /** Runs after the delivery of the requests that have arrived together. */
    void afterRequests(Locks locks) {}

    /** Returns the reply to a request that the engine must not see, or null to deliver the request. */
    @Nullable
    PeerReply answer(Version owner, PeerRequest request) {
        return null;
    }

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

    /** Returns the waiting attempts that the coordinator learns of. */
    List<Attempt> waiters(List<Attempt> named) {
        return named;
    }

    void transfer(NodeId from, Transfer message) {
        engine.receive(from, message);
    }

    void progress(NodeId from, Progress message) {
        engine.receive(from, message);
    }

    /** Rejects a transfer that the engine has not seen. */
    final void reject(NodeId from, Transfer message) {
        environment.network().send(from, new Progress(message.senderId(), message.epoch(), Status.REJECTED, 0));
    }

    /** Applies an action to locks, although the coordinator has not asked for it. */
    final void changeLocks(Locks locks, LockAction action) {
        // With the attempt's id, an unlock would also claim that the attempt is over.
        long id = action == LockAction.UNLOCK_ALL
                ? ~locks.attempt().id()
                : locks.attempt().id();
        engine.receive(
                locks.attempt().node(),
                new ChangeLocks(id, locks.epoch(), Long.MAX_VALUE, locks.owner(), action, locks.slots()));
    }

    /** Returns a copy of a transfer whose promises are valid for the given epoch. */
    static Transfer withEpoch(Transfer it, long epoch) {
        return withKeys(
                it, key -> new LockedKey(key.key(), epoch, key.ballot(), key.found(), key.isSettled(), key.change()));
    }

    static Transfer withKeys(Transfer it, UnaryOperator<LockedKey> mapping) {
        return new Transfer(
                it.id(),
                it.epoch(),
                it.senderId(),
                it.owner(),
                it.priority(),
                it.level(),
                it.decisionKey(),
                it.transactionId(),
                it.keys().stream().map(mapping).toList(),
                it.waiters());
    }

    /** The locks of an attempt on the keys of some requests. */
    record Locks(Attempt attempt, long epoch, Version owner, List<Integer> slots) {}

    /** Loses locks at random. Locks hide most races, but the data must stay correct without them. */
    static class LosingLocks extends TransactionInbox {

        private final RandomGenerator random;
        private final double fraction;

        /** Creates an inbox that releases a transaction's locks after the given fraction of its messages. */
        LosingLocks(Engine engine, NodeEnvironment environment, double fraction) {
            super(engine, environment);
            this.random = environment.random();
            this.fraction = fraction;
        }

        @Override
        void afterRequests(Locks locks) {
            if (random.nextDouble() < fraction) {
                changeLocks(locks, LockAction.UNLOCK_ALL);
            }
        }
    }
}
