package io.murmur.redis.session;

import io.murmur.redis.resp.CommandRequest;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;

/**
 * Records the scripts and functions that a connection has run, and whether they have so far accessed only their declared
 * keys. That determines how they are pipelined. Confined to the connection's event loop.
 */
public final class KnownScripts {

    private static final int MAX_SCRIPTS = 256;

    /** Indexed by the hash of each script's text, digest or function name. */
    private final Map<Integer, Boolean> declaresAllKeysByHash = new HashMap<>();

    /** Returns whether the script of an {@code EVAL}, {@code EVALSHA} or {@code FCALL} has run before. */
    public boolean contains(CommandRequest request) {
        return declaresAllKeysByHash.containsKey(hash(request));
    }

    /** Returns whether a script has run before, and has accessed only its declared keys. */
    public boolean declaresAllKeys(CommandRequest request) {
        return declaresAllKeysByHash.getOrDefault(hash(request), false);
    }

    /** Records a script after it has run. */
    public void update(CommandRequest request, boolean declaresAllKeys) {
        declaresAllKeysByHash.put(hash(request), declaresAllKeys);
        if (declaresAllKeysByHash.size() > MAX_SCRIPTS) {
            declaresAllKeysByHash.clear();
        }
    }

    private static int hash(CommandRequest request) {
        return Arrays.hashCode(request.argument(1));
    }
}
