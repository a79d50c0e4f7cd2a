package io.murmur.redis.server;

import com.google.common.collect.Iterables;
import io.murmur.model.Slots;
import io.murmur.redis.resp.ClusterErrors;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.ClientSession;
import io.murmur.redis.session.CommandCall;
import io.murmur.redis.session.CommandOrder;
import io.murmur.redis.session.PipelineSnapshot;
import io.murmur.redis.session.ResolvedCommand;
import io.netty.util.collection.IntObjectHashMap;
import io.netty.util.collection.IntObjectMap;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Starts the commands of a connection so that they take effect in its {@link CommandOrder}
 * (docs/design/clients.md#pipelines).
 *
 * <p>In full order, all commands pass through one {@link CommandQueue}. In slot order, each slot has its own queue.
 * Scripts and commands on several slots then use a further queue, which is never in use together with the others. An
 * {@linkplain ResolvedCommand#isExclusive exclusive} command runs when all queues are empty.
 *
 * <p>Confined to the connection's event loop.
 */
final class CommandScheduler {
    /** Stands for the slot of a command that is ordered with all others. */
    static final int ANY_SLOT = Slots.COUNT;

    private final RespServer server;
    private final ClientSession session;
    private final LongSupplier nanoTime;
    private final Runnable onBatchEnded;
    private final String clientHost;
    private final QueuedWrites queuedWrites;
    private final FailedWrites failedWrites = new FailedWrites();
    private final CommandQueue anySlot = new CommandQueue(this, ANY_SLOT);

    /** The queues of slots that are not empty. */
    private final IntObjectMap<CommandQueue> bySlot = new IntObjectHashMap<>();

    /** The queues that may be able to start a command. */
    private final Queue<CommandQueue> ready = new ArrayDeque<>(1);

    /** The number of commands in queues that are not reads. */
    private int writes;

    private boolean isStarting;
    private boolean isStopped;

    /** @param onBatchEnded must add the commands that can follow, and then call {@link #startQueued} */
    CommandScheduler(RespServer server, ClientSession session, LongSupplier nanoTime, Runnable onBatchEnded) {
        this.server = server;
        this.session = session;
        this.nanoTime = nanoTime;
        this.onBatchEnded = onBatchEnded;
        this.clientHost = session.connection().host();
        this.queuedWrites = server.queuedWrites(session.loop());
    }

    /** Returns the slot within which a command keeps its order. */
    int slotOf(ResolvedCommand command) {
        if (session.order() == CommandOrder.FULL || command.command().isScript() || bypassesQueues(command)) {
            return ANY_SLOT;
        }
        List<byte[]> keys = command.keyArguments();
        int slot = Slots.of(keys.getFirst());
        for (int index = 1; index < keys.size() && slot != ANY_SLOT; index++) {
            slot = Slots.of(keys.get(index)) == slot ? slot : ANY_SLOT;
        }
        return slot;
    }

    private boolean bypassesQueues(ResolvedCommand command) {
        return command.isExclusive() || session.transaction().isOpen();
    }

    /** Returns whether a command cannot be {@linkplain #add added} until others have completed. */
    boolean mustWait(ResolvedCommand command, int slot) {
        if (command.isExclusive()) {
            return !anySlot.isEmpty() || !bySlot.isEmpty();
        }
        // Tracking registers keys when a command is added, and an earlier write would unregister them.
        if (writes > 0
                && session.tracking().options() != null
                && (command.isRead() || command.command().isScript())) {
            return true;
        }
        return slot == ANY_SLOT ? !bySlot.isEmpty() : !anySlot.isEmpty();
    }

    /** Returns a future for the {@link QueuedWrites} that a command must follow, or null if there are none. */
    @Nullable
    CompletableFuture<?> awaitOtherConnections(ResolvedCommand command, long arrivalNanos) {
        return queuedWrites.isEmpty() || !command.isRead()
                ? null
                : queuedWrites.await(
                        clientHost,
                        command,
                        write -> arrivalNanos - write.addedNanos() >= 0
                                && !Objects.requireNonNull(write.queue()).belongsTo(this));
    }

    /**
     * Runs or queues a command.
     *
     * @param hasFollowers whether further requests have arrived, which might form a batch with this one
     */
    void add(PendingCommand pending, int slot, boolean hasFollowers, long nowNanos) {
        ResolvedCommand command = pending.command();
        Reply rejection = failedWrites.isEmpty() ? null : failedWrites.reject(slot, command);
        if (rejection != null) {
            session.transaction().onRejected(command.request(), rejection);
            pending.reject(rejection);
            return;
        }
        if (bypassesQueues(command)) {
            run(pending, null, nowNanos);
            return;
        }
        CommandQueue queue = slot == ANY_SLOT ? anySlot : bySlot.get(slot);
        if (queue == null) {
            queue = new CommandQueue(this, slot);
            bySlot.put(slot, queue);
        }
        boolean isFirst = queue.isEmpty();
        queue.add(pending);
        pending.setQueue(queue);
        writes += command.isRead() ? 0 : 1;
        if (isFirst && !(hasFollowers && gainsFromBatch(command, slot))) {
            run(queue.take(), null, nowNanos);
            return;
        }
        if (!command.isRead()) {
            queuedWrites.add(clientHost, pending);
        }
        if (isFirst) {
            ready.add(queue);
        }
    }

    /** A read of one replica usually completes immediately. In slot order, most plain commands have different slots. */
    private static boolean gainsFromBatch(ResolvedCommand command, int slot) {
        return slot == ANY_SLOT
                ? !(command.isRead() && command.levels().readsOneReplica(command.cache()))
                : command.isAtomic();
    }

    /** Starts the queued commands whose turn has come. */
    void startQueued() {
        if (isStarting) {
            return;
        }
        isStarting = true;
        try {
            for (CommandQueue queue = ready.poll(); queue != null; queue = ready.poll()) {
                if (queue.canStart()) {
                    queue.startNext(nanoTime());
                }
            }
        } finally {
            isStarting = false;
        }
    }

    /** Runs a command's handler, which reads from the snapshot unless that is null. */
    void run(PendingCommand pending, @Nullable PipelineSnapshot snapshot, long nowNanos) {
        CommandCall call = new CommandCall(pending.command(), session, pending).recordWaitsIn(pending);
        call.useSnapshot(snapshot);
        call.beforeHandler(nowNanos);
        session.transaction().run(pending.command(), call);
        call.afterHandler();
    }

    /** Records the result of a command. The caller must then call {@link #startQueued}. */
    void onCompleted(PendingCommand pending, Reply result) {
        CommandQueue queue = pending.queue();
        if (ClusterErrors.isClusterFault(result) && !pending.isRejected() && FailedWrites.isWrite(pending.command())) {
            failedWrites.add(queue == null ? ANY_SLOT : queue.slot(), result);
            if (queue != null) {
                queue.onWriteFailed(result);
            }
        }
        if (queue != null) {
            if (!pending.command().isRead()) {
                writes--;
                queuedWrites.remove(clientHost, pending);
            }
            queue.onCompleted();
            onProgress(queue);
        }
    }

    /** Continues after a queue's snapshot or transaction. */
    void onBatchEnded(CommandQueue queue) {
        onProgress(queue);
        onBatchEnded.run();
    }

    private void onProgress(CommandQueue queue) {
        if (queue.canStart()) {
            ready.add(queue);
        } else if (queue.isEmpty()) {
            queue.discardSnapshot();
            bySlot.remove(queue.slot());
        }
    }

    /** Makes the commands fail that have not started. */
    void stop() {
        isStopped = true;
        startQueued();
    }

    /** Makes the queued commands fail for which the user has lost the permission. */
    void recheckPermissions() {
        for (CommandQueue queue : Iterables.concat(List.of(anySlot), bySlot.values())) {
            queue.forEachWaiting(command -> command.recheckPermissions(session));
        }
    }

    boolean isStopped() {
        return isStopped;
    }

    FailedWrites failedWrites() {
        return failedWrites;
    }

    ClientSession session() {
        return session;
    }

    RespServer.Host host() {
        return server.host();
    }

    long nanoTime() {
        return nanoTime.getAsLong();
    }
}
