package io.murmur.redis.session;

import static io.murmur.redis.resp.CommandException.check;

import io.murmur.model.CacheSettings;
import io.murmur.model.Key;
import io.murmur.protocol.Failure;
import io.murmur.protocol.MemoryQuota;
import io.murmur.redis.resp.ClusterErrors;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.security.User;
import io.murmur.spi.atomic.KeySnapshot;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The {@code MULTI} and {@code WATCH} state of a connection: queued commands and watched keys. Confined to the
 * connection's event loop.
 */
public final class QueuedTransaction {

    /** Maximum number of watched keys per connection. */
    private static final int MAX_WATCHED_KEYS = 100_000;

    /** Estimated heap size of a queued command or a watched key, without its arguments or bytes. */
    private static final int OVERHEAD_BYTES = 96;

    private static final Reply QUEUED = new Reply.Simple("QUEUED");

    private final MemoryQuota.Account memory;
    private Map<Key, KeySnapshot> watched = new LinkedHashMap<>();
    private List<ResolvedCommand> queued = new ArrayList<>();
    private @Nullable CacheSettings watchedCache;
    private @Nullable User userAtStart;
    private boolean isOpen;
    private boolean isAborted;

    /** The number of {@code WATCH} commands that have not succeeded. Their keys are unguarded. */
    private int incompleteWatches;

    private long bytes;
    private long watchedBytes;

    QueuedTransaction(MemoryQuota.Account memory) {
        this.memory = memory;
    }

    /** Returns whether the connection is between {@code MULTI} and {@code EXEC} or {@code DISCARD}. */
    public boolean isOpen() {
        return isOpen;
    }

    /** Returns whether the transaction {@link #isOpen}, or depends on an earlier {@code WATCH}. */
    public boolean isInProgress() {
        return isOpen || !watched.isEmpty() || incompleteWatches > 0;
    }

    /** Returns whether a command would be the first of a transaction. */
    public boolean isStartedBy(Command command) {
        return !isInProgress()
                && (command.name().equals("multi") || command.name().equals("watch"));
    }

    /** Starts a transaction, for {@code MULTI}. */
    public void open(@Nullable User user) {
        isOpen = true;
        userAtStart = user;
    }

    /** Makes the queued commands fail for which the user has lost the permission since {@code MULTI}. */
    public void recheckPermissions(ClientSession session) {
        if (!Objects.equals(userAtStart, session.user())) {
            queued.replaceAll(command -> command.recheckPermissions(session, AccessDenial::errorInTransaction));
        }
    }

    /** Returns whether a command must be queued instead of run. */
    public boolean shouldQueue(Command command) {
        return isOpen && !command.has(Command.Flag.NOT_QUEUED);
    }

    /** Queues a command if the transaction requires it, and otherwise runs it. */
    public void run(ResolvedCommand command, CommandCall call) {
        if (shouldQueue(command.command())) {
            if (command.command().name().equals("select")) {
                // The commands queued after it belong to the new database. EXEC runs it again, and reports any error.
                call.detached().run(command.handler());
            }
            call.reply(queue(command));
        } else {
            call.run(command.handler());
        }
    }

    /** Queues a command, and returns {@code QUEUED} or an error reply. */
    Reply queue(ResolvedCommand command) {
        if (command.command().has(Command.Flag.NO_MULTI)) {
            return reject("ERR Command not allowed inside a transaction");
        }
        long addedBytes = OVERHEAD_BYTES + command.request().bytes();
        Failure failure = memory.add(addedBytes);
        if (failure != null) {
            return reject(ClusterErrors.reply(failure, false).text());
        }
        bytes += addedBytes;
        queued.add(command);
        return QUEUED;
    }

    private Reply reject(String error) {
        isAborted = true;
        return Reply.error(error);
    }

    /** Records that a command was rejected before it ran, so that {@code EXEC} fails if it depends on the command. */
    public void onRejected(CommandRequest request, Reply error) {
        isAborted = isOpen;
        // As in Redis, a WATCH that is invalid, forbidden or redirected has no effect.
        if (request.name().equals("watch")
                && error instanceof Reply.Failed failed
                && (failed.text().startsWith("LOADING") || failed.text().startsWith("ERR bad request"))) {
            beginWatch();
        }
    }

    /** Makes {@code EXEC} fail until {@link #endWatch} is called, or all keys are unwatched. */
    public void beginWatch() {
        incompleteWatches++;
    }

    /** Records that a {@code WATCH} command has succeeded. */
    public void endWatch() {
        incompleteWatches--;
    }

    /** Returns whether a command was rejected since {@code MULTI}, or a {@code WATCH} command has failed. */
    public boolean isAborted() {
        return isAborted || incompleteWatches > 0;
    }

    /** Returns the number of queued commands, or -1 outside a transaction. */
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

    /** Ends the transaction, unwatches all keys, and returns the queued commands. */
    List<ResolvedCommand> end() {
        List<ResolvedCommand> all = queued;
        queued = new ArrayList<>();
        isOpen = false;
        isAborted = false;
        unwatch();
        memory.release(bytes);
        bytes = 0;
        return all;
    }

    /**
     * Watches a key, unless it is already watched.
     *
     * @throws CommandException if the connection has reached the limit of watched keys, or of its memory
     */
    public void watch(CacheSettings cache, Key key, KeySnapshot snapshot) {
        watchedCache = cache;
        check(watched.size() < MAX_WATCHED_KEYS, "ERR a connection can watch at most " + MAX_WATCHED_KEYS + " keys");
        if (!watched.containsKey(key)) {
            long addedBytes = 2L * OVERHEAD_BYTES + key.bytes().length;
            CommandException.throwIfFailed(memory.add(addedBytes));
            watchedBytes += addedBytes;
            watched.put(key, snapshot);
        }
    }

    /** Unwatches all keys. */
    public void unwatch() {
        incompleteWatches = 0;
        watched = new LinkedHashMap<>();
        memory.release(watchedBytes);
        watchedBytes = 0;
    }

    /** Returns the cache of the most recently watched key, or null if no key was ever watched. */
    public @Nullable CacheSettings watchedCache() {
        return watchedCache;
    }

    /** Returns how many keys are watched. */
    int watchedCount() {
        return watched.size();
    }

    /** Returns the watched keys, each with its state at the time of {@code WATCH}. */
    public Map<Key, KeySnapshot> watched() {
        return watched.isEmpty() ? Map.of() : new LinkedHashMap<>(watched);
    }

    @Override
    public String toString() {
        return queued.size() + " commands queued, " + watched.size() + " keys watched";
    }
}
