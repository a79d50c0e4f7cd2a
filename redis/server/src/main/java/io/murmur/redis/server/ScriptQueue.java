package io.murmur.redis.server;

import io.murmur.redis.keyspace.Keyspace;
import io.murmur.redis.keyspace.StagedKeyspace;
import io.murmur.redis.resp.ClusterErrors;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.ClientSession;
import io.murmur.redis.session.CommandCall;
import io.murmur.redis.session.ResolvedCommand;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;

/**
 * Runs a connection's pipelined scripts in order, and commits consecutive ones in one transaction. Scripts with
 * undeclared keys cannot run concurrently, so each would otherwise wait for the commit of the previous one. Job queues
 * such as BullMQ send all their work this way.
 *
 * <p>If a batch fails without effect, its scripts run again one by one, so that only the responsible script fails.
 * Confined to the connection's event loop.
 */
final class ScriptQueue {

    /** Maximum number of scripts in one transaction. */
    private static final int MAX_BATCH_SIZE = 32;

    /** Time after which a batch starts no further script, because it blocks a shard's event loop. */
    private static final long MAX_BATCH_NANOS = Duration.ofMillis(20).toNanos();

    /** The limit for later runs of a batch. Dropping a script then wastes its earlier runs and the reads of its keys. */
    private static final long MAX_RERUN_NANOS = Duration.ofMillis(50).toNanos();

    private record Script(ResolvedCommand command, CommandCall call) {
        boolean canShareTransactionWith(Script other) {
            return call.cache().name().equals(other.call().cache().name())
                    && call.levels().equals(other.call().levels());
        }
    }

    private final Keyspace keyspace;
    private final ClientSession session;

    /** The scripts that have no reply yet, starting with the running ones. */
    private final Deque<Script> scripts = new ArrayDeque<>();

    private boolean isRunning;

    /** The number of scripts at the front of the queue that were part of a failed batch. */
    private int unbatched;

    ScriptQueue(Keyspace keyspace, ClientSession session) {
        this.keyspace = keyspace;
        this.session = session;
    }

    /** Returns whether a command should run through this queue. */
    boolean accepts(ResolvedCommand command) {
        return command.command().isScript()
                && command.isExclusive()
                && session.scripts().contains(command.request())
                && !session.scripts().declaresAllKeys(command.request())
                && !session.transaction().isOpen()
                // Tracking registers keys when a command starts, and an earlier script's write would unregister them.
                && session.tracking().options() == null;
    }

    boolean isEmpty() {
        return scripts.isEmpty();
    }

    boolean isFull() {
        return scripts.size() >= 2 * MAX_BATCH_SIZE;
    }

    /** Queues a script. All other commands in flight on the connection must be in this queue. */
    void add(ResolvedCommand command, CommandCall call) {
        scripts.add(new Script(command, call));
        if (!isRunning) {
            isRunning = true;
            // Deferred, so that the scripts that arrived together form one batch.
            session.loop().execute(this::runNext);
        }
    }

    private void runNext() {
        Script first = scripts.peek();
        if (first == null) {
            isRunning = false;
            return;
        }
        if (!session.connection().isOpen()) {
            complete(Collections.nCopies(scripts.size(), Reply.NO_REPLY));
            return;
        }
        List<Script> batch = scripts.stream()
                .limit(unbatched > 0 ? 1 : MAX_BATCH_SIZE)
                .takeWhile(first::canShareTransactionWith)
                .toList();
        if (batch.size() > 1) {
            new Batch(batch).start();
        } else {
            unbatched = Math.max(0, unbatched - 1);
            CommandCall call = first.call().child(reply -> complete(List.of(reply)));
            call.runStep(() -> first.command().command().handler().run(call));
        }
    }

    /** Sends the replies of the first scripts, and continues with the others. */
    private void complete(List<Reply> replies) {
        replies.forEach(reply -> scripts.remove().call().reply(reply));
        session.loop().execute(this::runNext);
    }

    /** One transaction for the first scripts of the queue. */
    private final class Batch implements Keyspace.TransactionBody<List<Reply>> {
        private final List<Script> members;
        private final CommandCall call;

        /** The number of scripts that fit in the time limit. It never grows, because more scripts need more keys. */
        private volatile int size;

        private volatile long limitNanos = MAX_BATCH_NANOS;

        Batch(List<Script> members) {
            this.members = members;
            this.size = members.size();
            this.call = new CommandCall(members.getFirst().command(), session, this::onFailure);
        }

        void start() {
            call.runStep(() -> {
                List<byte[]> keys = new ArrayList<>();
                members.forEach(script -> keys.addAll(script.command().keyArguments()));
                keyspace.transact(call, keys, this, ScriptQueue.this::complete);
            });
        }

        @Override
        public List<Reply> run(StagedKeyspace staged) {
            long startNanos = System.nanoTime();
            List<Reply> replies = new ArrayList<>();
            for (Script script : members.subList(0, size)) {
                replies.add(script.call()
                        .runStaged(staged, script.command().command().handler()));
                if (System.nanoTime() - startNanos > limitNanos) {
                    break;
                }
            }
            size = replies.size();
            limitNanos = MAX_RERUN_NANOS;
            return replies;
        }

        private void onFailure(Reply error) {
            if (call.hasChanged() || ClusterErrors.isOutcomeUnknown(error)) {
                complete(Collections.nCopies(members.size(), error));
            } else {
                unbatched = members.size();
                runNext();
            }
        }
    }
}
