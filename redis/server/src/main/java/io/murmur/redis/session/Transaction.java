package io.murmur.redis.session;

import io.murmur.cluster.atomic.KeySnapshot;
import io.murmur.model.CacheSettings;
import io.murmur.model.Key;
import io.murmur.redis.resp.CommandRefusal;
import io.murmur.redis.resp.Reply;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** Commands that a connection has queued since MULTI, and keys that it watches. On the connection's loop. */
public final class Transaction {

    /** Keys that a connection may watch. */
    private static final int MOST_WATCHED = 10_000;

    /** What is done at once between MULTI and EXEC. */
    private static final Set<String> NOT_QUEUED = Set.of("multi", "exec", "discard", "watch", "quit", "reset");

    /** What would change how the commands behind it are meant. */
    private static final Set<String> REFUSED = Set.of(
            "hello",
            "auth",
            "murmur|cache",
            "murmur|level",
            "himport|prepare",
            "himport|discard",
            "himport|discardall",
            "subscribe",
            "psubscribe",
            "ssubscribe",
            "unsubscribe",
            "punsubscribe",
            "sunsubscribe",
            "monitor");

    /** Bytes that all connections have queued. From any thread. */
    public static final class Room {
        private final AtomicLong bytes = new AtomicLong();
        private final long most;

        public Room(long most) {
            this.most = most;
        }

        private boolean take(long more) {
            if (bytes.addAndGet(more) <= most) {
                return true;
            }
            bytes.addAndGet(-more);
            return false;
        }
    }

    private final Map<Key, KeySnapshot> watched = new LinkedHashMap<>();
    private List<ResolvedCommand> queued = new ArrayList<>();
    private @Nullable CacheSettings cacheOfWatched;
    private boolean isOpen;
    private boolean isSpoiled;
    private @Nullable Room room;
    private long bytes;

    /** Whether MULTI has been said, and neither EXEC nor DISCARD. */
    public boolean isOpen() {
        return isOpen;
    }

    /** MULTI. */
    public void open() {
        isOpen = true;
    }

    /** Returns whether a command is queued, and not done. */
    public boolean takes(Command command) {
        return isOpen && !NOT_QUEUED.contains(command.name());
    }

    /** Queues a command, or runs it. */
    public void run(ResolvedCommand command, CommandCall call, Room ofAll) {
        if (takes(command.command())) {
            if (command.command().name().equals("select")) {
                // The commands queued after it belong to the new database. EXEC runs it again, and reports any error.
                CommandCall preview = call.aside();
                preview.goOn(() -> command.command().handler().run(preview));
            }
            call.answer(queue(command, ofAll));
        } else {
            command.command().handler().run(call);
        }
    }

    /** Queues a command, and returns what the client is told. */
    Reply queue(ResolvedCommand command, Room ofAll) {
        if (REFUSED.contains(command.command().name())) {
            return refuse("ERR Command not allowed inside a transaction");
        }
        long more = command.request().bytes();
        if (!ofAll.take(more)) {
            return refuse(
                    "TRYAGAIN overloaded: the transactions of all clients are too long together; nothing was done");
        }
        room = ofAll;
        bytes += more;
        queued.add(command);
        return new Reply.Simple("QUEUED");
    }

    private Reply refuse(String error) {
        spoil();
        return Reply.error(error);
    }

    /** A command was refused that was to be queued: EXEC will do nothing. */
    public void spoil() {
        isSpoiled = isOpen;
    }

    /** Returns whether a command was refused. */
    public boolean isSpoiled() {
        return isSpoiled;
    }

    /** Returns how many commands are queued; -1 when MULTI was not said. */
    int size() {
        return isOpen ? queued.size() : -1;
    }

    /** Returns the commands that are queued. */
    public List<ResolvedCommand> queued() {
        return List.copyOf(queued);
    }

    /** Returns how many bytes the queued commands hold. */
    long bytes() {
        return bytes;
    }

    /** Ends it, and returns the commands that were queued. The keys are watched no more. */
    List<ResolvedCommand> end() {
        List<ResolvedCommand> all = queued;
        queued = new ArrayList<>();
        isOpen = false;
        isSpoiled = false;
        watched.clear();
        if (room != null) {
            room.bytes.addAndGet(-bytes);
            room = null;
            bytes = 0;
        }
        return all;
    }

    /**
     * Watches a key from now on, unless it does so already.
     *
     * @throws CommandRefusal when there are too many
     */
    public void watch(CacheSettings cache, Key key, KeySnapshot seen) {
        cacheOfWatched = cache;
        if (watched.size() >= MOST_WATCHED) {
            throw new CommandRefusal("ERR " + MOST_WATCHED + " keys are watched already, which is the most");
        }
        watched.putIfAbsent(key, seen);
    }

    /** Watches nothing any more. */
    public void unwatch() {
        watched.clear();
    }

    /** Returns the cache of the keys that were watched last; null when none ever were. */
    public @Nullable CacheSettings cacheOfWatched() {
        return cacheOfWatched;
    }

    /** Returns how many keys are watched. */
    int watching() {
        return watched.size();
    }

    /** Returns what is watched. */
    public Map<Key, KeySnapshot> watched() {
        return new LinkedHashMap<>(watched);
    }

    @Override
    public String toString() {
        return queued.size() + " commands queued, " + watched.size() + " keys watched";
    }
}
