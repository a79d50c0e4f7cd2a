package io.murmur.redis.session;

import static io.murmur.redis.resp.CommandException.check;

import io.murmur.datatypes.page.AtomicExecutor;
import io.murmur.datatypes.page.PageSource;
import io.murmur.datatypes.page.Workers;
import io.murmur.datatypes.tree.DamagedCollectionException;
import io.murmur.datatypes.tree.PageContext;
import io.murmur.datatypes.waiting.KeyWaiters.Waiter;
import io.murmur.model.CacheSettings;
import io.murmur.model.Key;
import io.murmur.model.KeyKind;
import io.murmur.protocol.MemoryQuota;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.spi.timing.WaitRecorder;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One execution of a command on a connection. It must be completed with exactly one reply, synchronously or later.
 * Confined to the connection's event loop.
 */
public final class CommandCall implements AtomicExecutor.Caller {

    /** The error text for a command that the client has abandoned; see {@link #isAbandoned}. */
    public static final String ABANDONED_ERROR =
            "TIMEOUT the client disconnected while this node was paused; the command may be partially applied";

    private static final Logger LOG = LoggerFactory.getLogger(CommandCall.class);

    /** Maximum input size that is processed on the event loop. About 10,000 small elements take a few milliseconds. */
    private static final long MAX_INLINE_WORK_BYTES = 1 << 20;

    private final CommandRequest request;
    private final ClientSession session;
    private final Levels levels;
    private final CacheSettings cache;
    private final @Nullable CommandCall parent;
    private final @Nullable StagingArea staged;
    private @Nullable Consumer<Reply> callback;
    private @Nullable PageSource pages;
    private @Nullable Waiter waiter;
    private @Nullable PipelineSnapshot snapshot;
    private CacheSettings selectedCache;
    private KeyKind keyKind;
    private WaitRecorder waits;
    private boolean isFromScript;
    private boolean hasChanged;
    private boolean isInHandler;
    private long startNanos;
    private MemoryQuota.@Nullable Account memory;
    private long stagedBytes;

    /**
     * Creates an execution on the session's selected cache.
     *
     * @param levels the session's consistency levels, or an override for this command
     * @param callback receives the reply
     */
    public CommandCall(CommandRequest request, ClientSession session, Levels levels, Consumer<Reply> callback) {
        this(request, session, levels, session.cache(), null, null, callback);
    }

    public CommandCall(ResolvedCommand command, ClientSession session, Consumer<Reply> callback) {
        this(command.request(), session, command.levels(), command.cache(), null, null, callback);
        this.selectedCache = command.selectedCache();
    }

    private CommandCall(
            CommandRequest request,
            ClientSession session,
            Levels levels,
            CacheSettings cache,
            @Nullable CommandCall parent,
            @Nullable StagingArea staged,
            Consumer<Reply> callback) {
        this.request = request;
        this.session = session;
        this.levels = levels;
        this.cache = cache;
        this.parent = parent;
        this.selectedCache = parent == null ? cache : parent.selectedCache();
        this.keyKind = parent == null ? KeyKind.ENTRY : parent.keyKind();
        this.waits = parent == null ? WaitRecorder.NONE : parent.waits();
        this.staged = staged;
        this.callback = callback;
    }

    public CommandRequest request() {
        return request;
    }

    public ClientSession session() {
        return session;
    }

    /** Returns the consistency levels for the command's reads and writes. */
    public Levels levels() {
        return levels;
    }

    /** Returns the cache that stores the command's keys. */
    public CacheSettings cache() {
        return cache;
    }

    /**
     * Returns the cache that was selected when the command was received or queued. It differs from {@link #cache} if
     * the prefix of the command's keys names another cache.
     */
    public CacheSettings selectedCache() {
        return selectedCache;
    }

    /** Returns the kind of the keys that this execution reads and writes. */
    public KeyKind keyKind() {
        return keyKind;
    }

    /** Returns whether the command runs inside a transaction or script. */
    public boolean isStaged() {
        return staged != null;
    }

    /** Returns whether a script has issued the command, and therefore needs its whole reply in memory. */
    public boolean isFromScript() {
        return isFromScript || (parent != null && parent.isFromScript());
    }

    /** Returns the staging area of the enclosing transaction or script, or null if there is none. */
    public @Nullable StagingArea stagingArea() {
        return staged;
    }

    /** Returns the {@linkplain StagingArea#random generator} of the enclosing transaction, or else {@code shared}. */
    public RandomGenerator random(RandomGenerator shared) {
        return staged == null ? shared : staged.random();
    }

    /** Sets the source of pages for the function that is about to run outside a transaction. */
    public void usePages(PageSource source) {
        pages = source;
    }

    /** Lets this execution and its children read their keys from a snapshot, or from the cluster if it is null. */
    public void useSnapshot(@Nullable PipelineSnapshot shared) {
        snapshot = shared;
    }

    public @Nullable PipelineSnapshot snapshot() {
        return parent == null ? snapshot : parent.snapshot();
    }

    /** Returns the pages of a key from the {@linkplain #usePages current source}, on the function's thread. */
    public PageContext pages(byte[] key) {
        return Objects.requireNonNull(pages, "no function is running").pages(new Key(cache.name(), key));
    }

    /** Runs a handler for this command on staged keys, and returns its reply. May be called on any thread. */
    public Reply runStaged(StagingArea area, Command.Handler handler) {
        CommandCall inner = new CommandCall(request, session, levels, cache, null, area, ignored -> {});
        inner.selectedCache = selectedCache;
        return inner.replyOf(handler, isFromScript());
    }

    /** Runs a command of a transaction or script on its staged keys, and returns the reply. */
    public static Reply runStaged(
            ResolvedCommand command, ClientSession session, StagingArea area, boolean isFromScript) {
        CommandCall call = new CommandCall(
                command.request(), session, command.levels(), command.cache(), null, area, ignored -> {});
        call.selectedCache = command.selectedCache();
        return call.replyOf(command.handler(), isFromScript);
    }

    private Reply replyOf(Command.Handler handler, boolean isForScript) {
        Reply[] holder = {null};
        callback = reply -> holder[0] = reply;
        isFromScript = isForScript;
        handler.run(this);
        Objects.requireNonNull(staged).awaitListings();
        return holder[0] == null
                ? Reply.error("ERR " + request.name() + " is not allowed in a transaction or a script")
                : holder[0];
    }

    /** Runs a task after the enclosing transaction or script commits, or immediately if there is none. */
    public void afterCommit(Runnable task) {
        if (staged != null) {
            staged.afterCommit(task);
        } else {
            task.run();
        }
    }

    /** Caches the current time before the handler runs, to save clock readings. */
    public void beforeHandler(long nowNanos) {
        isInHandler = true;
        startNanos = nowNanos;
    }

    /** Stops using the cached time after the handler has returned. */
    public void afterHandler() {
        isInHandler = false;
    }

    /** Returns {@link SessionEnvironment#nanoTime}, or the cached start time while the handler is running. */
    public long nanos() {
        return isInHandler ? startNanos : session.nanoTime();
    }

    /**
     * Returns {@link #nanos} for a step that is about to write.
     *
     * @throws CommandException if the client has abandoned the command, because the step could overwrite its newer
     *     writes
     */
    public long nanosForWrite() {
        long now = nanos();
        check(!session.connection().isAbandoned(now), ABANDONED_ERROR);
        return now;
    }

    @Override
    public boolean isClientWaiting() {
        return session.connection().isClientWaiting();
    }

    @Override
    public WaitRecorder waits() {
        return waits;
    }

    /** Sets the recorder of the waits of this execution and of the children that it creates later. Returns this object. */
    public CommandCall recordWaitsIn(WaitRecorder recorder) {
        waits = recorder;
        return this;
    }

    @Override
    public Workers workers() {
        return session.connection().environment().workers(CommandWorkerPool.COMMANDS);
    }

    /**
     * Returns a thread-safe check for a scan that starts now. It fails once the client has given up, but not in the
     * first second, because a client that has closed only its output may still read. It never fails in a script.
     */
    public BooleanSupplier whileAwaited() {
        long endNanos = nanos() + TimeUnit.SECONDS.toNanos(1);
        return () -> isStaged() || session.nanoTime() - endNanos < 0 || isClientWaiting();
    }

    /** Returns whether the client disconnected while this node was paused. */
    public boolean isAbandoned() {
        return session.connection().isAbandoned(nanos());
    }

    /**
     * Creates a child execution with a separate reply callback. A write by the child also marks this command as having
     * changed data.
     */
    public CommandCall child(Consumer<Reply> onReply) {
        return new CommandCall(request, session, levels, cache, this, staged, onReply);
    }

    /** Creates a child execution on another cache. */
    public CommandCall child(CacheSettings childCache, Consumer<Reply> onReply) {
        return new CommandCall(request, session, levels, childCache, this, staged, onReply);
    }

    /** Creates a child execution on another cache, with different consistency levels. */
    public CommandCall child(CacheSettings childCache, Levels childLevels, Consumer<Reply> onReply) {
        return new CommandCall(request, session, childLevels, childCache, this, staged, onReply);
    }

    /** Creates a child execution whose keys are of {@link KeyKind#SCRIPT}, which no command argument can address. */
    public CommandCall onScripts(CacheSettings childCache, Levels childLevels) {
        return child(childCache, childLevels, this::reply).onKeysOf(KeyKind.SCRIPT);
    }

    /** Sets the {@linkplain #keyKind kind of the keys} of a new child execution. Returns this object. */
    public CommandCall onKeysOf(KeyKind kind) {
        keyKind = kind;
        return this;
    }

    /**
     * Creates an execution for one attempt of a blocking command. Its errors ignore what earlier attempts changed. Once the
     * command has blocked, its waits are no longer recorded.
     *
     * @param place see {@link #waiter}
     */
    public CommandCall attempt(@Nullable Waiter place, Consumer<Reply> onReply) {
        CommandCall attempt =
                new CommandCall(request, session, levels, cache, isStaged() ? this : null, staged, onReply);
        attempt.waiter = place;
        return attempt.recordWaitsIn(session.isBlocked() ? WaitRecorder.NONE : waits);
    }

    @Override
    public @Nullable Waiter waiter() {
        return parent == null ? waiter : parent.waiter();
    }

    /** Creates an execution outside any transaction, for work that continues after this command has replied. */
    public CommandCall afterReply(Consumer<Reply> onReply) {
        return new CommandCall(request, session, levels, cache, null, null, onReply);
    }

    /** Creates an execution outside any transaction, whose reply, including any error, is discarded. */
    public CommandCall detached() {
        return afterReply(ignored -> {});
    }

    /**
     * Sets the size of what this execution has collected, such as the values of many keys. The reply releases it.
     *
     * @throws CommandException if the node lacks the memory
     */
    public void holdMemory(long bytes) {
        if (bytes > 0 && hasReplied()) {
            return;
        }
        if (staged != null && bytes != stagedBytes) {
            staged.reserve(bytes - stagedBytes);
            stagedBytes = bytes;
        } else if (staged == null && (bytes > 0 || memory != null)) {
            if (memory == null) {
                memory = session.connection().workingMemory().newAccount();
            }
            CommandException.throwIfFailed(memory.resize(bytes));
        }
    }

    /** Records that the command has changed a key. */
    public void markChanged() {
        hasChanged = true;
        if (parent != null) {
            parent.markChanged();
        }
    }

    /** Returns whether the command has changed data. If so, an error must not claim that it had no effect. */
    public boolean hasChanged() {
        return hasChanged || (parent != null && parent.hasChanged());
    }

    public boolean hasReplied() {
        return callback == null;
    }

    /** Completes the command with a reply. Must be called only once. */
    public void reply(Reply reply) {
        Consumer<Reply> onReply = callback;
        if (onReply == null) {
            throw new IllegalStateException("command already has a reply: " + request);
        }
        callback = null;
        holdMemory(0);
        onReply.accept(reply);
    }

    /**
     * Runs the next step of the command, and converts any exception to an error reply. Wrap asynchronous callbacks in
     * it; otherwise an exception would leave the client waiting forever.
     */
    public void runStep(Runnable step) {
        run(call -> step.run());
    }

    /** Runs a handler for this command as a {@linkplain #runStep step}. */
    public void run(Command.Handler handler) {
        try {
            handler.run(this);
        } catch (RuntimeException e) {
            onException(e);
        }
    }

    /** Returns a callback that runs {@code step} as {@link #runStep} does. */
    public <T extends @Nullable Object> Consumer<T> asStep(Consumer<T> step) {
        return result -> {
            try {
                step.accept(result);
            } catch (RuntimeException e) {
                onException(e);
            }
        };
    }

    private void onException(RuntimeException thrown) {
        Reply error;
        if (thrown instanceof CommandException e) {
            error = e.reply();
        } else if (thrown instanceof DamagedCollectionException) {
            LOG.error("{} found a damaged collection", request, thrown);
            error = Reply.error("IOERR " + thrown.getMessage() + "; restore or delete the key");
        } else {
            LOG.error("{} failed unexpectedly", request, thrown);
            error = Reply.error("ERR internal error; see the node's log");
        }
        if (callback != null) {
            reply(error);
        }
    }

    /**
     * Runs a computation on {@code bytes} of input and passes on its result. Large inputs are processed on a worker
     * thread, and the callback returns to the event loop. An enclosing transaction or script moves to the worker as a
     * whole.
     */
    public <R> void compute(long bytes, Supplier<R> compute, Consumer<R> onResult) {
        if (bytes <= MAX_INLINE_WORK_BYTES) {
            onResult.accept(compute.get());
        } else if (staged == null) {
            CommandWorkerPool.submit(this, compute, onResult);
        } else {
            staged.requireWorkerThread();
            onResult.accept(compute.get());
        }
    }

    /** Records that the user may not use a cache in this command, and returns the {@code NOPERM} error to throw. */
    public CommandException deny(String cacheName, String message) {
        return deny(AccessDenial.ofCommand(request.name(), cacheName, message));
    }

    /** Records a denial of this command, and returns the error to throw. */
    public CommandException deny(AccessDenial denial) {
        return session.connection().deny(denial, isFromScript());
    }

    /** Completes the command with an error. The text must start with a code, such as {@code ERR}. */
    public void fail(String error) {
        reply(new Reply.Failed(error));
    }
}
