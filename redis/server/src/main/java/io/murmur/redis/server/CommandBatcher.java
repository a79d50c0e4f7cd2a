package io.murmur.redis.server;

import io.murmur.model.KeyEvent;
import io.murmur.redis.session.ClientSession;
import io.murmur.redis.session.Command;
import io.murmur.redis.session.Command.Flag;
import io.murmur.redis.session.ResolvedCommand;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Groups pipelined commands that must run in order into {@linkplain CommandBatch batches}. Otherwise each would wait
 * for the commit of the previous one.
 *
 * <p>A batch collects commands until no running command conflicts with it. Commands on unrelated keys get separate
 * batches, which run concurrently. A script with undeclared keys conflicts with every command. Waiting batches never
 * conflict with each other: a command that conflicts with two of them waits until they have started.
 *
 * <p>Confined to the connection's event loop.
 */
final class CommandBatcher {

    /** The action that a connection takes for its next command. */
    enum Action {
        RUN,
        /** Pass the command to {@link #add}. */
        BATCH,
        /** Ask again when a command has completed. */
        WAIT
    }

    private final RespServer.Host host;
    private final ClientSession session;
    private final CommandPipeline pipeline;
    private final LongSupplier nanoTime;

    /** The batches that have not started, oldest first. An exclusive one is always alone. */
    private final Deque<CommandBatch> waiting = new ArrayDeque<>();

    private final Map<Integer, CommandBatch> waitingByKeyHash = new HashMap<>();
    private boolean isStartScheduled;

    CommandBatcher(RespServer.Host host, ClientSession session, CommandPipeline pipeline, LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
        this.host = host;
        this.session = session;
        this.pipeline = pipeline;
    }

    /**
     * Decides how to continue with a command.
     *
     * @param hasMoreRequests whether further requests have arrived, which might join this command
     */
    Action actionFor(ResolvedCommand next, boolean hasMoreRequests) {
        CommandBatch batch = conflictingBatch(next);
        if (batch != null) {
            return isBatchable(next) && canJoin(batch, next) ? Action.BATCH : Action.WAIT;
        }
        boolean mustWait = pipeline.mustWait(next, !next.command().isReadOnly());
        if (startsBatch(next, mustWait, hasMoreRequests || !waiting.isEmpty()) && isBatchable(next)) {
            return Action.BATCH;
        }
        return mustWait ? Action.WAIT : Action.RUN;
    }

    /** Returns whether a batch is worthwhile. Reads and plain writes are cheaper outside a transaction. */
    private static boolean startsBatch(ResolvedCommand next, boolean mustWait, boolean isPipelined) {
        if (next.isExclusive()) {
            return next.command().isScript();
        }
        return mustWait ? !next.command().isReadOnly() : isPipelined && CommandBatch.isAtomic(next.command());
    }

    /** Returns whether a command behaves in a transaction as it does alone. */
    private boolean isBatchable(ResolvedCommand next) {
        // Tracking registers keys when a command starts, and an earlier command's write would unregister them.
        if (session.transaction().isOpen() || session.tracking().options() != null) {
            return false;
        }
        Command command = next.command();
        if (command.isScript()) {
            // The first run shows which keys the script uses.
            return session.scripts().contains(next.request());
        }
        if (next.isExclusive() || command.has(Flag.NOSCRIPT)) {
            return false;
        }
        if (command.isReadOnly() && next.cache().events().contains(KeyEvent.MISS)) {
            return false;
        }
        return CommandBatch.isAtomic(command) || next.levels().matchAtomicLevel(next.cache(), host.hasOneRegion());
    }

    private @Nullable CommandBatch conflictingBatch(ResolvedCommand next) {
        CommandBatch first = waiting.peek();
        if (first == null
                || first.isExclusive()
                || next.isExclusive()
                || next.keyHashes().length > InFlightKeys.MAX_KEYS) {
            return first;
        }
        for (int key : next.keyHashes()) {
            CommandBatch batch = waitingByKeyHash.get(key);
            if (batch != null) {
                return batch;
            }
        }
        return null;
    }

    private boolean canJoin(CommandBatch batch, ResolvedCommand next) {
        if (!batch.accepts(next)) {
            return false;
        }
        if (batch.isExclusive() || next.isExclusive() || next.keyHashes().length > InFlightKeys.MAX_KEYS) {
            return waiting.size() == 1 && next.command().isScript();
        }
        for (int key : next.keyHashes()) {
            CommandBatch owner = waitingByKeyHash.get(key);
            // A read of another key would make the transaction lock that key.
            if (owner == null ? next.command().isReadOnly() : !owner.equals(batch)) {
                return false;
            }
        }
        return true;
    }

    /** Adds a command for which {@link #actionFor} has just returned {@link Action#BATCH}. */
    void add(ResolvedCommand command, PendingCommand pending) {
        CommandBatch batch = conflictingBatch(command);
        if (batch == null) {
            batch = new CommandBatch(host.keyspace(), session, pipeline, nanoTime);
            waiting.add(batch);
        }
        batch.add(command, pending);
        for (int key : command.keyHashes()) {
            waitingByKeyHash.put(key, batch);
        }
        scheduleStart();
    }

    /** Defers {@link #startBatches}, so that the commands that are already buffered can join. */
    void scheduleStart() {
        if (!isStartScheduled && !waiting.isEmpty()) {
            isStartScheduled = true;
            session.loop().execute(() -> {
                isStartScheduled = false;
                startBatches();
            });
        }
    }

    /** Starts the batches that need not wait any longer. */
    void startBatches() {
        while (!waiting.isEmpty() && !waiting.peek().mustWait()) {
            CommandBatch batch = waiting.remove();
            batch.forEachKeyHash(waitingByKeyHash::remove);
            batch.start();
        }
    }
}
