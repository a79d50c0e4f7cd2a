package io.murmur.redis.script;

import io.murmur.model.CacheSettings;
import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.TypedValue;
import io.murmur.model.ring.Caches;
import io.murmur.redis.keyspace.Keyspace;
import io.murmur.redis.keyspace.StagedKeyspace;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.session.CommandCall;
import io.murmur.redis.session.Levels;
import io.murmur.redis.session.StagingArea;
import io.murmur.spi.atomic.UpdateFunction;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Stores the cluster's function libraries under a single key of {@link Caches#FUNCTIONS}. A change is visible on all
 * nodes by the time it is acknowledged. Thread-safe.
 */
final class LibraryStore {

    static final CacheSettings CACHE = CacheSettings.named(Caches.FUNCTIONS);
    private static final byte[] KEY = "libraries".getBytes(StandardCharsets.US_ASCII);

    private static final Levels ALL_REGIONS = new Levels(null, null, Consistency.SERIAL);
    private static final Levels LOCAL_REGION = new Levels(Consistency.LOCAL_QUORUM, null, null);

    /**
     * The result of a change.
     *
     * @param next the libraries after the operation
     * @param error the error that rejected the change, or null on success
     */
    private record Changed(Libraries next, @Nullable CommandException error) {}

    private final Keyspace keyspace;
    private final CachedLibraries.Times times;
    private volatile CachedLibraries cached;

    /** The last copy read within this region. It may be stale, so only calls at LOCAL_SERIAL use it. */
    private volatile CachedLibraries regional;

    LibraryStore(Keyspace keyspace, CachedLibraries.Times times) {
        this.keyspace = keyspace;
        this.times = times;
        long expiredNanos = System.nanoTime() - times.lease().toNanos();
        this.cached = new CachedLibraries(Libraries.NONE, expiredNanos, expiredNanos);
        this.regional = cached;
    }

    /** Passes the current libraries to the callback, reading them from the cluster if the cached copy is not valid. */
    void get(CommandCall call, Consumer<Libraries> callback) {
        long startNanos = call.nanos();
        boolean isLocal = call.levels().isLocalSerial();
        CachedLibraries snapshot = isLocal ? regional : cached;
        StagingArea staged = call.stagingArea();
        Libraries uncommitted = staged == null ? null : staged.attachment(Libraries.class);
        if (uncommitted != null) {
            callback.accept(uncommitted);
            return;
        }
        // A slow transaction could otherwise never reach its function call within one lease.
        if (snapshot.isValid(staged == null ? startNanos : staged.startNanos(), startNanos, times)) {
            callback.accept(snapshot.libraries());
            return;
        }
        if (call.isStaged()) {
            throw StagedKeyspace.restartAfter(call, (part, restart) -> get(part, ignored -> restart.run()));
        }
        if (isLocal) {
            keyspace.get(call.onScripts(CACHE, LOCAL_REGION), KEY, cell -> {
                Libraries libraries = Libraries.of(cell == null ? null : cell.bytes(), regional.libraries());
                regional = new CachedLibraries(libraries, startNanos, startNanos);
                callback.accept(libraries);
            });
            return;
        }
        keyspace.get(
                onFunctionsCache(call), KEY, cell -> whenActive(call, refreshCache(of(cell), startNanos), callback));
    }

    /**
     * Changes the libraries atomically, and runs the callback once the change is in effect on all nodes.
     *
     * @param change returns its argument if nothing changes; may throw a {@code CommandException} to fail the command
     */
    void update(CommandCall call, UnaryOperator<Libraries> change, Runnable callback) {
        long startNanos = call.nanos();
        UpdateFunction<Changed> function = (current, wallMillis) -> {
            Libraries previous = of(current);
            try {
                Libraries next = change.apply(previous);
                if (next != previous) {
                    Libraries versioned = next.withVersionAfter(previous, wallMillis);
                    return new UpdateFunction.Update.Put<>(
                            TypedValue.string(versioned.toBytes()), Cell.NEVER, new Changed(versioned, null));
                }
                return new UpdateFunction.Update.Keep<>(new Changed(previous, null));
            } catch (CommandException e) {
                return new UpdateFunction.Update.Keep<>(new Changed(previous, e));
            }
        };
        keyspace.update(onFunctionsCache(call), KEY, function, changed -> {
            // Errors are delayed too: a client that receives "already exists" may call the library immediately.
            Runnable reply = () -> {
                if (changed.error() != null) {
                    throw changed.error();
                }
                callback.run();
            };
            StagingArea staged = call.stagingArea();
            if (staged == null) {
                whenActive(call, refreshCache(changed.next(), startNanos), ignored -> reply.run());
                return;
            }
            staged.attach(Libraries.class, changed.next());
            staged.afterCommit(() -> staged.delayReply(
                    refreshCache(changed.next(), staged.startNanos()).activationNanos() - System.nanoTime()));
            reply.run();
        });
    }

    private static CommandCall onFunctionsCache(CommandCall call) {
        return call.onScripts(CACHE, ALL_REGIONS);
    }

    private Libraries of(Cell.@Nullable Live cell) {
        return Libraries.of(cell == null ? null : cell.bytes(), cached.libraries());
    }

    private synchronized CachedLibraries refreshCache(Libraries libraries, long startNanos) {
        cached = cached.refresh(libraries, startNanos, System.nanoTime(), times);
        return cached;
    }

    private void whenActive(CommandCall call, CachedLibraries snapshot, Consumer<Libraries> callback) {
        long waitNanos = snapshot.activationNanos() - System.nanoTime();
        if (waitNanos <= 0) {
            callback.accept(snapshot.libraries());
        } else {
            call.session()
                    .loop()
                    .schedule(
                            () -> call.runStep(() -> callback.accept(snapshot.libraries())),
                            waitNanos,
                            TimeUnit.NANOSECONDS);
        }
    }
}
