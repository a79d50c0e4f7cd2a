package io.murmur.redis.session;

import io.murmur.model.CacheSettings;
import io.murmur.redis.resp.CommandRefusal;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One command of one connection, on its way. It is answered exactly once, on the loop of its connection: at once or later. All its methods
 * are for that loop.
 */
public final class CommandCall {

    /** The error of a command that {@link #isGivenUp}. */
    public static final String GIVEN_UP =
            "TIMEOUT the client has left while this node stood still; a part of the command may have been done";

    private static final Logger LOG = LoggerFactory.getLogger(CommandCall.class);

    /** Some milliseconds, if it is about 10,000 short elements. */
    private static final long SHORT_WORK_BYTES = 1 << 20;

    private final CommandRequest request;
    private final ClientSession session;
    private final Levels levels;
    private final CacheSettings cache;
    private final @Nullable CommandCall whole;
    private final @Nullable StagingArea staged;
    private @Nullable Consumer<Reply> then;
    private boolean hasChanged;
    private boolean isBeginning;
    private long beganNanos;

    /**
     * @param levels those of the session, or those said for this command alone
     * @param then told the answer
     */
    public CommandCall(CommandRequest request, ClientSession session, Levels levels, Consumer<Reply> then) {
        this(request, session, levels, session.cache(), null, null, then);
    }

    public CommandCall(ResolvedCommand command, ClientSession session, Consumer<Reply> then) {
        this(command.request(), session, command.levels(), command.cache(), null, null, then);
    }

    /** A command of a transaction or a script, which works on staged keys. */
    CommandCall(ResolvedCommand command, ClientSession session, StagingArea staged, Consumer<Reply> then) {
        this(command.request(), session, command.levels(), command.cache(), null, staged, then);
    }

    private CommandCall(
            CommandRequest request,
            ClientSession session,
            Levels levels,
            CacheSettings cache,
            @Nullable CommandCall whole,
            @Nullable StagingArea staged,
            Consumer<Reply> then) {
        this.request = request;
        this.session = session;
        this.levels = levels;
        this.cache = cache;
        this.whole = whole;
        this.staged = staged;
        this.then = then;
    }

    public CommandRequest request() {
        return request;
    }

    public ClientSession session() {
        return session;
    }

    /** At which its keys are read and written. */
    public Levels levels() {
        return levels;
    }

    /** That of its keys. */
    public CacheSettings cache() {
        return cache;
    }

    /** Whether it is one of a transaction or a script. */
    public boolean isStaged() {
        return staged != null;
    }

    /** Returns the stage of the enclosing transaction or script, or null for a command that runs on its own. */
    public @Nullable StagingArea stage() {
        return staged;
    }

    /** Runs this once the transaction or the script of which it is one has taken effect. */
    public void afterwards(Runnable task) {
        if (staged != null) {
            staged.afterwards(task);
        } else {
            task.run();
        }
    }

    /** Its handler is about to run: whoever needs the time then need not look at the clock. */
    public void begins(long nowNanos) {
        isBeginning = true;
        beganNanos = nowNanos;
    }

    /** Its handler has run. */
    public void hasBegun() {
        isBeginning = false;
    }

    /** The time by {@link System#nanoTime}: while its handler runs, that at which it began. */
    public long nanos() {
        return isBeginning ? beganNanos : System.nanoTime();
    }

    /**
     * The same for a step that is about to write.
     *
     * @throws CommandRefusal when it {@link #isGivenUp}: the step would bury what its client has written since
     */
    public long nanosOfWrite() {
        long now = nanos();
        if (session.line().hasGivenUp(now)) {
            throw new CommandRefusal(GIVEN_UP);
        }
        return now;
    }

    /** Whether its client has left while this node stood still. */
    public boolean isGivenUp() {
        return session.line().hasGivenUp(nanos());
    }

    /** A part of it, done at the same levels; that a part has changed something is known of the whole. */
    public CommandCall part(Consumer<Reply> partThen) {
        return new CommandCall(request, session, levels, cache, this, staged, partThen);
    }

    /** A part of it, about keys of this cache. */
    public CommandCall part(CacheSettings ofKeys, Consumer<Reply> partThen) {
        return new CommandCall(request, session, levels, ofKeys, this, staged, partThen);
    }

    /** A part of it, about keys of this cache, at levels of its own. */
    public CommandCall part(CacheSettings ofKeys, Levels ofPart, Consumer<Reply> partThen) {
        return new CommandCall(request, session, ofPart, ofKeys, this, staged, partThen);
    }

    /** Something done beside it, of which its client never hears, whatever becomes of it. */
    public CommandCall aside() {
        return new CommandCall(request, session, levels, cache, null, staged, ignored -> {});
    }

    /** A key has been changed for it. */
    public void changed() {
        hasChanged = true;
        if (whole != null) {
            whole.changed();
        }
    }

    /** Whether anything has been changed for it: if it fails then, it may not be said that nothing was done. */
    public boolean hasChanged() {
        return hasChanged || (whole != null && whole.hasChanged());
    }

    public boolean isAnswered() {
        return then == null;
    }

    /** Answers. */
    public void answer(Reply reply) {
        Consumer<Reply> teller = then;
        if (teller == null) {
            throw new IllegalStateException("answered twice: " + request);
        }
        then = null;
        teller.accept(reply);
    }

    /**
     * Goes on with the command when what it has asked for is there. What is thrown then is the answer: it would else be lost in the loop, or
     * in whoever told, and the connection would wait for ever.
     */
    public void goOn(Runnable step) {
        try {
            step.run();
        } catch (CommandRefusal e) {
            answerIfNot(e.reply());
        } catch (RuntimeException e) {
            LOG.error("{} failed unexpectedly", request, e);
            answerIfNot(Reply.error("ERR internal error; the node's log says more"));
        }
    }

    /**
     * Does work on so many bytes, and goes on with its result on the loop. What is long would hold up everybody else there, and is done on another thread; a
     * transaction or a script is then done there as a whole.
     *
     * @throws CommandRefusal when too much long work waits already
     */
    public <R> void work(long bytes, Supplier<R> work, Consumer<R> with) {
        if (bytes <= SHORT_WORK_BYTES) {
            with.accept(work.get());
        } else if (staged == null) {
            LongWork.of(this, work, with);
        } else {
            staged.expectLongWork();
            with.accept(work.get());
        }
    }

    private void answerIfNot(Reply reply) {
        if (then != null) {
            answer(reply);
        }
    }

    /** Answers that it failed; the text begins with a code, as {@code ERR}. */
    public void refuse(String error) {
        answer(new Reply.Failed(error));
    }
}
