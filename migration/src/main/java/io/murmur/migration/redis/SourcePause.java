package io.murmur.migration.redis;

import java.io.IOException;
import java.time.Duration;

/** Pauses and resumes the writes of a source. Not thread-safe. */
public final class SourcePause {
    private final RedisSource source;

    public SourcePause(RedisSource source) {
        this.source = source;
    }

    /** Makes all masters hold back writes. If that fails, resumes them. */
    public void pause(Duration duration) throws IOException {
        try {
            onMasters("CLIENT", "PAUSE", duration.toMillis(), "WRITE");
        } catch (IOException e) {
            try {
                resume();
            } catch (IOException second) {
                e.addSuppressed(second);
            }
            throw e;
        }
    }

    /** Ends the pause. The writes that were held back then run. */
    public void resume() throws IOException {
        onMasters("CLIENT", "UNPAUSE");
    }

    /** Closes the connections of all clients, so that the writes that were held back never run. */
    public void disconnectPausedClients() throws IOException {
        onMasters("CLIENT", "KILL", "TYPE", "normal");
    }

    private void onMasters(Object... command) throws IOException {
        for (RedisSource.Shard shard : source.shards()) {
            try (RedisConnection connection = source.connect(shard.master())) {
                connection.call(command);
            } catch (ErrorReplyException e) {
                throw e.explain(shard.master());
            }
        }
    }
}
