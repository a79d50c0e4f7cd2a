package io.murmur.redis.server;

import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.ResolvedCommand;
import java.util.Collection;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A command in a connection's pipeline, and its reply once there is one. Confined to the connection's event loop. */
final class PendingCommand implements Consumer<Reply> {

    private final @Nullable ResolvedCommand resolved;
    private final boolean isReplyWanted;
    private final long beganNanos;
    private final long roomBytes;
    private final Runnable task;
    private final BiConsumer<PendingCommand, Reply> onReply;
    private @Nullable Reply reply;
    private long heldBytes;
    private boolean isInHandler = true;
    private boolean areKeysNoted;

    /**
     * @param resolved the command, or null for a request that was rejected before it began
     * @param isReplyWanted false if the client has turned replies off
     */
    PendingCommand(
            @Nullable ResolvedCommand resolved,
            boolean isReplyWanted,
            long beganNanos,
            BiConsumer<PendingCommand, Reply> onReply) {
        this.resolved = resolved;
        this.isReplyWanted = isReplyWanted;
        this.beganNanos = beganNanos;
        this.roomBytes = resolved == null ? 0 : resolved.request().longBytes();
        this.onReply = onReply;
        this.task = () -> {};
    }

    /** Creates a pipeline entry that is not a command: it runs {@code task} after all earlier replies. */
    PendingCommand(Runnable task) {
        this.resolved = null;
        this.isReplyWanted = false;
        this.beganNanos = 0;
        this.roomBytes = 0;
        this.onReply = (command, answer) -> {};
        this.task = task;
        this.reply = Reply.SILENCE;
    }

    @Override
    public void accept(Reply answer) {
        onReply.accept(this, answer);
    }

    /** Returns the command, or null if none began. */
    @Nullable
    ResolvedCommand resolved() {
        return resolved;
    }

    long beganNanos() {
        return beganNanos;
    }

    /** Returns the bytes that a long request takes from the request budget until it is answered. */
    long roomBytes() {
        return roomBytes;
    }

    /** Returns the size of the request on the wire, or 0 if no command began. */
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
    void complete(Reply answer) {
        reply = answer;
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
        return isReplyWanted || reply instanceof Reply.Series ? reply : null;
    }

    /** Accounts for memory that stays in use until the reply is written. */
    void hold(long bytes) {
        heldBytes += bytes;
    }

    long heldBytes() {
        return heldBytes;
    }

    /** Adds the hashes of the command's keys to {@code inFlight}. */
    void addKeysTo(Collection<Integer> inFlight) {
        areKeysNoted = true;
        for (int key : keys()) {
            inFlight.add(key);
        }
    }

    /** Undoes {@link #addKeysTo}, if it was called. */
    void removeKeysFrom(Collection<Integer> inFlight) {
        if (areKeysNoted) {
            for (Integer key : keys()) {
                inFlight.remove(key);
            }
        }
    }

    boolean isWrite() {
        return resolved != null && !resolved.command().isReadOnly();
    }

    /** Returns the hashes of the command's keys. */
    int[] keys() {
        return resolved == null ? new int[0] : resolved.keys();
    }
}
