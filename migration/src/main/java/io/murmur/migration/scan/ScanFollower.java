package io.murmur.migration.scan;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.collect.Comparators;
import io.murmur.migration.cluster.MurmurDataset;
import io.murmur.migration.cluster.MurmurTarget;
import io.murmur.migration.data.DatabaseKey;
import io.murmur.migration.data.Dataset;
import io.murmur.migration.data.Follower;
import io.murmur.migration.data.KeyFilter;
import io.murmur.migration.data.MigrationException;
import io.murmur.migration.data.Progress;
import io.murmur.migration.data.RedisKeyState;
import io.murmur.migration.redis.FunctionLibraries;
import io.murmur.migration.redis.RedisConnection;
import io.murmur.migration.redis.RedisDataset;
import io.murmur.migration.redis.RedisSource;
import io.murmur.migration.scan.KeyspaceSubscription.SilentChange;
import io.murmur.migration.verify.Metadata;
import io.murmur.migration.verify.RespMetadata;
import io.murmur.redis.rdb.RedisValue;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import redis.clients.jedis.HostAndPort;

/**
 * Follows a source without {@code PSYNC}. Subscribes to the keyspace notifications of all masters, then copies all
 * keys, and copies a key again after each change.
 *
 * <p>A key leaves {@link DirtyKeys} before it is read, so a change during its copy makes it dirty again. Whenever
 * notifications may have been missed, as after a restart or a failover, a new full copy starts. Unlike with
 * {@code PSYNC}, the keys of a transaction do not arrive together.
 */
public final class ScanFollower implements Follower {
    private static final Logger LOG = LoggerFactory.getLogger(ScanFollower.class);

    private static final int MAX_STEP_KEYS = 1_000;
    private static final int MAX_DIRTY_KEYS = 1_000_000;
    private static final Duration IDLE_WAIT = Duration.ofMillis(20);
    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);

    /** A larger key waits after each copy for {@link #DEFERRAL_FACTOR} times as long as the copy took. */
    private static final long LARGE_KEY_BYTES = 1 << 20;

    private static final int DEFERRAL_FACTOR = 9;

    private static final RedisKeyState CHECKPOINT = new RedisKeyState(
            DatabaseKey.CHECKPOINT, new RedisValue.Text("scan".getBytes(UTF_8)), RedisValue.Field.NEVER);

    /** Replaces the function libraries that were copied before. */
    interface LibraryWriter {
        void write(Map<String, byte[]> libraries) throws IOException;
    }

    private final RedisSource source;
    private final RedisDataset origin;
    private final Dataset replica;
    private final LibraryWriter libraries;
    private final KeyFilter filter;
    private final DirtyKeys dirty = new DirtyKeys(System::nanoTime);

    /** Empty if changes may have been missed. */
    private final Map<HostAndPort, KeyspaceSubscription> subscriptions = new HashMap<>();

    private final Set<DatabaseKey> streamsWithGroups = new HashSet<>();
    private Consumer<DatabaseKey> listener = key -> {};
    private boolean areFunctionsDirty;
    private volatile boolean isFinished;

    /** The last key that was notified since the last {@link #drain}. */
    private volatile @Nullable DatabaseKey lastNotified;

    private volatile boolean hasFullCopy;
    private volatile long checkedAtNanos = System.nanoTime();
    private volatile long followedAtNanos = System.nanoTime();
    private volatile long totalKeys;
    private final AtomicLong copiedKeys = new AtomicLong();
    private final AtomicLong copiedBytes = new AtomicLong();
    private final AtomicLong changes = new AtomicLong();
    private final AtomicInteger fullCopies = new AtomicInteger();

    /**
     * Creates a follower, without sending a request.
     *
     * @param folder an existing directory for temporary files and the names of the copied function libraries
     */
    public ScanFollower(RedisSource source, MurmurTarget target, KeyFilter filter, Path folder) {
        this(source, new MurmurDataset(target, filter, folder), filter, libraries -> {
            try (RedisConnection node = target.connect()) {
                FunctionLibraries.write(libraries, node, folder.resolve("libraries"));
            }
        });
    }

    ScanFollower(RedisSource source, Dataset replica, KeyFilter filter, LibraryWriter libraries) {
        this.source = source;
        this.origin = new RedisDataset(source, filter);
        this.replica = replica;
        this.libraries = libraries;
        this.filter = filter;
    }

    /**
     * Checks a master's settings, if it reveals them.
     *
     * @throws MigrationException if it sends too few notifications
     */
    public static void checkSettings(RedisConnection master) throws IOException {
        KeyspaceSubscription.readSetting(master);
    }

    @Override
    public void step() throws IOException, InterruptedException {
        if (isFinished) {
            checkNoWrites();
            Thread.sleep(IDLE_WAIT);
        } else if (!hasFullCopy) {
            copyAll();
        } else if (!copySomeChanges()) {
            Thread.sleep(IDLE_WAIT);
        }
    }

    @Override
    public void drain() throws IOException, InterruptedException {
        check();
        while (!hasFullCopy) {
            copyAll();
            check();
        }
        lastNotified = null;
        copyFunctionsIfDirty();
        copyChanges(dirty.takeAll());
    }

    /** Copies the keys that are dirty as they were read, so that none is omitted because it keeps changing. */
    @Override
    public void inspect(Collection<DatabaseKey> keys, Inspector inspector) throws IOException, InterruptedException {
        if (!hasFullCopy) {
            copyAll();
        }
        origin.readInBatches(List.copyOf(keys), states -> {
            check();
            if (hasFullCopy) {
                write(states.stream()
                        .filter(state -> dirty.contains(state.key()))
                        .toList());
                inspector.accept(states);
            }
        });
    }

    private void copyAll() throws IOException, InterruptedException {
        subscribe();
        fullCopies.incrementAndGet();
        copiedKeys.set(0);
        copiedBytes.set(0);
        totalKeys = origin.estimateSize();
        replica.write(List.of(CHECKPOINT));
        try (Metadata metadata = RespMetadata.of(source)) {
            // This may delete a key whose slot is moving. The second scan copies it again.
            replica.scan(keys -> {
                write(metadata.missing(keys).stream().map(RedisKeyState::absent).toList());
                followDuringScan();
            });
        }
        origin.scan(scanned -> origin.inBatches(scanned, keys -> {
            copiedBytes.addAndGet(copy(keys));
            copiedKeys.addAndGet(keys.size());
            followDuringScan();
        }));
        copyFunctionsIfDirty();
        hasFullCopy = true;
    }

    private void followDuringScan() throws IOException, InterruptedException {
        copySomeChanges();
        if (subscriptions.isEmpty()) {
            throw new IOException("the full copy of " + source + " must start again");
        }
    }

    private void subscribe() throws IOException {
        unsubscribe();
        dirty.clear();
        streamsWithGroups.clear();
        areFunctionsDirty = true;
        for (HostAndPort master : source.masters()) {
            subscriptions.put(master, KeyspaceSubscription.open(source, master, this::notified));
        }
    }

    private void notified(DatabaseKey key) throws IOException {
        if (filter.includes(key)) {
            if (dirty.size() >= MAX_DIRTY_KEYS) {
                throw new IOException("more than " + MAX_DIRTY_KEYS + " changed keys wait to be copied");
            }
            dirty.add(key);
            lastNotified = key;
        }
    }

    private void unsubscribe() {
        hasFullCopy = false;
        subscriptions.values().forEach(KeyspaceSubscription::close);
        subscriptions.clear();
    }

    /** Notes all changes that the source has acknowledged before this call, or else that a full copy is needed. */
    private void check() throws IOException {
        long startNanos = System.nanoTime();
        if (subscriptions.isEmpty()) {
            return;
        }
        Set<SilentChange> silent = new HashSet<>();
        try {
            for (KeyspaceSubscription subscription : subscriptions.values()) {
                silent.addAll(subscription.pollAndCheck());
            }
        } catch (MigrationException e) {
            unsubscribe();
            throw e;
        } catch (IOException e) {
            restart(String.valueOf(e.getMessage()));
            return;
        }
        if (silent.contains(SilentChange.ALL_KEYS)) {
            restart("a command such as FLUSHDB or SWAPDB has run");
            return;
        }
        if (silent.contains(SilentChange.CONSUMER_GROUPS)) {
            streamsWithGroups.forEach(dirty::add);
        }
        areFunctionsDirty |= silent.contains(SilentChange.FUNCTIONS);
        // Slots may move between subscribed masters, because each master reports the changes that it makes.
        if (!Set.copyOf(source.masters()).equals(subscriptions.keySet())) {
            restart("the masters have changed");
            return;
        }
        checkedAtNanos = startNanos;
        if (hasFullCopy) {
            followedAtNanos = startNanos;
        }
    }

    private void restart(String reason) {
        LOG.warn("Copying all keys of {} again, because {}", source, reason);
        unsubscribe();
    }

    /** Returns whether there was anything to copy. */
    private boolean copySomeChanges() throws IOException, InterruptedException {
        if (System.nanoTime() - checkedAtNanos >= CHECK_INTERVAL.toNanos()) {
            check();
            copyFunctionsIfDirty();
        }
        List<DatabaseKey> keys = dirty.take(MAX_STEP_KEYS);
        copyChanges(keys);
        return !keys.isEmpty();
    }

    /** Copies the keys that were just taken from {@link #dirty}. */
    private void copyChanges(List<DatabaseKey> keys) throws IOException, InterruptedException {
        AtomicInteger copied = new AtomicInteger();
        try {
            origin.inBatches(keys, batch -> {
                copy(batch);
                copied.addAndGet(batch.size());
                changes.addAndGet(batch.size());
            });
        } finally {
            dirty.done(copied.get());
        }
    }

    /** Returns the approximate size of the values, in bytes. */
    private long copy(List<DatabaseKey> keys) throws IOException, InterruptedException {
        long startNanos = System.nanoTime();
        List<RedisKeyState> states = origin.read(keys);
        write(states);
        Duration elapsed = Duration.ofNanos(System.nanoTime() - startNanos);
        long totalBytes = 0;
        for (RedisKeyState state : states) {
            long bytes = state.estimateBytes();
            if (bytes > LARGE_KEY_BYTES) {
                dirty.defer(state.key(), elapsed.multipliedBy(DEFERRAL_FACTOR));
            }
            totalBytes += bytes;
        }
        return totalBytes;
    }

    private void write(List<RedisKeyState> states) throws IOException, InterruptedException {
        if (states.isEmpty()) {
            return;
        }
        for (RedisKeyState state : states) {
            if (state.value() instanceof RedisValue.Stream stream
                    && !stream.groups().isEmpty()) {
                streamsWithGroups.add(state.key());
            } else {
                streamsWithGroups.remove(state.key());
            }
            listener.accept(state.key());
        }
        replica.write(states);
    }

    private void copyFunctionsIfDirty() throws IOException {
        if (areFunctionsDirty) {
            Map<String, byte[]> all = new HashMap<>();
            for (HostAndPort master : source.masters()) {
                try (RedisConnection connection = source.connect(master)) {
                    FunctionLibraries.read(connection).forEach(all::putIfAbsent);
                }
            }
            libraries.write(all);
            areFunctionsDirty = false;
        }
    }

    @Override
    public void onChange(Consumer<DatabaseKey> listener) {
        this.listener = listener;
    }

    @Override
    public void finish() throws IOException, InterruptedException {
        replica.write(List.of(RedisKeyState.absent(DatabaseKey.CHECKPOINT)));
        isFinished = true;
    }

    private void checkNoWrites() throws IOException {
        DatabaseKey key = lastNotified;
        if (key != null) {
            throw new MigrationException("the source changed key " + key + " after the cut-over, and Murmur lacks that"
                    + " change. Stop the clients that still write to " + source);
        }
        for (KeyspaceSubscription subscription : subscriptions.values()) {
            subscription.poll();
        }
    }

    @Override
    public Progress progress() {
        boolean isFollowing = hasFullCopy;
        return new Progress(
                isFollowing ? Progress.Phase.FOLLOWING : Progress.Phase.COPYING,
                copiedKeys.get(),
                totalKeys,
                copiedBytes.get(),
                0,
                changes.get(),
                0,
                lag(isFollowing),
                dirty.size(),
                fullCopies.get());
    }

    /** Includes the time by which the next check is overdue, as it is while the source is unreachable. */
    private Duration lag(boolean isFollowing) {
        if (!isFollowing) {
            return Duration.ofNanos(System.nanoTime() - followedAtNanos);
        }
        Duration overdue = Duration.ofNanos(System.nanoTime() - checkedAtNanos).minus(CHECK_INTERVAL);
        return isFinished ? Duration.ZERO : Comparators.max(dirty.lag(), overdue);
    }

    @Override
    public void close() {
        unsubscribe();
        origin.close();
        replica.close();
    }
}
