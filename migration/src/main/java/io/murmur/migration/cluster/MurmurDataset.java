package io.murmur.migration.cluster;

import com.google.common.collect.Iterables;
import io.murmur.client.BatchResult;
import io.murmur.client.Cache;
import io.murmur.client.CacheDescription;
import io.murmur.client.Codec;
import io.murmur.client.ConsistencyLevel;
import io.murmur.client.MurmurException;
import io.murmur.client.ReadResult;
import io.murmur.client.RequestOptions;
import io.murmur.client.internal.cache.InternalCache;
import io.murmur.client.internal.cache.KeyOperations;
import io.murmur.client.internal.connection.Futures;
import io.murmur.client.internal.connection.Router;
import io.murmur.client.internal.options.DefaultRequestOptions;
import io.murmur.datatypes.tree.CollectionId;
import io.murmur.datatypes.tree.MemoryPages;
import io.murmur.datatypes.tree.Page;
import io.murmur.datatypes.tree.PageLists;
import io.murmur.datatypes.tree.PageName;
import io.murmur.datatypes.tree.StoredRoot;
import io.murmur.datatypes.tree.TreeShape;
import io.murmur.migration.data.DatabaseKey;
import io.murmur.migration.data.Dataset;
import io.murmur.migration.data.Follower;
import io.murmur.migration.data.KeyFilter;
import io.murmur.migration.data.MigrationException;
import io.murmur.migration.data.RedisKeyState;
import io.murmur.migration.data.SizedBatches;
import io.murmur.migration.load.BulkEntryWriter;
import io.murmur.migration.load.MurmurFailures;
import io.murmur.migration.load.PageDownloader;
import io.murmur.migration.load.RdbLoader;
import io.murmur.migration.load.TransferClient;
import io.murmur.model.Database;
import io.murmur.model.Key;
import io.murmur.model.Limits;
import io.murmur.model.TypedValue;
import io.murmur.protocol.ClientReply;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The keys of a Murmur cache and its databases, read and written at QUORUM. Values that Redis clients cannot see, such
 * as cached misses, count as absent.
 */
public final class MurmurDataset implements Dataset {
    private static final RequestOptions QUORUM =
            RequestOptions.defaults().consistency(ConsistencyLevel.QUORUM).timeout(Duration.ofSeconds(30));
    private static final int SCAN_KEYS = 1000;
    private static final int MAX_READ_ATTEMPTS = 3;

    private final MurmurTarget target;
    private final KeyFilter filter;
    private final RdbLoader loader;
    private final Router router;

    /** The databases that existed at the last request. */
    private List<Integer> knownDatabases = List.of();

    /** One state of a key, as it is stored and with all its elements. */
    public record Download(StoredState stored, RedisKeyState state) {}

    /**
     * Creates a dataset, without sending a request.
     *
     * @param tempFolder an existing directory for temporary files
     */
    public MurmurDataset(MurmurTarget target, KeyFilter filter, Path tempFolder) {
        this.target = target;
        this.filter = filter;
        this.loader = new RdbLoader(target.client(), tempFolder);
        this.router = internalCache(0).requests().router();
    }

    /** Returns the databases that exist now and that the filter includes, in ascending order. */
    public List<Integer> databases() throws IOException {
        try {
            Set<String> names = target.client().listCaches().stream()
                    .map(CacheDescription::name)
                    .collect(Collectors.toSet());
            if (!names.contains(target.cache(0))) {
                throw new MigrationException("cache '" + target.cache(0) + "' does not exist; check --cache");
            }
            knownDatabases = IntStream.range(0, Database.COUNT)
                    .filter(database -> filter.includes(database) && names.contains(target.cache(database)))
                    .boxed()
                    .toList();
            return knownDatabases;
        } catch (MurmurException e) {
            throw failed(e);
        }
    }

    private boolean exists(int database) throws IOException {
        return knownDatabases.contains(database) || databases().contains(database);
    }

    /** Returns the stored entries of a database. */
    public Cache<byte[], TypedValue> cache(int database) {
        return target.client().cache(target.cache(database), Codec.bytes(), BulkEntryWriter.RAW);
    }

    /** The client's API lacks the cluster's clock, listing by slot, and a multi-key read with expiry times. */
    private InternalCache<byte[], TypedValue> internalCache(int database) {
        return (InternalCache<byte[], TypedValue>) cache(database).async();
    }

    /** Returns the Unix time in milliseconds according to the cluster. Thread-safe. */
    public long nowMillis() {
        return toUnixMillis(router.clusterMillis());
    }

    /** Converts a time on the cluster's clock, which may be ahead of the Unix time. Thread-safe. */
    public long toUnixMillis(long clusterMillis) {
        return clusterMillis - router.leadMillis();
    }

    @Override
    public void scan(KeyHandler handler) throws IOException, InterruptedException {
        try {
            for (int database : databases()) {
                for (List<byte[]> names : Iterables.partition(cache(database).keys(QUORUM), SCAN_KEYS)) {
                    List<DatabaseKey> keys = names.stream()
                            .map(name -> new DatabaseKey(database, name))
                            .filter(filter::includes)
                            .toList();
                    if (!keys.isEmpty()) {
                        handler.accept(keys);
                    }
                }
            }
        } catch (MurmurException e) {
            throw failed(e);
        }
    }

    /** Returns the keys of some slots in all included databases, also skipped keys. */
    public List<DatabaseKey> keysInSlots(BitSet slots) throws IOException, InterruptedException {
        List<DatabaseKey> keys = new ArrayList<>();
        try {
            for (int database : databases()) {
                InternalCache<byte[], TypedValue> cache = internalCache(database);
                KeyOperations<byte[], TypedValue> operations = new KeyOperations<>(cache.requests(), cache.codec());
                Key after = null;
                for (int slot = slots.nextSetBit(0); slot >= 0; ) {
                    ClientReply.Keys page = Futures.awaitInterruptibly(
                            operations.keys(slot, after, null, DefaultRequestOptions.of(QUORUM)));
                    page.live().stream()
                            .filter(key -> slots.get(key.slot()))
                            .forEach(key -> keys.add(new DatabaseKey(database, key.bytes())));
                    slot = page.nextSlot() == ClientReply.Keys.NO_SLOT ? -1 : slots.nextSetBit(page.nextSlot());
                    after = slot == page.nextSlot() ? page.after() : null;
                }
            }
        } catch (MurmurException e) {
            throw failed(e);
        }
        return keys;
    }

    @Override
    public List<RedisKeyState> read(List<DatabaseKey> keys) throws IOException, InterruptedException {
        return downloadAll(readStored(keys));
    }

    @Override
    public void readInBatches(List<DatabaseKey> keys, Follower.Inspector handler)
            throws IOException, InterruptedException {
        for (List<StoredState> batch : SizedBatches.of(readStored(keys), StoredState::totalBytes)) {
            handler.accept(downloadAll(batch));
        }
    }

    private List<RedisKeyState> downloadAll(List<StoredState> batch) throws IOException, InterruptedException {
        List<RedisKeyState> states = new ArrayList<>(batch.size());
        for (StoredState stored : batch) {
            states.add(download(stored).state());
        }
        return states;
    }

    /** Like {@link #read}, but does not download pages or convert values. */
    public List<StoredState> readStored(List<DatabaseKey> keys) throws IOException, InterruptedException {
        Map<Integer, List<byte[]>> namesByDatabase = keys.stream()
                .filter(key -> key.name().length <= Limits.KEY_CEILING_BYTES)
                .collect(Collectors.groupingBy(
                        DatabaseKey::database, Collectors.mapping(DatabaseKey::name, Collectors.toList())));
        Map<DatabaseKey, StoredState> found = new HashMap<>();
        for (Map.Entry<Integer, List<byte[]>> names : namesByDatabase.entrySet()) {
            if (exists(names.getKey())) {
                readAll(names.getKey(), names.getValue()).forEach((name, read) -> {
                    DatabaseKey key = new DatabaseKey(names.getKey(), name);
                    found.put(key, StoredState.of(key, read));
                });
            }
        }
        return keys.stream()
                .map(key -> found.getOrDefault(key, StoredState.absent(key)))
                .toList();
    }

    private Map<byte[], ReadResult<TypedValue>> readAll(int database, List<byte[]> names)
            throws IOException, InterruptedException {
        BatchResult<byte[], ReadResult<TypedValue>> read =
                Futures.awaitInterruptibly(internalCache(database).readAll(names, QUORUM));
        if (!read.failed().isEmpty()) {
            throw failed(read.failed().values().iterator().next());
        }
        return read.succeeded();
    }

    /** Returns a state with all its elements, or a later state of the key if the cluster has deleted its pages. */
    public Download download(StoredState stored) throws IOException, InterruptedException {
        StoredState latest = stored;
        for (int attempt = 0; attempt < MAX_READ_ATTEMPTS; attempt++) {
            RedisKeyState state = tryDownload(latest);
            if (state != null) {
                return new Download(latest, state);
            }
            latest = readStored(List.of(stored.key())).getFirst();
        }
        throw new IOException("a page of key " + stored.key() + " is missing; if this persists, run 'murmur repair'");
    }

    /** Returns a state with all its elements, or null if a page is missing, for example because the state is old. */
    public @Nullable RedisKeyState tryDownload(StoredState stored) throws IOException {
        MemoryPages pages = new MemoryPages(TreeShape.DEFAULT, () -> new CollectionId(0, 0, 0));
        TypedValue value = stored.value();
        try {
            if (value != null && value.isPaged()) {
                PageDownloader downloader = new PageDownloader(target.client(), pages::add);
                if (!downloader.download(storedKey(stored.key()), StoredRoot.of(value))) {
                    return null;
                }
            }
        } catch (MurmurException e) {
            throw failed(e);
        }
        return stored.toRedis(pages, System.currentTimeMillis());
    }

    /** Reads some of the given pages of a key's value. Returns none only if the first one is missing. */
    public List<Page> readPages(DatabaseKey key, List<PageName> names) throws IOException {
        try {
            return new TransferClient(target.client(), storedKey(key))
                    .read(names.subList(0, Math.min(names.size(), PageLists.MAX_READ_PAGES)));
        } catch (MurmurException e) {
            throw failed(e);
        }
    }

    private Key storedKey(DatabaseKey key) {
        return new Key(target.cache(key.database()), key.name());
    }

    @Override
    public void write(List<RedisKeyState> states) throws IOException, InterruptedException {
        try {
            loader.replace(states, target::cache);
        } catch (MurmurException e) {
            throw failed(e);
        }
    }

    private IOException failed(MurmurException cause) {
        // A database may have been dropped.
        knownDatabases = List.of();
        return MurmurFailures.toIoException(cause);
    }

    @Override
    public void close() {}
}
