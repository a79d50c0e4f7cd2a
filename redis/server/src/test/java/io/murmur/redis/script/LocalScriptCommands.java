package io.murmur.redis.script;

import io.murmur.redis.keyspace.Keyspace;
import io.murmur.spi.HeapShare;
import java.time.Duration;

/** Creates the script commands of a server without peers. */
public final class LocalScriptCommands {

    private LocalScriptCommands() {}

    /** Returns commands that read the libraries on every use, so that changes never wait for a lease. */
    public static ScriptCommands of(Keyspace keyspace) {
        return new ScriptCommands(
                keyspace,
                new CachedLibraries.Times(Duration.ZERO, Duration.ZERO),
                new ScriptStore.Peers() {},
                HeapShare.AMPLE_HEAP_BYTES);
    }
}
