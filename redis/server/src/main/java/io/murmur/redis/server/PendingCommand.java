package io.murmur.redis.server;

import io.murmur.redis.monitor.RequestTimer;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.AccessDenial;
import io.murmur.redis.session.ClientSession;
import io.murmur.redis.session.Command;
import io.murmur.redis.session.ResolvedCommand;
import io.murmur.spi.timing.RequestTimes;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * A command in a connection's pipeline, its waits, and its reply once there is one. Confined to the connection's event
 * loop, except for recording waits.
 */
final class PendingCommand extends RequestTimer implements Consumer<Reply> {

    private final boolean isReplyWanted;
    private final long addedNanos;

    private final BiConsumer<PendingCommand, Reply> onReply;
    private @Nullable ResolvedCommand resolved;
    private Runnable task = () -> {};
    private @Nullable Reply reply;
    private long startNanos;
    private long arrivalNanos;

    /** The waits of the transaction that the command shares with its batch, or null. */
    private @Nullable RequestTimer sharedTimer;

    private @Nullable LongConsumer onStreamed;

    private long heldBytes;
    private @Nullable CommandQueue queue;
    private @Nullable PendingCommand next;
    private boolean isUnrepeatable;
    private boolean isRejected;
    private boolean isInHandler = true;

    /**
     * Creates the pipeline entry for a request.
     *
     * @param resolved the command, or null for a request that was rejected before it started
     * @param isReplyWanted false if the client has turned replies off
     */
    PendingCommand(
            @Nullable ResolvedCommand resolved,
            boolean isReplyWanted,
            long startNanos,
            BiConsumer<PendingCommand, Reply> onReply) {
        super(startNanos);
        this.resolved = resolved;
        this.isReplyWanted = isReplyWanted;
        this.startNanos = startNanos;
        this.arrivalNanos = startNanos;
        this.addedNanos = startNanos;

        this.onReply = onReply;
    }

    /** Creates a pipeline entry that is not a command: it runs {@code task} after all earlier replies. */
    PendingCommand(Runnable task) {
        this(null, false, 0, (command, result) -> {});
        this.task = task;
        this.reply = Reply.NO_REPLY;
    }

    @Override
    public void accept(Reply result) {
        onReply.accept(this, result);
    }

    /** Returns the command, or null if this entry is a rejected request or a task. */
    @Nullable
    ResolvedCommand resolved() {
        return resolved;
    }

    long startNanos() {
        return startNanos;
    }

    /**
     * Starts a command that has waited in its queue.
     *
     * @param shared the timer of its batch, or null if the command runs alone
     */
    void start(long nanos, @Nullable RequestTimer shared) {
        startNanos = nanos;
        sharedTimer = shared;
    }

    /** Returns when the command was added to the pipeline. */
    long addedNanos() {
        return addedNanos;
    }

    /** Returns when the command began to wait for its start. */
    long arrivalNanos() {
        return arrivalNanos;
    }

    void setArrivalNanos(long nanos) {
        arrivalNanos = nanos;
    }

    /** Returns how long the command waited for its start. */
    long queuedNanos() {
        return Math.max(0, startNanos - arrivalNanos);
    }

    /** Returns the times since the command's start, including the waits of its batch. Call it once, at the end. */
    RequestTimes finish(long elapsedNanos) {
        if (sharedTimer != null) {
            addAll(sharedTimer.times(Long.MAX_VALUE));
        }
        return times(elapsedNanos);
    }

    /** Sets the callback that receives how long the parts of a streamed reply took to read and send, in nanoseconds. */
    void whenStreamed(LongConsumer callback) {
        onStreamed = callback;
    }

    boolean isStreamed() {
        return onStreamed != null;
    }

    /** Reports that the reply has been sent or discarded. */
    void onReplySent(long elapsedNanos) {
        if (onStreamed != null) {
            onStreamed.accept(elapsedNanos);
        }
    }

    /** Returns the command of an entry that has one. */
    ResolvedCommand command() {
        return Objects.requireNonNull(resolved);
    }

    /** Makes a command that has not started fail if the user has lost its permission. */
    void recheckPermissions(ClientSession session) {
        resolved = command().recheckPermissions(session, AccessDenial::error);
    }

    /** Returns the command's queue, or null if it needs none. */
    @Nullable
    CommandQueue queue() {
        return queue;
    }

    void setQueue(CommandQueue owner) {
        queue = owner;
    }

    /** Returns the command that waits behind this one, or null. */
    @Nullable
    PendingCommand next() {
        return next;
    }

    void setNext(@Nullable PendingCommand follower) {
        next = follower;
    }

    /** Completes a command that must not run. */
    void reject(Reply error) {
        isRejected = true;
        markUnrepeatable();
        accept(error);
    }

    boolean isRejected() {
        return isRejected;
    }

    void markUnrepeatable() {
        isUnrepeatable = true;
    }

    /** Returns the bytes that a large request reserves from the memory budget until it completes. */
    long reservedBytes() {
        return resolved == null || isBlocking() ? 0 : resolved.request().reservedBytes();
    }

    /** Returns the RESP-encoded size of the request in bytes, or 0 if this entry is a rejected request or a task. */
    long wireBytes() {
        return resolved == null ? 0 : resolved.request().wireBytes();
    }

    /** Notes that the command's handler has returned, so that a reply from now on is asynchronous. */
    void handlerReturned() {
        isInHandler = false;
    }

    boolean isInHandler() {
        return isInHandler;
    }

    /** Stores the reply until all earlier replies have been written. */
    void complete(Reply result) {
        reply = result;
    }

    boolean isComplete() {
        return reply != null;
    }

    /**
     * Runs the task, if any, and returns the reply to write, or null if the client does not want it. Subscription
     * confirmations are written even when replies are off.
     */
    @Nullable
    Reply deliver() {
        task.run();
        if (isReplyWanted || reply instanceof Reply.Series) {
            return reply;
        }
        onReplySent(0);
        return null;
    }

    /** Accounts for memory that stays in use until the reply is written. */
    void hold(long bytes) {
        heldBytes += bytes;
    }

    long heldBytes() {
        return heldBytes;
    }

    boolean isWrite() {
        return resolved != null && !resolved.command().isReadOnly();
    }

    /**
     * Returns whether the command can run again after it has failed without effect. In a shared transaction, later
     * commands have run by then. {@code EXEC} has consumed its queue, and repeats its own steps.
     */
    boolean isRepeatable() {
        return resolved != null && !isUnrepeatable && !resolved.command().name().equals("exec");
    }

    boolean isBlocking() {
        return resolved != null && resolved.command().has(Command.Flag.BLOCKING);
    }

    boolean isExclusive() {
        return resolved != null && resolved.isExclusive();
    }
}
