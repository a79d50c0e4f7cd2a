package io.murmur.migration.load;

import io.murmur.client.CacheOptions;
import io.murmur.client.MurmurClient;
import io.murmur.client.MurmurException;
import io.murmur.migration.data.DatabaseKey;
import io.murmur.migration.data.MigrationException;
import io.murmur.migration.data.RedisKeyState;
import io.murmur.model.Database;
import io.murmur.model.Key;
import io.murmur.model.Limits;
import io.murmur.redis.rdb.RdbFile;
import io.murmur.redis.rdb.RedisValue;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.function.ObjLongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Writes the keys of an RDB file, or other Redis values, to a cluster. Creates the caches of numbered databases if
 * needed. Each method blocks until its writes are acknowledged at QUORUM, or at the cache's level if that is stronger.
 * After an {@link IOException}, no write is in flight either. Not thread-safe.
 */
public final class RdbLoader {

    /** Redis' maximum string size. */
    private static final int MAX_VALUE_BYTES = 512 << 20;

    private static final int PART_BYTES = 8 << 20;
    private static final int BUFFER_BYTES = 1 << 16;

    private final MurmurClient client;
    private final Path tempFolder;
    private final Set<String> knownCaches = new HashSet<>();

    /** Selects the keys to load, and receives the contents of the file. Called on the loading thread. */
    public interface Listener {

        /**
         * Returns the cache for a key, or null to skip the key, whatever its type. Called once for each key, before its
         * value is read. Different databases must have different caches.
         */
        @Nullable
        String cacheFor(long database, byte[] key) throws IOException;

        /**
         * Receives each value that is not skipped, even if it has expired. A large collection comes in several parts.
         *
         * @param expiresAtMillis milliseconds since the Unix epoch, or {@link RedisValue.Field#NEVER}
         */
        default void read(long database, byte[] key, RedisValue valueOrPart, long expiresAtMillis) {}

        /** See {@link RdbFile.Handler#acceptsIncompleteSlots}. */
        default boolean acceptsIncompleteSlots() {
            return false;
        }

        /** Receives the source code of a function library, which the loader does not store. */
        void library(byte[] code) throws IOException;

        /** Receives a key that cannot be stored, possibly after later keys. An exception stops the load. */
        void rejected(long database, byte[] key, String reason) throws IOException;
    }

    /**
     * Creates a loader.
     *
     * @param tempFolder a directory with space for twice the largest collection
     */
    public RdbLoader(MurmurClient client, Path tempFolder) {
        this.client = client;
        this.tempFolder = tempFolder;
    }

    /**
     * Reads a file without writing anything, and reports the keys of unsupported types to the listener.
     *
     * @param sizes receives each key that {@link #load} would write, and the bytes that count towards a size limit
     * @throws io.murmur.redis.rdb.DumpException if the file is corrupt or uses an unsupported format
     */
    public static void check(InputStream rdb, Listener listener, ObjLongConsumer<Key> sizes)
            throws IOException, InterruptedException {
        open(rdb).forEach(new RdbFile.Handler() {
            private @Nullable Key key;
            private long bytes;

            @Override
            public boolean includes(RdbFile.Entry entry) throws IOException {
                String cache = listener.cacheFor(entry.database(), entry.key());
                boolean isWritten = entry.expiresAtMillis() > System.currentTimeMillis()
                        && entry.key().length <= Limits.KEY_CEILING_BYTES;
                key = cache != null && isWritten ? new Key(cache, entry.key()) : null;
                bytes = 0;
                return cache != null;
            }

            @Override
            public void part(RdbFile.Entry entry, RedisValue part) {
                bytes += key == null ? 0 : ValueLoader.bytesOf(key, part);
            }

            @Override
            public void value(RdbFile.Entry entry, RedisValue value) {
                part(entry, value);
                if (key != null && bytes > 0) {
                    sizes.accept(key, bytes);
                }
            }

            @Override
            public void rejected(RdbFile.Entry entry, String reason) throws IOException {
                listener.rejected(entry.database(), entry.key(), reason);
            }
        });
    }

    /**
     * Writes the keys of a file that have not expired, and returns their number.
     *
     * @param rdb a stream that may be read beyond the end of the file, and is not closed
     * @throws io.murmur.redis.rdb.DumpException if the file is corrupt or uses an unsupported format
     */
    public long load(InputStream rdb, Listener listener) throws IOException, InterruptedException {
        Map<String, Long> databases = new HashMap<>();
        BulkEntryWriter writer = new BulkEntryWriter(
                client,
                rejection -> listener.rejected(
                        Objects.requireNonNull(databases.get(rejection.cache())), rejection.key(), rejection.reason()));
        try (ValueLoader values = new ValueLoader(writer, tempFolder, false)) {
            open(rdb).forEach(new RdbFile.Handler() {
                private String cache = "";

                @Override
                public boolean acceptsIncompleteSlots() {
                    return listener.acceptsIncompleteSlots();
                }

                @Override
                public boolean includes(RdbFile.Entry entry) throws IOException {
                    String selected = listener.cacheFor(entry.database(), entry.key());
                    if (selected != null && !selected.equals(cache)) {
                        cache = selected;
                        databases.put(cache, entry.database());
                        requireCache(cache);
                    }
                    return selected != null;
                }

                @Override
                public void part(RdbFile.Entry entry, RedisValue part) throws IOException {
                    listener.read(entry.database(), entry.key(), part, entry.expiresAtMillis());
                    values.addPart(cache, part);
                }

                @Override
                public void value(RdbFile.Entry entry, RedisValue value) throws IOException, InterruptedException {
                    listener.read(entry.database(), entry.key(), value, entry.expiresAtMillis());
                    values.write(cache, entry.key(), value, entry.expiresAtMillis());
                }

                @Override
                public void rejected(RdbFile.Entry entry, String reason) throws IOException {
                    values.discardParts();
                    listener.rejected(entry.database(), entry.key(), reason);
                }

                @Override
                public void library(byte[] code) throws IOException {
                    listener.library(code);
                }
            });
            return writer.finish();
        } catch (IOException e) {
            writer.awaitWritesInFlight();
            throw e;
        }
    }

    /**
     * Replaces distinct keys, each atomically. Deletes those that are absent or have expired.
     *
     * @param caches returns the cache of a database
     * @throws MigrationException if a value cannot be stored
     */
    public void replace(List<RedisKeyState> states, IntFunction<String> caches)
            throws IOException, InterruptedException {
        Map<String, Integer> databases = new HashMap<>();
        BulkEntryWriter writer = new BulkEntryWriter(client, rejection -> {
            int database = Objects.requireNonNull(databases.get(rejection.cache()));
            throw MigrationException.forKey(new DatabaseKey(database, rejection.key()), rejection.reason());
        });
        try (ValueLoader values = new ValueLoader(writer, tempFolder, true)) {
            for (RedisKeyState state : states) {
                String cache = caches.apply(state.key().database());
                if (databases.put(cache, state.key().database()) == null) {
                    requireCache(cache);
                }
                RedisValue value = state.value();
                if (value == null) {
                    writer.delete(cache, state.key().name());
                } else {
                    values.write(cache, state.key().name(), value, state.expiresAtMillis());
                }
            }
            writer.finish();
        } catch (IOException e) {
            writer.awaitWritesInFlight();
            throw e;
        }
    }

    private static RdbFile open(InputStream rdb) {
        return new RdbFile(new BufferedInputStream(rdb, BUFFER_BYTES), MAX_VALUE_BYTES, PART_BYTES);
    }

    /** Checks that a cache exists, and first creates it if it is a missing database. */
    private void requireCache(String cache) throws IOException {
        if (knownCaches.contains(cache)) {
            return;
        }
        Database database = Database.of(cache);
        try {
            if (database.index() > 0) {
                client.createCacheIfAbsent(cache, CacheOptions.defaults());
            }
            // A node may not know a new database yet.
            if (client.describeCache(cache).isEmpty()
                    && client.describeCache(database.parent()).isEmpty()) {
                throw new IOException("there is no cache '" + cache + "'");
            }
        } catch (MurmurException e) {
            throw MurmurFailures.toIoException(e);
        }
        knownCaches.add(cache);
    }
}
