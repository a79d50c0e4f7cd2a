package io.murmur.redis.server;

import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.ResolvedCommand;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Command that has begun, and its answer when that is there. */
final class PendingCommand implements Consumer<Reply> {

    /** Null for what never began. */
    final @Nullable ResolvedCommand resolved;

    /** Whether the client wants the answer. */
    final boolean isHeard;

    final long beganNanos;

    /** Of a long request, until it is answered. */
    final long roomBytes;

    /** What is to be done when its answer has left. */
    final Runnable behind;

    private final BiConsumer<PendingCommand, Reply> ended;

    @Nullable
    Reply reply;

    long heldBytes;
    boolean isBeginning = true;

    /** Whether {@link KeysUnderWay} has them. */
    boolean areKeysNoted;

    /** @param ended told the answer */
    PendingCommand(
            @Nullable ResolvedCommand resolved,
            boolean isHeard,
            long beganNanos,
            BiConsumer<PendingCommand, Reply> ended) {
        this.resolved = resolved;
        this.isHeard = isHeard;
        this.beganNanos = beganNanos;
        this.roomBytes = resolved == null ? 0 : resolved.request().longBytes();
        this.ended = ended;
        this.behind = () -> {};
    }

    /** Something that is to be done in its turn, and is no command. */
    PendingCommand(Runnable behind) {
        this.resolved = null;
        this.isHeard = false;
        this.beganNanos = 0;
        this.roomBytes = 0;
        this.ended = (command, answer) -> {};
        this.behind = behind;
        this.reply = Reply.SILENCE;
    }

    @Override
    public void accept(Reply answer) {
        ended.accept(this, answer);
    }

    boolean isWrite() {
        return resolved != null && !resolved.command().isReadOnly();
    }

    /** Returns the hashes of its keys. */
    int[] keys() {
        return resolved == null ? new int[0] : resolved.keys();
    }
}
