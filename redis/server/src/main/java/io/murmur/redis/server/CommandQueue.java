package io.murmur.redis.server;

import io.murmur.protocol.ClientRequest;
import io.murmur.redis.monitor.RequestTimer;
import io.murmur.redis.resp.ClusterErrors;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.ClientSession;
import io.murmur.redis.session.CommandCall;
import io.murmur.redis.session.PipelineSnapshot;
import io.murmur.redis.session.ResolvedCommand;
import io.murmur.spi.Requester;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Commands of one connection that take effect in order: each starts when the previous one has completed. To save round
 * trips, the next {@linkplain CommandBatch commands} may take effect at one instant:
 *
 * <ul>
 *   <li>Consecutive reads get their values from one {@link PipelineSnapshot}.
 *   <li>A longer sequence with writes runs as one {@link SharedTransaction}. If that is rejected, the commands run again
 *       one by one, so that only the responsible one fails.
 * </ul>
 *
 * <p>Confined to the connection's event loop.
 */
final class CommandQueue {
    /** The age at which a snapshot is read again, because slow commands must not keep the values of later ones. */
    private static final long MAX_SNAPSHOT_NANOS = Duration.ofMillis(100).toNanos();

    private static final Reply ABANDONED =
            Reply.error("TIMEOUT the client disconnected, or the node was cut off, while the command was waiting;"
                    + " the command had no effect");

    private static final Reply CLOSING = Reply.error("TRYAGAIN the connection is closing; the command had no effect");

    /** How the first commands run, if an earlier step has decided that. */
    private sealed interface Plan {}

    /** The commands read from a snapshot. */
    private record FromSnapshot(PipelineSnapshot snapshot, long readNanos) implements Plan {}

    /** The commands run one by one. If an earlier write has failed, those that must not follow it are rejected. */
    private record OneByOne(@Nullable Reply earlierFailure) implements Plan {}

    private final CommandScheduler scheduler;
    private final int slot;

    /** The commands that have not started, as a linked list. Most queues never have any. */
    private @Nullable PendingCommand first;

    private @Nullable PendingCommand last;

    /** The number of commands in flight, and 1 more while a snapshot or transaction is. */
    private int running;

    private @Nullable Plan plan;

    /** The number of commands at the front to which the plan applies. */
    private int planned;

    CommandQueue(CommandScheduler scheduler, int slot) {
        this.scheduler = scheduler;
        this.slot = slot;
    }

    /** Returns the slot of the commands, or {@link CommandScheduler#ANY_SLOT}. */
    int slot() {
        return slot;
    }

    boolean belongsTo(CommandScheduler other) {
        return scheduler.equals(other);
    }

    boolean isEmpty() {
        return first == null && running == 0;
    }

    boolean canStart() {
        return first != null && running == 0;
    }

    void add(PendingCommand command) {
        if (last == null) {
            first = command;
        } else {
            last.setNext(command);
        }
        last = command;
    }

    /** Removes the first command, which then counts as running. */
    PendingCommand take() {
        PendingCommand taken = Objects.requireNonNull(first);
        first = taken.next();
        last = first == null ? null : last;
        taken.setNext(null);
        planned = Math.max(0, planned - 1);
        running++;
        return taken;
    }

    void onCompleted() {
        running--;
    }

    /** Makes the waiting commands fail that must not follow a failed write. */
    void onWriteFailed(Reply failure) {
        setPlan(new OneByOne(failure), 0);
        forEachWaiting(command -> planned++);
    }

    void forEachWaiting(Consumer<PendingCommand> action) {
        for (PendingCommand each = first; each != null; each = each.next()) {
            action.accept(each);
        }
    }

    /** Makes the waiting commands read current values, because the running one is about to. */
    void discardSnapshot() {
        if (plan instanceof FromSnapshot) {
            setPlan(null, 0);
        }
    }

    private void setPlan(@Nullable Plan next, int commands) {
        plan = next;
        planned = commands;
    }

    /** Starts the next command or batch. Call it only if {@link #canStart}. */
    void startNext(long nowNanos) {
        PendingCommand next = Objects.requireNonNull(first);
        Reply rejection = rejection(next, nowNanos);
        if (rejection != null) {
            take().reject(rejection);
        } else if (!next.command().isRead() && mayBeAbandoned(next, nowNanos)) {
            take().accept(ABANDONED);
        } else if (planned > 0
                && plan instanceof FromSnapshot it
                && it.snapshot.size() > 0
                && nowNanos - it.readNanos < MAX_SNAPSHOT_NANOS) {
            scheduler.run(take(), it.snapshot, nowNanos);
        } else if ((planned > 0 && plan instanceof OneByOne) || !tryStartBatch(next, nowNanos)) {
            next.start(nowNanos, null);
            scheduler.run(take(), null, nowNanos);
        }
    }

    private @Nullable Reply rejection(PendingCommand next, long nowNanos) {
        if (scheduler.isStopped() || scheduler.session().connection().isAbandoned(nowNanos)) {
            return CLOSING;
        }
        return planned > 0 && plan instanceof OneByOne it && it.earlierFailure != null
                ? FailedWrites.rejection(next.command(), it.earlierFailure)
                : null;
    }

    /**
     * Returns whether the client may have given up on a command, and written newer data since
     * (docs/design/clients.md#abandoned-commands).
     */
    private boolean mayBeAbandoned(PendingCommand command, long nowNanos) {
        ClientSession.Connection connection = scheduler.session().connection();
        return nowNanos - command.addedNanos() > Requester.MIN_CLIENT_TIMEOUT_NANOS
                && (!connection.isClientWaiting() || connection.mayHaveMissedDisconnect(command.addedNanos()));
    }

    private boolean tryStartBatch(PendingCommand next, long nowNanos) {
        boolean isContended = plan instanceof FromSnapshot it && it.snapshot.isContended();
        setPlan(null, 0);
        if (next.next() == null) {
            return false;
        }
        CommandBatch reads = CommandBatch.of(next, ClientRequest.MAX_BATCH, ResolvedCommand::isRead);
        boolean hasOnlyReads = reads.size() > 0 && reads.commands().getLast().next() == null;
        if ((isContended || !hasOnlyReads) && !mayBeAbandoned(next, nowNanos)) {
            boolean hasOneRegion = scheduler.host().hasOneRegion();
            CommandBatch batch = CommandBatch.of(
                    next, CommandBatch.MAX_KEYS, command -> CommandBatch.suitsTransaction(command, hasOneRegion));
            if (batch.isWorthTransaction(!isContended)) {
                transact(batch, nowNanos);
                return true;
            }
        }
        if (isContended || reads.size() < 2) {
            setPlan(new OneByOne(null), reads.size());
            return false;
        }
        CommandCall call = startBatch(reads, nowNanos);
        call.runStep(() -> scheduler.host().keyspace().readSnapshot(call, reads.keys(), snapshot -> {
            int covered = reads.commandsWithin(snapshot.size());
            if (covered == reads.size() || snapshot.isContended()) {
                setPlan(new FromSnapshot(snapshot, scheduler.nanoTime()), covered);
            } else {
                // The values are too large for one reply.
                setPlan(new OneByOne(null), reads.size());
            }
            endBatch(List.of());
        }));
        return true;
    }

    private void transact(CommandBatch batch, long nowNanos) {
        CommandCall call = startBatch(batch, nowNanos);
        SharedTransaction body = new SharedTransaction(batch.commands(), scheduler.session(), scheduler::nanoTime);
        call.runStep(() -> scheduler.host().keyspace().transact(call, batch.keys(), body, replies -> {
            // Without any reply, the first command is a large read, and others are likely to follow.
            setPlan(new OneByOne(null), replies.isEmpty() ? batch.size() : 0);
            endBatch(replies);
        }));
    }

    /** Returns the execution of a batch, which gets a reply only if it fails. */
    private CommandCall startBatch(CommandBatch batch, long nowNanos) {
        running++;
        RequestTimer timer = new RequestTimer(nowNanos);
        batch.commands().forEach(command -> command.start(nowNanos, timer));
        CommandCall[] call = new CommandCall[1];
        call[0] = new CommandCall(batch.commands().getFirst().command(), scheduler.session(), error -> {
            boolean hasTimedOut =
                    scheduler.nanoTime() - nowNanos >= scheduler.host().writeTimeoutNanos();
            boolean isFinal = call[0].hasChanged()
                    || ClusterErrors.isOutcomeUnknown(error)
                    || (hasTimedOut && ClusterErrors.isClusterFault(error));
            setPlan(new OneByOne(null), batch.size());
            endBatch(Collections.nCopies(isFinal ? batch.size() : 0, error));
        });
        return call[0].recordWaitsIn(timer);
    }

    /** Completes the first commands with these replies, and continues with the others. */
    private void endBatch(List<Reply> replies) {
        for (Reply reply : replies) {
            PendingCommand command = take();
            command.markUnrepeatable();
            command.accept(reply);
        }
        running--;
        scheduler.onBatchEnded(this);
    }
}
