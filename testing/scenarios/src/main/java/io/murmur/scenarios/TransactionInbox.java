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
import io.murmur.simulation.NodeEnvironment;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** Delivers the messages of transactions to a node's engine. Subclasses inject faults and {@link Mutant}s. */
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
                                replies(it.replies()),
                                contention(it.contention()),
                                waiters(it.waiters())));
            case Transfer it -> transfer(from, it);
            case Progress it -> progress(from, it);
        }
    }

    void serve(NodeId from, Requests message) {
        List<PeerRequest> served = new ArrayList<>();
        for (PeerRequest request : message.requests()) {
            PeerReply reply = answer(message.owner(), request);
            if (reply == null) {
                served.add(request);
            } else {
                environment
                        .network()
                        .send(from, new Replies(message.id(), message.epoch(), List.of(reply), Contention.NONE));
            }
        }
        if (!served.isEmpty()) {
            engine.receive(from, withRequests(message, served));
        }
    }

    /** Returns the reply to a request that the engine must not see, or null to deliver the request. */
    @Nullable
    PeerReply answer(Version owner, PeerRequest request) {
        return null;
    }

    void change(NodeId from, ChangeLocks message) {
        engine.receive(from, message);
    }

    /** Returns the replies that the coordinator receives. */
    List<PeerReply> replies(List<PeerReply> sent) {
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

    /** Applies an action to the locks on the keys of a message, although the coordinator has not asked for it. */
    final void changeLocks(NodeId from, Requests message, LockAction action) {
        List<Integer> slots =
                message.requests().stream().map(request -> request.key().slot()).toList();
        // With the attempt's id, an unlock would also claim that the attempt is over.
        long id = action == LockAction.UNLOCK_ALL ? ~message.id() : message.id();
        engine.receive(from, new ChangeLocks(id, message.epoch(), Long.MAX_VALUE, message.owner(), action, slots));
    }

    static Requests withRequests(Requests it, List<PeerRequest> requests) {
        return new Requests(it.id(), it.epoch(), it.deadlineNanos(), it.owner(), it.priority(), requests);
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
        void serve(NodeId from, Requests message) {
            super.serve(from, message);
            if (random.nextDouble() < fraction) {
                changeLocks(from, message, LockAction.UNLOCK_ALL);
            }
        }
    }
}
