package io.murmur.migration.reverse;

import static java.util.Objects.requireNonNullElse;

import com.google.common.collect.Sets;
import io.murmur.client.ChangeEvent;
import io.murmur.datatypes.collection.BinaryString;
import io.murmur.migration.cluster.MurmurDataset;
import io.murmur.migration.cluster.MurmurTarget;
import io.murmur.migration.cluster.StoredState;
import io.murmur.migration.data.DatabaseKey;
import io.murmur.migration.data.Follower;
import io.murmur.migration.data.KeyFilter;
import io.murmur.migration.data.MigrationException;
import io.murmur.migration.data.Progress;
import io.murmur.migration.data.RedisKeyState;
import io.murmur.migration.data.SavedLag;
import io.murmur.migration.data.SizedBatches;
import io.murmur.migration.data.StateFiles;
import io.murmur.migration.redis.RedisConnection;
import io.murmur.migration.redis.RedisDataset;
import io.murmur.migration.redis.RedisSource;
import io.murmur.migration.redis.SourcePause;
import io.murmur.model.Database;
import io.murmur.model.TypedValue;
import io.murmur.protocol.ChangePosition;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the old Redis up to date from Murmur's change feeds, one for each database.
 *
 * <p>It copies the states of keys, not commands, so a change may safely be copied twice. The feeds' positions are
 * saved only after Redis has acknowledged the changes before them. A database is copied in full if it has no position,
 * if its feed starts a snapshot, or if Redis may have lost writes.
 */
public final class ReverseFollower implements Follower {
    private static final Logger LOG = LoggerFactory.getLogger(ReverseFollower.class);

    private static final Set<Integer> ALL_DATABASES =
            IntStream.range(0, Database.COUNT).boxed().collect(Collectors.toUnmodifiableSet());

    private static final Duration IDLE_PAUSE = Duration.ofMillis(50);
    private static final Duration CHECKPOINT_INTERVAL = Duration.ofSeconds(1);

    /**
     * How much later than its acknowledgement a write may count for a feed. Replicas report a transaction after at most
     * a second if its coordinator fails, and the rest allows for different clocks.
     */
    private static final long MAX_REPORT_DELAY_MILLIS = 1200;

    /**
     * How much older than a write its version may be. An atomic operation may use a ballot that was prepared up to 10 s
     * earlier, and the rest allows for different clocks.
     */
    private static final long MAX_VERSION_LAG_MILLIS = 12_000;

    /** The file that exists while the cut-over's pause has not been ended. */
    private static final String PAUSED = "paused";

    private final MurmurTarget target;
    private final RedisSource source;
    private final KeyFilter filter;
    private final Path folder;
    private final boolean overwrites;
    private final MurmurDataset murmur;
    private final RedisDataset redis;
    private final RedisMasters masters;
    private final RedisUpdater updater;
    private final ReverseCounters counters;

    /** The feeds of the databases that exist. */
    private final Map<Integer, DatabaseFeed> feeds = new TreeMap<>();

    /** The positions at which the feeds of the other databases will start. */
    private final Map<Integer, ChangePosition> idlePositions = new HashMap<>();

    /** The databases that are known not to exist in Murmur. */
    private final Set<Integer> missingDatabases = new HashSet<>();

    /** The changes that the feeds have delivered and Redis has not acknowledged. */
    private final Map<DatabaseKey, StoredState> unwritten = new LinkedHashMap<>();

    /** The databases in which Redis may have keys whose deletion no feed will report. */
    private final Set<Integer> unpruned = new HashSet<>();

    /** The masters that have acknowledged the changes so far, or null before the start. */
    private @Nullable Set<MasterIdentity> knownMasters;

    /** The function libraries that the known masters have, or null if they are unknown. */
    private @Nullable Set<BinaryString> libraries;

    private @Nullable RedisConnection murmurConnection;
    private Consumer<DatabaseKey> listener = key -> {};
    private long nextCheckpointNanos = System.nanoTime();

    /** The Unix time at which the last drain started. */
    private long drainedMillis;

    private boolean isFinished;

    /**
     * Creates a follower, without sending a request. If the cut-over has paused Redis, the first use disconnects its
     * clients and ends the pause.
     *
     * @param folder the directory for the feeds' positions
     * @param overwrites whether to continue although applications write to Redis
     */
    public ReverseFollower(MurmurTarget target, RedisSource source, KeyFilter filter, Path folder, boolean overwrites) {
        this.target = target;
        this.source = source;
        this.filter = filter;
        this.folder = folder;
        this.overwrites = overwrites;
        this.counters = new ReverseCounters(SavedLag.read(folder));
        this.murmur = new MurmurDataset(target, filter, folder);
        this.redis = new RedisDataset(source, filter);
        this.masters = new RedisMasters(source);
        this.updater = new RedisUpdater(murmur, redis, masters);
    }

    /**
     * Records that both sides are equal now, so that a follower with this folder copies only later changes. Sends no
     * request to Murmur.
     *
     * @param isPaused whether Redis is holding back its clients' writes
     */
    public static void savePosition(MurmurTarget target, RedisSource source, Path folder, boolean isPaused)
            throws IOException {
        try (MurmurDataset murmur = new MurmurDataset(target, KeyFilter.ALL, folder);
                RedisMasters masters = new RedisMasters(source)) {
            ChangePosition now = ChangePosition.since(murmur.nowMillis() - MAX_VERSION_LAG_MILLIS);
            Map<Integer, ChangePosition> positions = new HashMap<>();
            ALL_DATABASES.forEach(database -> positions.put(database, now));
            new ReverseCheckpoint(masters.refresh(), positions).write(folder);
            SavedLag.write(folder, Duration.ZERO);
        }
        if (isPaused) {
            StateFiles.replaceDurably(folder.resolve(PAUSED), "");
        } else {
            Files.deleteIfExists(folder.resolve(PAUSED));
        }
    }

    @Override
    public void step() throws IOException, InterruptedException {
        if (isFinished) {
            checkUnchanged();
            Thread.sleep(IDLE_PAUSE);
            return;
        }
        do {
            advance();
        } while (isCopying());
    }

    @Override
    public void drain() throws IOException, InterruptedException {
        long startMillis = murmur.nowMillis();
        checkpoint();
        while (!isCaughtUpTo(startMillis)) {
            advance();
            if (isCaughtUpTo(startMillis)) {
                // Starts a full copy if Redis has lost writes meanwhile.
                checkpoint();
            }
        }
        drainedMillis = startMillis;
    }

    /** Returns whether Redis has all writes that Murmur acknowledged before a Unix time. */
    private boolean isCaughtUpTo(long millis) {
        return caughtUpToMillis() >= millis + MAX_REPORT_DELAY_MILLIS;
    }

    private long caughtUpToMillis() {
        return murmur.toUnixMillis(feeds.values().stream()
                .mapToLong(DatabaseFeed::caughtUpToMillis)
                .min()
                .orElse(Long.MAX_VALUE));
    }

    private boolean isCopying() {
        return !unpruned.isEmpty() || feeds.values().stream().anyMatch(DatabaseFeed::isInSnapshot);
    }

    /** Applies the next changes of each feed, or pauses if there are none. */
    private void advance() throws IOException, InterruptedException {
        if (Thread.interrupted()) {
            throw new InterruptedException();
        }
        checkpointIfDue();
        flush();
        boolean isIdle = true;
        for (Map.Entry<Integer, DatabaseFeed> entry : feeds.entrySet()) {
            DatabaseFeed feed = entry.getValue();
            List<ChangeEvent<byte[], TypedValue>> changes = feed.poll();
            changes.forEach(change -> accept(entry.getKey(), change));
            flush();
            isIdle &= changes.isEmpty() && !feed.position().isScanning();
        }
        counters.recordState(isCopying(), caughtUpToMillis());
        if (isIdle) {
            Thread.sleep(IDLE_PAUSE);
        }
    }

    private void accept(int database, ChangeEvent<byte[], TypedValue> change) {
        switch (change) {
            case ChangeEvent.Put<byte[], TypedValue> put ->
                enqueue(StoredState.of(new DatabaseKey(database, put.key()), put));
            case ChangeEvent.Delete<byte[], TypedValue> delete ->
                enqueue(StoredState.absent(new DatabaseKey(database, delete.key())));
            case ChangeEvent.SnapshotStart<byte[], TypedValue> snapshot -> {
                unpruned.add(database);
                if (snapshot.reason() != ChangeEvent.Reason.NEW) {
                    startCopy(
                            snapshot.reason() == ChangeEvent.Reason.CLEARED
                                    ? "database " + database + " was flushed"
                                    : "the change feed of database " + database + " has fallen too far behind");
                }
            }
            case ChangeEvent.CollectionChange<byte[], TypedValue> ignored ->
                throw new IllegalStateException("a raw feed reports collections as values");
            case ChangeEvent.Unreadable<byte[], TypedValue> unreadable -> throw unreadable.cause();
        }
    }

    private void enqueue(StoredState state) {
        if (filter.includes(state.key())) {
            unwritten.put(state.key(), state);
        }
    }

    /** Makes Redis reflect everything that the feeds have delivered. */
    private void flush() throws IOException, InterruptedException {
        for (List<StoredState> batch : SizedBatches.of(unwritten.values(), StoredState::totalBytes)) {
            write(batch);
            batch.forEach(state -> unwritten.remove(state.key()));
        }
        if (!unpruned.isEmpty()) {
            try (RedisDataset stale =
                    new RedisDataset(source, filter.withoutDatabases(Sets.difference(ALL_DATABASES, unpruned)))) {
                stale.scan(keys -> write(murmur.readStored(keys).stream()
                        .filter(state -> state.value() == null)
                        .distinct()
                        .toList()));
            }
            unpruned.clear();
        }
    }

    private List<StoredState> write(List<StoredState> batch) throws IOException, InterruptedException {
        batch.forEach(state -> listener.accept(state.key()));
        List<StoredState> written = updater.write(batch);
        counters.recordWrites(
                batch.size(), batch.stream().mapToLong(StoredState::totalBytes).sum());
        return written;
    }

    // ---- checkpoints

    private void checkpointIfDue() throws IOException, InterruptedException {
        if (System.nanoTime() - nextCheckpointNanos >= 0) {
            checkpoint();
        }
    }

    /** Looks for changes that the feeds do not report, and saves the positions. */
    private void checkpoint() throws IOException, InterruptedException {
        // After a failure, nothing is written until a checkpoint succeeds.
        nextCheckpointNanos = System.nanoTime();
        if (knownMasters == null) {
            knownMasters = start();
        }
        Set<MasterIdentity> current = refreshMasters(knownMasters);
        if (!knownMasters.stream().allMatch(known -> current.stream().anyMatch(now -> now.continues(known)))) {
            startCopy("Redis has restarted or failed over, and may have lost writes");
            ALL_DATABASES.forEach(this::dropFeed);
            idlePositions.clear();
            missingDatabases.clear();
            updater.reset();
        }
        if (!current.equals(knownMasters)) {
            libraries = null;
        }
        knownMasters = current;
        updateFeeds();
        flush();
        copyLibraries();

        Map<Integer, ChangePosition> positions = new HashMap<>(idlePositions);
        feeds.forEach((database, feed) -> positions.put(database, feed.position()));
        new ReverseCheckpoint(current, positions).write(folder);
        SavedLag.write(folder, progress().lag());
        nextCheckpointNanos = System.nanoTime() + CHECKPOINT_INTERVAL.toNanos();
    }

    /** Reads the saved positions, makes Redis accept writes, and returns the masters that the positions apply to. */
    private Set<MasterIdentity> start() throws IOException {
        ReverseCheckpoint saved = ReverseCheckpoint.read(folder);
        if (Files.exists(folder.resolve(PAUSED))) {
            refreshMasters(saved.masters());
            new SourcePause(source).disconnectClientsAndResume();
            Files.delete(folder.resolve(PAUSED));
        }
        idlePositions.putAll(saved.positions());
        if (idlePositions.isEmpty()) {
            startCopy("there is no saved position");
        }
        return saved.masters();
    }

    /** Returns the current masters, unless applications use Redis again, so that it may have the newer data. */
    private Set<MasterIdentity> refreshMasters(Set<MasterIdentity> known) throws IOException {
        Set<MasterIdentity> current = masters.refresh();
        if (!overwrites && current.stream().anyMatch(master -> master.hasApplicationWritesSince(known))) {
            throw new MigrationException("applications have written to Redis since the cut-over, so it is no longer"
                    + " updated. If only Murmur's data counts, add --replace, and then run 'migrate verify --repair'");
        }
        return current;
    }

    private void startCopy(String reason) {
        LOG.info("Copying all keys to Redis, because {}", reason);
        counters.startCopy();
    }

    /** Opens and closes feeds as databases are created and dropped. */
    private void updateFeeds() throws IOException {
        ChangePosition beforeCreation =
                ChangePosition.since(murmur.nowMillis() - ChangePosition.MAX_WRITE_DELAY.toMillis());
        List<Integer> existing = murmur.databases();
        for (int database : Sets.filter(ALL_DATABASES, filter::includes)) {
            if (!existing.contains(database)) {
                if (missingDatabases.add(database)) {
                    dropFeed(database);
                    unpruned.add(database);
                }
                idlePositions.put(database, beforeCreation);
            } else if (!feeds.containsKey(database)) {
                missingDatabases.remove(database);
                ChangePosition position = requireNonNullElse(idlePositions.remove(database), ChangePosition.START);
                feeds.put(database, new DatabaseFeed(murmur.cache(database), position));
            }
        }
    }

    private void dropFeed(int database) {
        DatabaseFeed feed = feeds.remove(database);
        if (feed != null) {
            feed.close();
        }
        unwritten.keySet().removeIf(key -> key.database() == database);
    }

    private void copyLibraries() throws IOException {
        if (murmurConnection == null || !murmurConnection.isOpen()) {
            murmurConnection = target.connect();
        }
        Set<BinaryString> current = RedisMasters.libraries(murmurConnection);
        if (!current.equals(libraries)) {
            libraries = null;
            masters.setLibraries(current);
            libraries = current;
        }
    }

    // ---- verification and the end

    /** First writes the keys that change during a drain. Redis should already have the others. */
    @Override
    public void inspect(Collection<DatabaseKey> keys, Inspector inspector) throws IOException, InterruptedException {
        List<DatabaseKey> distinct = keys.stream().distinct().toList();
        // A version does not say when it was written, so only a drain shows that a state has been delivered.
        Set<StoredState> delivered = new HashSet<>(murmur.readStored(distinct));
        if (!isFinished) {
            drain();
        }
        if (isCopying()) {
            return;
        }
        List<StoredState> states = murmur.readStored(distinct);
        for (List<StoredState> batch : SizedBatches.of(states, StoredState::totalBytes)) {
            Map<Boolean, List<StoredState>> byDelivery =
                    batch.stream().collect(Collectors.partitioningBy(state -> isFinished || delivered.contains(state)));
            List<StoredState> expected = new ArrayList<>(byDelivery.getOrDefault(true, List.of()));
            expected.addAll(write(byDelivery.getOrDefault(false, List.of())));
            List<RedisKeyState> downloaded = new ArrayList<>();
            for (StoredState state : expected) {
                RedisKeyState complete = murmur.tryDownload(state);
                if (complete != null) {
                    downloaded.add(complete);
                }
            }
            inspector.accept(downloaded);
        }
    }

    @Override
    public void onChange(Consumer<DatabaseKey> newListener) {
        listener = newListener;
    }

    /** Deletes the positions, because they become invalid when clients write to Redis. */
    @Override
    public void finish() throws IOException {
        isFinished = true;
        ReverseCheckpoint.delete(folder);
    }

    /** Throws if a key has been written since the last drain. A deletion cannot be distinguished from an expiry. */
    private void checkUnchanged() throws IOException {
        for (Map.Entry<Integer, DatabaseFeed> feed : feeds.entrySet()) {
            for (ChangeEvent<byte[], TypedValue> change : feed.getValue().poll()) {
                if (change instanceof ChangeEvent.Put<byte[], TypedValue> put) {
                    StoredState state = StoredState.of(new DatabaseKey(feed.getKey(), put.key()), put);
                    // The feed suppresses repetitions of recent states, but may repeat older ones.
                    if (state.writtenAtMillis() > drainedMillis - MAX_VERSION_LAG_MILLIS
                            && filter.includes(state.key())) {
                        throw new MigrationException("key " + state.key() + " was written to Murmur after the cut-over,"
                                + " and Redis does not have that change. Switch all applications to Redis");
                    }
                }
            }
        }
    }

    @Override
    public Progress progress() {
        return counters.progress(murmur.nowMillis());
    }

    @Override
    public void close() {
        feeds.values().forEach(DatabaseFeed::close);
        if (murmurConnection != null) {
            murmurConnection.close();
        }
        masters.close();
        redis.close();
        murmur.close();
    }
}
