package io.murmur.redis.session;

import io.murmur.model.CacheSettings;
import io.murmur.model.Key;
import io.murmur.model.RangeTombstone;
import io.murmur.model.SlotSet;
import io.murmur.model.Version;
import io.murmur.model.sketch.HotKeySketch;
import io.murmur.protocol.MemoryQuota;
import io.murmur.redis.backend.ChangeBackend;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.security.Permission;
import io.murmur.security.User;
import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The state of one Redis connection: user, selected cache, protocol version, transaction, subscriptions and client
 * options. Confined to the connection's event loop.
 */
public final class ClientSession {

    /** The mode set by {@code CLIENT REPLY}. */
    public enum ReplyMode {
        ALL,
        NONE
    }

    /** The network connection of a session. */
    public interface Connection {

        /** Closes the connection after the replies to the current command and all earlier commands. */
        void closeAfterReplies();

        /** Sets the authenticated user; null if security is disabled or the client has logged out. */
        void setUser(@Nullable User user);

        /** Returns whether the connection is open. */
        boolean isOpen();

        /**
         * Returns whether the connection is closed or half-closed, even if unread requests precede the close. The
         * client may still be reading replies.
         */
        boolean isInputClosed();

        /** Returns whether the client has not closed its side, even if this node is shutting down. Thread-safe. */
        boolean isClientConnected();

        /**
         * Returns whether the client relies on its commands to run without waiting for their replies: it has turned
         * replies off, or has closed its side before it could have timed out. Thread-safe.
         */
        boolean isFireAndForget();

        /** Returns whether the client is known not to have given up on its commands. Thread-safe. */
        default boolean isClientWaiting() {
            return isFireAndForget() || isClientConnected();
        }

        /**
         * Returns whether a network partition could have hidden that the client has given up on a command.
         *
         * @param sinceNanos when the command arrived, from {@link SessionEnvironment#nanoTime}
         */
        boolean mayHaveMissedDisconnect(long sinceNanos);

        /**
         * Returns whether the client disconnected while this process was paused. It may since have retried on another
         * node and written newer values. Call it on the event loop.
         *
         * @param nowNanos a {@link SessionEnvironment#nanoTime} reading
         */
        boolean isAbandoned(long nowNanos);

        /** Returns the hot-key sketch of the connection's event loop. Use it only on that loop. */
        HotKeySketch hotKeys();

        SessionEnvironment environment();

        /** Sends a push message between replies. Call it on the event loop. */
        void push(Reply message);

        /**
         * Reserves memory for the reply that an exclusive command is building, or for the next part of a streamed
         * reply, until that is complete. Replaces any earlier reservation. Thread-safe.
         *
         * @return false if the unread replies of other clients leave no memory
         */
        boolean tryReserveReply(long bytes);

        /** Returns the account for what the connection keeps between its commands. It closes with the connection. */
        MemoryQuota.Account stateMemory();

        /** Returns the node's quota for what running commands hold. */
        MemoryQuota workingMemory();

        /** Returns the node's {@code timeouts.write}. */
        long writeTimeoutNanos();

        /**
         * Runs a task after the replies to all commands in flight, or after a short delay if a command is blocked. Call
         * it on the event loop.
         */
        void afterReplies(Runnable task);

        /** Applies backpressure: starts no further command until the future completes. Call it on the event loop. */
        void pauseUntil(CompletableFuture<?> ready);

        /** Records whether the client waits in a blocking command, for {@code INFO}. Call it on the event loop. */
        void setBlocked(boolean isBlocked);

        /** Closes the connection immediately. Thread-safe. */
        void kill();

        /**
         * Resolves a command issued by a script, and checks the user's permissions.
         *
         * @param selected the script's {@linkplain CommandCall#selectedCache selected cache}
         * @throws CommandException if the command is invalid or not permitted
         */
        ResolvedCommand resolve(CommandRequest request, CacheSettings selected);

        /**
         * Returns whether {@link #resolve} would permit a command, without recording a denial. Thread-safe.
         *
         * @throws CommandException if the command is invalid
         */
        boolean isPermitted(CommandRequest request, CacheSettings selected);

        /** Returns the cache that stores a key: the selected one, unless its prefix names another. Thread-safe. */
        CacheSettings cacheOf(CacheSettings selected, byte[] key);

        /**
         * Returns why the user may not run a command now, or null if it is permitted. Thread-safe.
         *
         * @throws CommandException if the command is unknown, or has the wrong number of arguments
         */
        @Nullable
        AccessDenial denial(CommandRequest request, CacheSettings cache);

        /** Records a denial in the audit log, and returns the exception to throw for it. Thread-safe. */
        CommandException deny(AccessDenial denial, boolean isFromScript);

        /** Returns the connection's {@code CLIENT LIST} entry. Call it on the event loop. */
        ClientInfo info();

        /** Returns the client's host, without the port. */
        String host();

        /** Returns the connection's socket. */
        Channel channel();

        /** Returns whether the client is given the nodes' external addresses. */
        boolean isExternal();

        /** Returns the kind of server that the connection's port presents. */
        ServerMode mode();

        /** Returns the number of the port that accepted the connection. */
        int localPort();

        /**
         * Returns the slots whose keys are listed, counted and notified to a cluster client, or null for a standalone
         * client, which sees all keys. The caller must not modify the set.
         */
        @Nullable
        BitSet masterSlots();

        /** Returns the client's {@code host:port}. */
        String address();
    }

    private final long id;
    private final EventLoop loop;
    private CacheSettings defaultCache;
    private final Connection connection;
    private final SessionWrites writes = new SessionWrites();
    private final Subscriptions subscriptions;
    private final QueuedTransaction transaction;
    private final TrackingState tracking;
    private final HashFieldsets fieldsets;
    private CacheSettings cache;
    private CacheSettings cacheOutsideTransaction;
    private int protocol = 2;
    private Levels defaultLevels = Levels.CACHE_DEFAULTS;
    private Levels levels = defaultLevels;
    private CommandOrder defaultOrder = CommandOrder.FULL;
    private CommandOrder order = defaultOrder;
    /** Volatile, because scripts check it on other threads. */
    private volatile @Nullable User user;

    private boolean hasLoggedInAnonymously;
    private String name = "";
    private String clientLibrary = "";
    private String clientLibraryVersion = "";
    private volatile ReplyMode replyMode = ReplyMode.ALL;
    private boolean skipsNextReply;
    private boolean isReadOnly;
    private boolean isNoEvict;
    private boolean isNoTouch;
    private String masterName = "mymaster";
    private List<Key> prefetchedKeys = List.of();
    private int nextPrefetched;
    private List<ChangeBackend.Write> newWrites = new ArrayList<>();
    private Predicate<String> isTracked = cache -> false;
    private @Nullable Consumer<Boolean> unblockHandler;
    private @Nullable Runnable stopMonitoring;
    private Function<ClientSession, CommandRecorder> recorders = session -> CommandRecorder.NONE;
    private long blockedNanos;
    private long waitedNanos;

    /**
     * Creates a session.
     *
     * @param id the client id, unique since the node started
     * @param cache the initially selected cache
     */
    public ClientSession(long id, EventLoop loop, CacheSettings cache, Connection connection) {
        this.id = id;
        this.loop = loop;
        this.defaultCache = cache;
        this.cache = cache;
        this.cacheOutsideTransaction = cache;
        this.connection = connection;
        MemoryQuota.Account memory = connection.stateMemory();
        this.subscriptions = new Subscriptions(memory);
        this.transaction = new QueuedTransaction(memory);
        this.tracking = new TrackingState(memory);
        this.fieldsets = new HashFieldsets(memory);
    }

    /** Returns the slots whose keys the client sees at present; see {@link Connection#masterSlots}. */
    public SlotSet visibleSlots() {
        BitSet slots = connection.masterSlots();
        return slots == null ? SlotSet.ALL : SlotSet.of(slots);
    }

    public long id() {
        return id;
    }

    /** Returns the event loop on which the connection's commands run and complete. */
    public EventLoop loop() {
        return loop;
    }

    /** Returns the time on the node's monotonic clock. Thread-safe. */
    public long nanoTime() {
        return connection.environment().nanoTime();
    }

    public Connection connection() {
        return connection;
    }

    /** Returns the selected cache. */
    public CacheSettings cache() {
        return cache;
    }

    public void selectCache(CacheSettings other) {
        cache = other;
        if (!transaction.isOpen()) {
            cacheOutsideTransaction = other;
        }
    }

    /** Replaces the session's cache settings with their current versions. */
    public void refreshCaches(UnaryOperator<CacheSettings> newest) {
        cache = newest.apply(cache);
        defaultCache = newest.apply(defaultCache);
        cacheOutsideTransaction = newest.apply(cacheOutsideTransaction);
    }

    /** Ends the transaction, undoes its queued {@code SELECT}s, and returns its commands. */
    public List<ResolvedCommand> endTransaction() {
        cache = cacheOutsideTransaction;
        return transaction.end();
    }

    /** Returns the RESP version, 2 or 3. */
    public int protocol() {
        return protocol;
    }

    public void setProtocol(int version) {
        protocol = version;
    }

    public Levels levels() {
        return levels;
    }

    /** Sets the levels of a new connection, to which {@link #resetLevels} returns. */
    public void setDefaultLevels(Levels defaults) {
        defaultLevels = defaults;
        resetLevels();
    }

    public void resetLevels() {
        levels = defaultLevels;
    }

    public void setLevels(Levels next) {
        levels = next;
    }

    /** Returns the order in which pipelined commands take effect. */
    public CommandOrder order() {
        return order;
    }

    public void setOrder(CommandOrder next) {
        order = next;
    }

    /** Sets the order of a new connection, to which {@link #reset} returns. */
    public void setDefaultOrder(CommandOrder initial) {
        defaultOrder = initial;
        order = initial;
    }

    /** Returns the authenticated user, or null if security is disabled or the client has not authenticated. */
    public @Nullable User user() {
        return user;
    }

    /** Returns whether the user may read all keys of a cache. Thread-safe. */
    public boolean mayReadAll(String cacheName) {
        User current = user;
        return current == null || current.hasPermission(Permission.READ, cacheName);
    }

    /** Returns whether the user may read a key. Thread-safe. */
    public boolean mayRead(String cacheName, byte[] key) {
        User current = user;
        return current == null || current.hasPermission(Permission.READ, cacheName, key);
    }

    public void setUser(@Nullable User newUser) {
        user = newUser;
    }

    /** Returns whether this node has accepted credentials from the client without assigning a user. */
    public boolean hasLoggedInAnonymously() {
        return hasLoggedInAnonymously;
    }

    public void markAnonymousLogin() {
        hasLoggedInAnonymously = true;
    }

    /** Returns the name set with {@code CLIENT SETNAME}, or an empty string. */
    public String name() {
        return name;
    }

    public void setName(String newName) {
        name = newName;
    }

    public String clientLibrary() {
        return clientLibrary;
    }

    public String clientLibraryVersion() {
        return clientLibraryVersion;
    }

    public void clientLibrary(String libraryName) {
        clientLibrary = libraryName;
    }

    public void clientLibraryVersion(String version) {
        clientLibraryVersion = version;
    }

    /** Implements {@code CLIENT REPLY ON} and {@code OFF}. */
    public void setReplyMode(ReplyMode mode) {
        replyMode = mode;
        skipsNextReply = false;
    }

    /** Returns whether {@code CLIENT REPLY OFF} is in effect. Thread-safe. */
    public boolean areRepliesOff() {
        return replyMode == ReplyMode.NONE;
    }

    /** Suppresses the reply to the next command, for {@code CLIENT REPLY SKIP}. */
    public void skipNextReply() {
        skipsNextReply = replyMode == ReplyMode.ALL;
    }

    /** Returns whether {@code CLIENT REPLY SKIP} suppresses the reply to the next command. */
    public boolean skipsNextReply() {
        return skipsNextReply;
    }

    /** Returns whether the next command gets a reply, and consumes a pending {@code CLIENT REPLY SKIP}. */
    public boolean shouldReplyToNext() {
        boolean shouldReply = replyMode == ReplyMode.ALL && !skipsNextReply;
        skipsNextReply = false;
        return shouldReply;
    }

    /** Sets the {@code READONLY} flag. It does not affect routing, because every node serves all keys. */
    public void readOnly(boolean enabled) {
        isReadOnly = enabled;
    }

    public boolean isReadOnly() {
        return isReadOnly;
    }

    /** Sets the {@code CLIENT NO-EVICT} flag. */
    public void setNoEvict(boolean enabled) {
        isNoEvict = enabled;
    }

    public boolean isNoEvict() {
        return isNoEvict;
    }

    /** Sets the {@code CLIENT NO-TOUCH} flag. */
    public void setNoTouch(boolean enabled) {
        isNoTouch = enabled;
    }

    public boolean isNoTouch() {
        return isNoTouch;
    }

    /** Returns the {@code MULTI} and {@code WATCH} state. */
    public QueuedTransaction transaction() {
        return transaction;
    }

    /** Returns the {@code CLIENT TRACKING} state. */
    public TrackingState tracking() {
        return tracking;
    }

    /** Returns the fieldsets prepared with {@code HIMPORT}. */
    public HashFieldsets fieldsets() {
        return fieldsets;
    }

    /** Returns the pub/sub subscriptions. */
    public Subscriptions subscriptions() {
        return subscriptions;
    }

    /**
     * Returns the master name that the client used in a {@code SENTINEL} query. It is {@code mymaster} for clients,
     * such as ioredis, that subscribe without querying the master on the same connection.
     */
    public String masterName() {
        return masterName;
    }

    public void setMasterName(String master) {
        masterName = master;
    }

    /** Stores the prefetched keys, in the order in which they will be read. */
    public void setPrefetchedKeys(List<Key> keys) {
        prefetchedKeys = keys;
        nextPrefetched = 0;
    }

    /** Returns the key for a cache and key bytes, reusing a prefetched instance if one matches. */
    public Key key(String cacheName, byte[] bytes) {
        for (int index = nextPrefetched; index < prefetchedKeys.size(); index++) {
            Key key = prefetchedKeys.get(index);
            if (Arrays.equals(key.bytes(), bytes) && key.cache().equals(cacheName)) {
                nextPrefetched = index + 1;
                if (nextPrefetched == prefetchedKeys.size()) {
                    // Release the keys, so that an idle connection does not retain them.
                    setPrefetchedKeys(List.of());
                }
                return key;
            }
        }
        return new Key(cacheName, bytes);
    }

    /** Records a completed write, for {@code WAIT} and {@code CLIENT TRACKING}. */
    public void recordWrite(Key key, Version version, int acknowledged) {
        writes.add(key, version, acknowledged);
        if (key.isEntry() && isTracked.test(RangeTombstone.cacheOf(key.cache()))) {
            newWrites.add(new ChangeBackend.Write(key, version, acknowledged));
        }
    }

    /**
     * Selects the writes that {@link #takeNewWrites} returns.
     *
     * @param tracked tests whether any client of this node tracks the named cache
     */
    public void setTrackedCaches(Predicate<String> tracked) {
        isTracked = tracked;
    }

    /** Stops tracking, for {@code CLIENT TRACKING OFF} or because the connection can send no more invalidations. */
    public void stopTracking() {
        tracking.stop(this);
    }

    /** Returns whether {@link #takeNewWrites} would return any writes. */
    public boolean hasNewWrites() {
        return !newWrites.isEmpty();
    }

    /** Returns the writes to tracked caches since the previous call. */
    public List<ChangeBackend.Write> takeNewWrites() {
        List<ChangeBackend.Write> all = newWrites;
        newWrites = new ArrayList<>();
        return all;
    }

    /** Returns the recent writes, whose replication {@code WAIT} checks. */
    public SessionWrites writes() {
        return writes;
    }

    /**
     * Marks the session as blocked or unblocked.
     *
     * @param onUnblock aborts the blocking command with an error (true) or as a timeout (false); null when the command
     *     stops blocking
     */
    public void block(@Nullable Consumer<Boolean> onUnblock) {
        long now = nanoTime();
        waitedNanos += isBlocked() ? now - blockedNanos : 0;
        blockedNanos = now;
        unblockHandler = onUnblock;
        connection.setBlocked(isBlocked());
    }

    /** Returns whether the client is waiting in a blocking command. */
    public boolean isBlocked() {
        return unblockHandler != null;
    }

    /** Returns and resets the time that the last command spent blocked. */
    public long takeWaitedNanos() {
        long waited = waitedNanos;
        waitedNanos = 0;
        return waited;
    }

    /** Aborts the blocked command, if any, for {@code CLIENT UNBLOCK}. */
    public void unblock(boolean isError) {
        if (unblockHandler != null) {
            unblockHandler.accept(isError);
        }
    }

    /**
     * Puts the session in {@code MONITOR} mode.
     *
     * @param stop unregisters the monitor when the connection is closed or reset
     */
    public void monitor(Runnable stop) {
        stopMonitoring = stop;
    }

    /** Returns whether the session is in {@code MONITOR} mode. */
    public boolean isMonitor() {
        return stopMonitoring != null;
    }

    /** Sets the factory of recorders for this session's transactions and scripts. */
    public void setRecorderFactory(Function<ClientSession, CommandRecorder> factory) {
        recorders = factory;
    }

    /** Returns a recorder for one transaction or script. */
    public CommandRecorder newRecorder() {
        return recorders.apply(this);
    }

    /** Releases shared resources: discards the transaction, and stops tracking and monitoring. */
    public void release() {
        transaction.end();
        tracking.stop(this);
        if (stopMonitoring != null) {
            stopMonitoring.run();
            stopMonitoring = null;
        }
    }

    /** Restores the initial state, except for the user, for {@code RESET}. */
    public void reset() {
        protocol = 2;
        resetLevels();
        order = defaultOrder;
        cache = defaultCache;
        cacheOutsideTransaction = defaultCache;
        name = "";
        replyMode = ReplyMode.ALL;
        skipsNextReply = false;
        isReadOnly = false;
        isNoEvict = false;
        isNoTouch = false;
        hasLoggedInAnonymously = false;
        fieldsets.discardAll();
        release();
    }
}
