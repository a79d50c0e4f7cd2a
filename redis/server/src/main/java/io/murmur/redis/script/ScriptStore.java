package io.murmur.redis.script;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import com.google.common.cache.RemovalNotification;
import io.murmur.model.CacheSettings;
import io.murmur.model.Cell;
import io.murmur.model.Database;
import io.murmur.model.SystemCache;
import io.murmur.model.TypedValue;
import io.murmur.protocol.ClientRequest;
import io.murmur.redis.command.data.FullKeyScan;
import io.murmur.redis.keyspace.Keyspace;
import io.murmur.redis.session.CommandCall;
import io.murmur.redis.session.Levels;
import io.murmur.redis.session.StagingArea;
import io.murmur.spi.atomic.UpdateFunction;
import io.murmur.spi.atomic.UpdateFunction.Update;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Stores scripts in the cluster by SHA-1 digest, and caches them on this node. Thread-safe.
 *
 * <p>A script of {@code SCRIPT LOAD} is stored without a TTL. A script of {@code EVAL} has a TTL, and the node that has
 * stored it deletes it when it leaves that node's LRU cache. Both changes are atomic operations that leave a loaded
 * script alone.
 */
final class ScriptStore {

    /** The same limit as in Valkey. */
    private static final int MAX_EVAL_SCRIPTS = 500;

    /** Removes the scripts of {@code EVAL} that a node has not deleted, for example because it has restarted. */
    private static final long EVAL_TTL_MILLIS = Duration.ofDays(1).toMillis();

    private static final UpdateFunction<Boolean> DELETE = (current, wallMillis) -> new Update.Remove<>(true);
    private static final UpdateFunction<Boolean> DELETE_UNLESS_LOADED = (current, wallMillis) ->
            current == null || isLoaded(current) ? new Update.Keep<>(false) : new Update.Remove<>(true);

    private static final ThreadLocal<MessageDigest> SHA1 = ThreadLocal.withInitial(ScriptStore::newDigest);

    /** The other nodes of the cluster. The default methods are those of a node without peers. */
    interface Peers {

        /** Notifies the other nodes of a flush, best effort. */
        default void announceFlush() {}

        /** Runs a task whenever another node announces a flush. */
        default void onFlush(Runnable task) {}
    }

    /**
     * A cached script of {@code EVAL}.
     *
     * @param storedIn the cache in which this node has stored the script, or null if it has not
     */
    private record EvalScript(LuaScript script, @Nullable CacheSettings storedIn) {}

    /** The scripts that this node has cached since the last flush. */
    private static final class LocalScripts {
        private final Queue<EvalScript> evicted = new ConcurrentLinkedQueue<>();
        private final Cache<String, LuaScript> loaded;
        private final Cache<String, EvalScript> evaluated;

        /** Gives most of the memory to the scripts of {@code EVAL}, because a loaded script can be read again. */
        LocalScripts(long maxBytes) {
            long evalBytes = maxBytes * 3 / 4;
            loaded = CacheBuilder.newBuilder()
                    .concurrencyLevel(1)
                    .maximumWeight(maxBytes - evalBytes)
                    .weigher((String sha1, LuaScript script) -> script.text().length + 200)
                    .build();
            // The minimum weight limits the number of scripts, and the single segment keeps them in one LRU order.
            int minWeight = (int) (evalBytes / MAX_EVAL_SCRIPTS);
            evaluated = CacheBuilder.newBuilder()
                    .concurrencyLevel(1)
                    .maximumWeight(evalBytes)
                    .weigher((String sha1, EvalScript entry) ->
                            Math.max(minWeight, entry.script().text().length))
                    .removalListener(this::onRemoval)
                    .build();
        }

        private void onRemoval(RemovalNotification<String, EvalScript> removal) {
            EvalScript entry = Objects.requireNonNull(removal.getValue());
            if (removal.wasEvicted() && entry.storedIn() != null) {
                evicted.add(entry);
            }
        }

        @Nullable
        LuaScript get(String sha1) {
            LuaScript script = loaded.getIfPresent(sha1);
            EvalScript entry = script == null ? evaluated.getIfPresent(sha1) : null;
            return entry == null ? script : entry.script();
        }

        void add(LuaScript script, boolean isLoaded) {
            if (isLoaded) {
                loaded.put(script.sha1(), script);
                evaluated.invalidate(script.sha1());
            } else {
                evaluated.asMap().putIfAbsent(script.sha1(), new EvalScript(script, null));
            }
        }

        /** Caches a script of {@code EVAL}, and returns whether it has yet to be stored. */
        boolean use(LuaScript script) {
            if (loaded.getIfPresent(script.sha1()) != null) {
                return false;
            }
            EvalScript entry = evaluated.getIfPresent(script.sha1());
            if (entry == null) {
                add(script, false);
            }
            return entry == null || entry.storedIn() == null;
        }

        /** Marks a script as stored. Returns false if it already was, or is no longer cached. */
        boolean tryMarkStored(String sha1, CacheSettings cache) {
            EvalScript entry = evaluated.getIfPresent(sha1);
            return entry != null
                    && entry.storedIn() == null
                    && evaluated.asMap().replace(sha1, entry, new EvalScript(entry.script(), cache));
        }

        /** Returns and forgets a stored script that has been evicted, or returns null if there is none. */
        @Nullable
        EvalScript pollEvicted() {
            return evicted.poll();
        }

        Set<String> digests() {
            Set<String> digests = new HashSet<>(loaded.asMap().keySet());
            digests.addAll(evaluated.asMap().keySet());
            return digests;
        }
    }

    private final Keyspace keyspace;
    private final Peers peers;
    private final long maxCachedBytes;
    private volatile LocalScripts local;

    ScriptStore(Keyspace keyspace, Peers peers, long maxCachedBytes) {
        this.keyspace = keyspace;
        this.peers = peers;
        this.maxCachedBytes = maxCachedBytes;
        this.local = new LocalScripts(maxCachedBytes);
        peers.onFlush(this::dropCached);
    }

    static String sha1(byte[] text) {
        return HexFormat.of().formatHex(SHA1.get().digest(text));
    }

    private static MessageDigest newDigest() {
        try {
            return MessageDigest.getInstance("SHA-1");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every JVM has SHA-1", e);
        }
    }

    /** Returns the system cache of the connection's database 0, which stores its scripts and is never cleared. */
    private static CacheSettings cacheOf(CommandCall call) {
        CacheSettings selected = call.selectedCache();
        return selected.withName(SystemCache.of(Database.of(selected.name()).parent()));
    }

    private static CommandCall onScripts(CommandCall call) {
        // The levels of a system cache would wait for other regions, even if the user's levels do not.
        CacheSettings cache = cacheOf(call);
        Levels levels = call.levels();
        return call.onScripts(cache, new Levels(levels.readLevel(cache), levels.writeLevel(cache), levels.serial()));
    }

    private static byte[] key(String sha1) {
        return sha1.getBytes(StandardCharsets.US_ASCII);
    }

    private static boolean isLoaded(Cell.Live script) {
        return script.expiresAtMillis() == Cell.NEVER;
    }

    /** Reads a script's source code from the cluster. The callback receives null if it is not stored. */
    void read(CommandCall call, String sha1, Consumer<Cell.@Nullable Live> callback) {
        // Verify the digest, because a restore can store any text under this key.
        keyspace.get(
                onScripts(call),
                key(sha1),
                found -> callback.accept(found != null && sha1(found.bytes()).equals(sha1) ? found : null));
    }

    /** Looks up a script in the local cache, and then in the cluster. The callback receives null if it is not found. */
    void find(CommandCall call, String sha1, Consumer<@Nullable LuaScript> callback) {
        // A script that is read during a flush must not enter the cache that follows it.
        LocalScripts scripts = localFor(call);
        LuaScript cached = scripts.get(sha1);
        if (cached != null) {
            callback.accept(cached);
            return;
        }
        read(call, sha1, stored -> {
            if (stored == null) {
                callback.accept(null);
                return;
            }
            LuaScript script = LuaScript.of(stored.bytes());
            scripts.add(script, isLoaded(stored));
            call.afterCommit(() -> deleteEvicted(call, scripts));
            callback.accept(script);
        });
    }

    /**
     * Caches the script of an {@code EVAL}. Also stores it in the background, best effort, because {@code EVALSHA} may
     * be sent to another node next.
     */
    void remember(CommandCall call, byte[] text, LuaScript script) {
        LocalScripts scripts = localFor(call);
        if (!scripts.use(script)) {
            return;
        }
        call.afterCommit(() -> {
            CacheSettings cache = cacheOf(call);
            if (scripts == local && scripts.tryMarkStored(script.sha1(), cache)) {
                updateInBackground(call, cache, script, putUnlessLoaded(text));
            }
            deleteEvicted(call, scripts);
        });
    }

    private static UpdateFunction<Boolean> putUnlessLoaded(byte[] text) {
        return (current, wallMillis) -> current != null && isLoaded(current)
                ? new Update.Keep<>(false)
                : new Update.Put<>(TypedValue.string(text), wallMillis + EVAL_TTL_MILLIS, true);
    }

    private void deleteEvicted(CommandCall call, LocalScripts scripts) {
        for (EvalScript entry = scripts.pollEvicted(); entry != null; entry = scripts.pollEvicted()) {
            updateInBackground(call, Objects.requireNonNull(entry.storedIn()), entry.script(), DELETE_UNLESS_LOADED);
        }
    }

    private void updateInBackground(
            CommandCall call, CacheSettings cache, LuaScript script, UpdateFunction<Boolean> change) {
        CommandCall part = call.detached().onScripts(cache, call.levels());
        part.runStep(() -> keyspace.update(part, key(script.sha1()), change, isChanged -> {}));
    }

    /** Stores a script locally and in the cluster until the next flush, and then runs the callback. */
    void load(CommandCall call, byte[] text, LuaScript script, Runnable callback) {
        localFor(call).add(script, true);
        keyspace.put(onScripts(call), key(script.sha1()), text, ClientRequest.TTL_NONE, callback);
    }

    /** Deletes the scripts of the connection's cache, makes all nodes drop their copies, and runs the callback. */
    void flush(CommandCall call, Runnable callback) {
        // A listing misses the scripts that this node is still storing.
        Set<String> digests = localFor(call).digests();
        Runnable delete = () -> {
            List<byte[]> keys = digests.stream().map(ScriptStore::key).toList();
            keyspace.updateEach(onScripts(call), keys, DELETE, deleted -> {
                LocalScripts next = new LocalScripts(maxCachedBytes);
                StagingArea staged = call.stagingArea();
                if (staged != null) {
                    staged.attach(LocalScripts.class, next);
                }
                call.afterCommit(() -> {
                    local = next;
                    peers.announceFlush();
                });
                callback.run();
            });
        };
        FullKeyScan.listAll(
                keyspace,
                onScripts(call),
                page -> page.forEach(key -> digests.add(new String(key.bytes(), StandardCharsets.US_ASCII))),
                delete);
    }

    /** Returns the cached scripts, or those that replace them when the command's transaction commits. */
    private LocalScripts localFor(CommandCall call) {
        StagingArea staged = call.stagingArea();
        return Objects.requireNonNullElse(staged == null ? null : staged.attachment(LocalScripts.class), local);
    }

    private void dropCached() {
        local = new LocalScripts(maxCachedBytes);
    }
}
