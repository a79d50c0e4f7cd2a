package io.murmur.redis.script;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import io.murmur.model.Database;
import io.murmur.protocol.ClientRequest;
import io.murmur.redis.keyspace.Keyspace;
import io.murmur.redis.session.CommandCall;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Stores scripts in the cluster by SHA-1 digest, and caches them on this node. Thread-safe. */
final class ScriptStore {

    private static final long MAX_BYTES = 64 << 20;
    private static final ThreadLocal<MessageDigest> SHA1 = ThreadLocal.withInitial(ScriptStore::newDigest);

    private final Keyspace keyspace;
    private final Cache<String, LuaScript> cached = CacheBuilder.newBuilder()
            .maximumWeight(MAX_BYTES)
            .weigher((String sha1, LuaScript script) -> script.text().length + 200)
            .build();

    ScriptStore(Keyspace keyspace) {
        this.keyspace = keyspace;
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

    /** Returns a child execution on database 0, which stores the scripts for all databases of a cache. */
    private static CommandCall onDatabaseZero(CommandCall call) {
        return call.onScripts(
                call.cache().withName(Database.of(call.cache().name()).parent()), call.levels());
    }

    private static byte[] key(String sha1) {
        return sha1.getBytes(StandardCharsets.US_ASCII);
    }

    /** Returns a locally cached script, or null if it is not cached. */
    @Nullable
    LuaScript cached(String sha1) {
        return cached.getIfPresent(sha1);
    }

    /** Reads a script's source code from the cluster. The callback receives null if it is not stored. */
    void text(CommandCall call, String sha1, Consumer<byte @Nullable []> callback) {
        // Verify the digest, because a restore can store any text under this key.
        keyspace.get(
                onDatabaseZero(call),
                key(sha1),
                found -> callback.accept(found != null && sha1(found.bytes()).equals(sha1) ? found.bytes() : null));
    }

    /** Looks up a script in the local cache, and then in the cluster. The callback receives null if it is not found. */
    void find(CommandCall call, String sha1, Consumer<@Nullable LuaScript> callback) {
        LuaScript local = cached(sha1);
        if (local != null) {
            callback.accept(local);
            return;
        }
        text(call, sha1, text -> {
            LuaScript script = text == null ? null : LuaScript.of(text);
            if (script != null) {
                cached.put(sha1, script);
            }
            callback.accept(script);
        });
    }

    /** Stores a script on this node only. */
    void cache(LuaScript script) {
        cached.put(script.sha1(), script);
    }

    /** Stores a script locally and in the cluster, and then runs the callback. */
    void store(CommandCall call, byte[] text, LuaScript script, Runnable callback) {
        cache(script);
        keyspace.put(onDatabaseZero(call), key(script.sha1()), text, ClientRequest.TTL_NONE, callback);
    }

    /** Deletes all locally cached scripts from this node's cache and from the cluster's storage. */
    void flush(CommandCall call) {
        for (String sha1 : cached.asMap().keySet()) {
            keyspace.delete(onDatabaseZero(call.child(ignored -> {})), key(sha1), () -> {});
        }
        cached.invalidateAll();
    }
}
