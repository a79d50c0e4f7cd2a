package io.murmur.redis.script;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import io.murmur.model.Database;
import io.murmur.model.Key;
import io.murmur.model.ReservedKey;
import io.murmur.model.Slots;
import io.murmur.protocol.ClientRequest;
import io.murmur.redis.keyspace.Keyspace;
import io.murmur.redis.session.CommandCall;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Scripts by the SHA-1 of their texts: those that this node has seen, and those that another one has kept for the cluster. From any thread. */
final class Scripts {

    private static final long MOST_BYTES = 64 << 20;

    private final Keyspace keyspace;
    private final Cache<String, LuaScript> known = CacheBuilder.newBuilder()
            .maximumWeight(MOST_BYTES)
            .weigher((String sha1, LuaScript script) -> script.text().length + 200)
            .build();

    Scripts(Keyspace keyspace) {
        this.keyspace = keyspace;
    }

    static String sha1(byte[] text) {
        try {
            return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-1").digest(text));
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every JVM has SHA-1", e);
        }
    }

    /** All databases of a cache share the scripts that are stored in database 0. */
    private static CommandCall inParent(CommandCall call) {
        return call.isStaged()
                ? call
                : call.part(
                        call.cache().withName(Database.of(call.cache().name()).parent()), call::answer);
    }

    private static byte[] key(CommandCall call, String sha1) {
        int slot = Slots.of(sha1.getBytes(StandardCharsets.US_ASCII));
        Key key = ReservedKey.of(call.cache().name(), slot, "script " + sha1);
        return key.bytes();
    }

    /** Returns a script that this node knows; null when it does not. */
    @Nullable
    LuaScript known(String sha1) {
        return known.getIfPresent(sha1);
    }

    /** Looks in the cluster for the text of a script, and tells null when nobody knows it. */
    void text(CommandCall call, String sha1, Consumer<byte @Nullable []> then) {
        // Whoever can write to the cache can write this as well.
        keyspace.get(
                inParent(call),
                key(call, sha1),
                found -> then.accept(found != null && sha1(found.value()).equals(sha1) ? found.value() : null));
    }

    /** Looks for a script, here and then in the cluster, and tells null when nobody knows it. */
    void find(CommandCall call, String sha1, Consumer<@Nullable LuaScript> then) {
        LuaScript here = known(sha1);
        if (here != null || call.isStaged()) {
            then.accept(here);
            return;
        }
        text(call, sha1, text -> {
            LuaScript script = text == null ? null : LuaScript.of(text);
            if (script != null) {
                known.put(sha1, script);
            }
            then.accept(script);
        });
    }

    /** Keeps a script for all nodes, and tells when that is done. */
    void keep(CommandCall call, byte[] text, LuaScript script, Runnable then) {
        known.put(script.sha1(), script);
        keyspace.put(inParent(call), key(call, script.sha1()), text, ClientRequest.TTL_NONE, then);
    }

    /** Forgets all that this node knows, everywhere. */
    void forgetAll(CommandCall call) {
        for (String sha1 : known.asMap().keySet()) {
            keyspace.delete(inParent(call.part(ignored -> {})), key(call, sha1), () -> {});
        }
        known.invalidateAll();
    }
}
