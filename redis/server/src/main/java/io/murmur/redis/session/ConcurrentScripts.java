package io.murmur.redis.session;

import io.murmur.redis.resp.CommandRequest;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Set;

/**
 * Records the scripts and functions that may run concurrently with other commands of a pipeline, because they have so
 * far accessed only their declared keys. Confined to the connection's event loop.
 */
public final class ConcurrentScripts {

    private static final int MAX_SCRIPTS = 256;

    /** The hash of each script's text, digest or function name. */
    private final Set<Integer> hashes = new HashSet<>();

    /** Returns whether the script of an {@code EVAL}, {@code EVALSHA} or {@code FCALL} may run concurrently. */
    public boolean contains(CommandRequest request) {
        return hashes.contains(Arrays.hashCode(request.argument(1)));
    }

    /** Adds or removes a script after it has run. */
    public void update(CommandRequest request, boolean declaresAllKeys) {
        int hash = Arrays.hashCode(request.argument(1));
        if (!declaresAllKeys) {
            hashes.remove(hash);
        } else if (hashes.add(hash) && hashes.size() > MAX_SCRIPTS) {
            hashes.clear();
        }
    }
}
