package io.murmur.redis.session;

import io.murmur.model.CacheSettings;
import io.murmur.model.ClearMark;
import io.murmur.model.Key;
import io.murmur.model.Version;
import io.murmur.redis.backend.ChangeBackend;
import io.murmur.redis.resp.CommandRefusal;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.security.User;
import io.netty.channel.EventLoop;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** Facts that a connection has said of itself, and goes by. All of it for the connection's loop. */
public final class ClientSession {

    /** Which of its answers a client wants. */
    public enum Answers {
        ALL,
        NONE
    }

    /** Its connection. */
    public interface Line {

        /** Closes it once all that came before has been answered, and this call as well. */
        void closeBehindAnswers();

        /** Its user has shown who it is; null where nobody has to. */
        void known(@Nullable User user);

        /** Whether it is still there. */
        boolean isOpen();

        /** Whether the other side has closed it, or its half of it, be it behind commands that are not read yet: it may still read answers. */
        boolean hasEnded();

        /**
         * Whether the client has gone while this process stood still: it may have sent the same by way of another node, and written more since. On its loop.
         *
         * @param nowNanos by {@link System#nanoTime}
         */
        boolean hasGivenUp(long nowNanos);

        /** Sends what was not asked for, between two answers. On its loop. */
        void push(Reply message);

        /** Runs this once all that is under way has been answered; within a moment when a command waits for something to come. On its loop. */
        void afterAnswers(Runnable task);

        /** Applies backpressure: starts no further command until the future completes. Call it on the event loop. */
        void pauseUntil(CompletableFuture<?> ready);

        /** Closes it now. From any thread. */
        void kill();

        /**
         * Returns the command that a script asks for, if its user may run it.
         *
         * @param cache that of the script's keys
         * @throws CommandRefusal is the answer
         */
        ResolvedCommand resolve(CommandRequest request, CacheSettings cache);

        /** How it stands. */
        ClientLine seen();

        /** The other side's, without its port. */
        String host();

        /** The other side's: host and port. */
        String address();

        /** This side's: host and port. */
        String localAddress();
    }

    private final long id;
    private final EventLoop loop;
    private CacheSettings ownCache;
    private final Line line;
    private final Writes writes = new Writes();
    private final Subscriptions subscriptions = new Subscriptions();
    private final Transaction transaction = new Transaction();
    private final Tracking tracking = new Tracking();
    private final FieldNames fieldNames = new FieldNames();
    private CacheSettings cache;
    private CacheSettings cacheOutsideTransaction;
    private int protocol = 2;
    private Levels levels = Levels.OF_CACHE;
    private @Nullable User user;
    private String name = "";
    private String clientLibrary = "";
    private String clientLibraryVersion = "";
    private Answers answers = Answers.ALL;
    private boolean isNextSilent;
    private boolean isReadOnly;
    private boolean isKept;
    private boolean isUntouching;
    private String masterName = "";
    private List<Key> expected = List.of();
    private int nextExpected;
    private List<ChangeBackend.Write> newWrites = new ArrayList<>();
    private Predicate<String> isTracked = cache -> false;
    private @Nullable Consumer<Boolean> unblocking;
    private @Nullable Runnable monitoring;
    private Function<ClientSession, CommandRecorder> recorders = session -> CommandRecorder.NONE;
    private long blockedNanos;
    private long waitedNanos;

    /**
     * @param id unique in this life of the node
     * @param cache that of all its keys, until another is chosen
     */
    public ClientSession(long id, EventLoop loop, CacheSettings cache, Line line) {
        this.id = id;
        this.loop = loop;
        this.ownCache = cache;
        this.cache = cache;
        this.cacheOutsideTransaction = cache;
        this.line = line;
    }

    public long id() {
        return id;
    }

    /** The connection's, on which commands run and are answered. */
    public EventLoop loop() {
        return loop;
    }

    public Line line() {
        return line;
    }

    /** That of its keys. */
    public CacheSettings cache() {
        return cache;
    }

    public void use(CacheSettings other) {
        cache = other;
        if (!transaction.isOpen()) {
            cacheOutsideTransaction = other;
        }
    }

    /** Goes by what its caches are like now. */
    public void renewCaches(UnaryOperator<CacheSettings> newest) {
        cache = newest.apply(cache);
        ownCache = newest.apply(ownCache);
        cacheOutsideTransaction = newest.apply(cacheOutsideTransaction);
    }

    /** Ends the transaction, undoes its queued {@code SELECT}s, and returns its commands. */
    public List<ResolvedCommand> endTransaction() {
        cache = cacheOutsideTransaction;
        return transaction.end();
    }

    /** 2 or 3. */
    public int protocol() {
        return protocol;
    }

    public void speak(int version) {
        protocol = version;
    }

    public Levels levels() {
        return levels;
    }

    public void goBy(Levels next) {
        levels = next;
    }

    /** Null where whoever comes may do anything, and as long as it has not said who it is. */
    public @Nullable User user() {
        return user;
    }

    public void is(@Nullable User known) {
        user = known;
    }

    /** As it calls itself; empty when it has not. */
    public String name() {
        return name;
    }

    public void call(String itself) {
        name = itself;
    }

    public String clientLibrary() {
        return clientLibrary;
    }

    public String clientLibraryVersion() {
        return clientLibraryVersion;
    }

    public void clientLibrary(String itsName) {
        clientLibrary = itsName;
    }

    public void clientLibraryVersion(String version) {
        clientLibraryVersion = version;
    }

    /** CLIENT REPLY ON and OFF. */
    public void want(Answers wanted) {
        answers = wanted;
        isNextSilent = false;
    }

    /** CLIENT REPLY SKIP: of the next command no answer is wanted. */
    public void skipNext() {
        isNextSilent = answers == Answers.ALL;
    }

    /** Whether the command that is about to run is to be answered. */
    public boolean takesNextAnswer() {
        boolean takes = answers == Answers.ALL && !isNextSilent;
        isNextSilent = false;
        return takes;
    }

    /** READONLY; every node serves all keys in any case. */
    public void readOnly(boolean is) {
        isReadOnly = is;
    }

    public boolean isReadOnly() {
        return isReadOnly;
    }

    /** CLIENT NO-EVICT. */
    public void keep(boolean kept) {
        isKept = kept;
    }

    public boolean isKept() {
        return isKept;
    }

    /** CLIENT NO-TOUCH. */
    public void untouching(boolean is) {
        isUntouching = is;
    }

    public boolean isUntouching() {
        return isUntouching;
    }

    /** What it has queued since MULTI. */
    public Transaction transaction() {
        return transaction;
    }

    /** Of which keys it wants to hear when they change. */
    public Tracking tracking() {
        return tracking;
    }

    /** Fields that it has prepared to write hashes with. */
    public FieldNames fieldNames() {
        return fieldNames;
    }

    /** What it listens to. */
    public Subscriptions subscriptions() {
        return subscriptions;
    }

    /** The master that it has asked SENTINEL about, by the name it has for it; empty when it has not. */
    public String masterName() {
        return masterName;
    }

    public void askedFor(String master) {
        masterName = master;
    }

    /** It is about to read these, in this order. */
    public void expect(List<Key> keys) {
        expected = keys;
        nextExpected = 0;
    }

    /** The key of these bytes in a cache: that which was expected, where it was. */
    public Key key(String ofCache, byte[] bytes) {
        for (int place = nextExpected; place < expected.size(); place++) {
            Key key = expected.get(place);
            if (Arrays.equals(key.bytes(), bytes) && key.cache().equals(ofCache)) {
                nextExpected = place + 1;
                if (nextExpected == expected.size()) {
                    // A connection that is idle keeps none of them.
                    expect(List.of());
                }
                return key;
            }
        }
        return new Key(ofCache, bytes);
    }

    /** A write of this connection is done. */
    public void wrote(Key key, Version version, int acknowledged) {
        writes.note(key, version, acknowledged);
        if (isTracked.test(ClearMark.cacheOf(key.cache()))) {
            newWrites.add(new ChangeBackend.Write(key, version, acknowledged));
        }
    }

    /** @param tracked whether any client of this node wants to hear of writes to a cache, by its name */
    public void tellWrites(Predicate<String> tracked) {
        isTracked = tracked;
    }

    /** CLIENT TRACKING OFF. */
    public void stopTracking() {
        tracking.stop(this);
    }

    /** Returns what it has written since it was asked last, as far as anybody wants to hear of it. */
    public List<ChangeBackend.Write> takeNewWrites() {
        if (newWrites.isEmpty()) {
            return List.of();
        }
        List<ChangeBackend.Write> all = newWrites;
        newWrites = new ArrayList<>();
        return all;
    }

    /** What it has written and WAIT asks about. */
    public Writes writes() {
        return writes;
    }

    /**
     * Its command waits for something to come.
     *
     * @param ending ends that early: with an error, or as if its time were over; null when none waits any more
     */
    public void block(@Nullable Consumer<Boolean> ending) {
        long now = System.nanoTime();
        waitedNanos += isBlocked() ? now - blockedNanos : 0;
        blockedNanos = now;
        unblocking = ending;
    }

    /** Whether its command waits for something to come. */
    public boolean isBlocked() {
        return unblocking != null;
    }

    /** Returns for how long its last command has waited for something to come; asked again, 0. */
    public long takeWaitedNanos() {
        long waited = waitedNanos;
        waitedNanos = 0;
        return waited;
    }

    /** Ends the command that waits, if one does. */
    public void unblock(boolean isError) {
        if (unblocking != null) {
            unblocking.accept(isError);
        }
    }

    /**
     * It is shown what others do.
     *
     * @param stop ends that; run when the connection ends or is reset
     */
    public void monitor(Runnable stop) {
        monitoring = stop;
    }

    /** Whether it is shown what others do. */
    public boolean isMonitor() {
        return monitoring != null;
    }

    /** Sets the factory of recorders for this session's transactions and scripts. */
    public void recordWith(Function<ClientSession, CommandRecorder> factory) {
        recorders = factory;
    }

    /** Returns a recorder for one transaction or script. */
    public CommandRecorder newRecorder() {
        return recorders.apply(this);
    }

    /** Gives up what others hold for it. */
    public void end() {
        transaction.end();
        tracking.stop(this);
        if (monitoring != null) {
            monitoring.run();
            monitoring = null;
        }
    }

    /** As it was in the beginning, but for who the user is. */
    public void reset() {
        protocol = 2;
        levels = Levels.OF_CACHE;
        cache = ownCache;
        cacheOutsideTransaction = ownCache;
        name = "";
        answers = Answers.ALL;
        isNextSilent = false;
        isReadOnly = false;
        isKept = false;
        isUntouching = false;
        fieldNames.discardAll();
        end();
    }

    /** What a connection has written, as far as WAIT asks about it: of each key the last write, which stands for those before. */
    public static final class Writes {

        /** Older ones are known to be held by those alone that acknowledged in time. */
        static final int MOST = 128;

        /**
         * One of them.
         *
         * @param acknowledged owners that are known to hold it
         */
        public record Write(Key key, Version version, int acknowledged) {}

        private final LinkedHashMap<Key, Write> latest = new LinkedHashMap<>();
        private int least = Integer.MAX_VALUE;

        private void note(Key key, Version version, int acknowledged) {
            Write former = latest.remove(key);
            if (former != null && former.version().compareTo(version) > 0) {
                latest.put(key, former);
                return;
            }
            if (latest.size() == MOST) {
                Write eldest = latest.values().iterator().next();
                latest.remove(eldest.key());
                least = Math.min(least, eldest.acknowledged());
            }
            latest.put(key, new Write(key, version, acknowledged));
        }

        /** Whether the last write of a key was of this version or a later one. */
        public boolean has(Key key, Version version) {
            Write last = latest.get(key);
            return last != null && last.version().compareTo(version) >= 0;
        }

        /** The last writes. */
        public List<Write> latest() {
            return List.copyOf(latest.values());
        }

        /** The fewest owners that are known to hold any write before those; the greatest int when there was none. */
        public int leastOfOlder() {
            return least;
        }

        /** So many owners have been found to hold it: it need not be asked about again to know as much. */
        public void found(Write write, int holders) {
            if (holders > write.acknowledged()) {
                latest.computeIfPresent(
                        write.key(),
                        (key, last) -> last.version().equals(write.version())
                                ? new Write(key, last.version(), Math.max(holders, last.acknowledged()))
                                : last);
            }
        }

        /** It has been told of those older than the latest: what is known of them never changes, and would be the answer for good. */
        public void forgetOlder() {
            least = Integer.MAX_VALUE;
        }
    }
}
