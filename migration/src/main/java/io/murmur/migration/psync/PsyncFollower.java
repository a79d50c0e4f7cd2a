package io.murmur.migration.psync;

import com.google.common.collect.Iterables;
import io.murmur.migration.cluster.MurmurDataset;
import io.murmur.migration.cluster.MurmurTarget;
import io.murmur.migration.data.DatabaseKey;
import io.murmur.migration.data.Follower;
import io.murmur.migration.data.KeyFilter;
import io.murmur.migration.data.MigrationException;
import io.murmur.migration.data.Progress;
import io.murmur.migration.data.RedisKeyState;
import io.murmur.migration.redis.ErrorReplyException;
import io.murmur.migration.redis.FunctionLibraries;
import io.murmur.migration.redis.RedisConnection;
import io.murmur.migration.redis.RedisDataset;
import io.murmur.migration.redis.RedisSource;
import io.murmur.migration.redis.RedisSource.Shard;
import io.murmur.model.Database;
import io.murmur.model.Slots;
import io.murmur.redis.rdb.RdbDialect;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies a Redis or Valkey deployment to Murmur, and follows it as a replica. It resumes after any failure without
 * losing or repeating a command. If the source can no longer send the missing commands, it copies the keys again.
 */
public final class PsyncFollower implements Follower {
    private static final Logger LOG = LoggerFactory.getLogger(PsyncFollower.class);

    /** The time for which commands are collected, because a transaction costs far more than a command in it. */
    private static final Duration BATCH_INTERVAL = Duration.ofMillis(50);

    /** Stale keys wait while the lag is larger, because they would become stale again. */
    private static final Duration MAX_LAG_FOR_COPIES = Duration.ofSeconds(1);

    private static final Duration TOPOLOGY_INTERVAL = Duration.ofSeconds(1);
    private static final Duration SAVE_INTERVAL = Duration.ofSeconds(10);

    /** How long expiry times are kept after they have passed, and how often they are deleted. */
    private static final Duration EXPIRY_RETENTION = Duration.ofMinutes(10);

    private static final int KEYS_PER_COPY = 1000;

    private final RedisSource source;
    private final MurmurTarget target;
    private final KeyFilter filter;
    private final Path folder;
    private final RedisDataset origin;
    private final MurmurDataset replica;
    private final TargetSession session;
    private final Interval topologyCheck = new Interval(TOPOLOGY_INTERVAL);
    private final Interval save = new Interval(SAVE_INTERVAL);
    private final Interval expiryPurge = new Interval(EXPIRY_RETENTION);
    private final AtomicLong changes = new AtomicLong();
    private final AtomicInteger fullCopies = new AtomicInteger();
    private Consumer<DatabaseKey> listener = key -> {};
    private volatile @Nullable Run run;
    private volatile long totalKeys;
    private volatile int waitingSlots;
    private boolean mayResume = true;
    private boolean isFinished;

    /** The objects that live from one full copy until the next. */
    private record Run(SyncState state, SnapshotLoader snapshots, StreamApplier applier, SlotHandover handover) {}

    /**
     * Creates a follower, without connecting.
     *
     * @param folder holds the state for resuming; needs space for the snapshots and for the commands that arrive while
     *     they are loaded
     */
    public PsyncFollower(RedisSource source, MurmurTarget target, KeyFilter filter, Path folder) {
        this.source = source;
        this.target = target;
        this.filter = filter;
        this.folder = folder;
        this.origin = new RedisDataset(source, filter);
        this.replica = new MurmurDataset(target, filter, folder);
        this.session = new TargetSession(target);
    }

    @Override
    public void step() throws IOException, InterruptedException {
        if (isFinished) {
            checkNoWrites();
            Thread.sleep(BATCH_INTERVAL);
            return;
        }
        long startNanos = System.nanoTime();
        Run current = prepare();
        SyncState state = current.state();
        boolean isIdle = true;
        for (ShardStream stream : state.startedStreams()) {
            isIdle &= !current.applier().applyBatch(stream, Long.MAX_VALUE);
        }
        if (topologyCheck.isDue()) {
            followTopology(state);
        }
        if (save.isDue()) {
            state.save();
        }
        waitingSlots = state.streams().stream()
                .mapToInt(stream -> stream.waitingSlots().cardinality())
                .sum();
        boolean isBehind = lag(state).compareTo(MAX_LAG_FOR_COPIES) > 0;
        if (!isBehind) {
            copySomeStaleKeys(current);
        }
        if (!isBehind || isIdle) {
            Thread.sleep(BATCH_INTERVAL.minusNanos(System.nanoTime() - startNanos));
        }
        if (isIdle) {
            for (ShardStream stream : state.streams()) {
                stream.receiver().checkLink();
            }
        }
    }

    private void copySomeStaleKeys(Run current) throws IOException, InterruptedException {
        StaleKeys stale = current.state().staleKeys();
        int before = stale.size();
        readAtOffsets(current, stale.next(KEYS_PER_COPY), states -> write(current, states));
        // Slots wait while there are enough keys to copy, which bounds the number of stale keys.
        if (before - stale.size() < KEYS_PER_COPY / 2) {
            current.handover().handOverSome();
        }
        if (expiryPurge.isDue()) {
            long millis = System.currentTimeMillis() - EXPIRY_RETENTION.toMillis();
            catchUp(current);
            stale.expiries().removeBefore(millis);
        }
    }

    /** Returns the current run, once its snapshots are loaded and its positions match the checkpoint. */
    private Run prepare() throws IOException, InterruptedException {
        while (true) {
            Run current = run;
            if (current == null) {
                current = start();
            } else if (!current.state().isLoaded()) {
                followTopology(current.state());
            }
            SyncState state = current.state();
            if (removeLostStreams(state)) {
                if (!state.isLoaded()) {
                    current.snapshots().load(session, replica, folder);
                    copyFunctions(state.streams().getFirst());
                    state.setLoaded();
                }
                if (current.applier().recover()) {
                    return current;
                }
                LOG.warn(
                        "The checkpoint {} does not match the state folder. All keys are copied again.",
                        DatabaseKey.CHECKPOINT);
            }
            discardRun();
        }
    }

    private Run start() throws IOException {
        SyncState state = mayResume ? SyncState.open(source, folder, filter) : null;
        if (state == null) {
            totalKeys = origin.estimateSize();
            state = SyncState.create(source, folder, filter);
            fullCopies.incrementAndGet();
        }
        StreamApplier applier = new StreamApplier(state, session, filter, new Effects(state));
        Run started = new Run(
                state,
                new SnapshotLoader(state, target, filter),
                applier,
                new SlotHandover(state, source, replica, applier));
        run = started;
        return started;
    }

    /** Makes the next step start a full copy. */
    private void discardRun() {
        Run current = run;
        if (current != null) {
            current.state().close();
        }
        run = null;
        mayResume = false;
    }

    /** Follows failovers, and starts or stops streams for the shards that were added or removed. */
    private void followTopology(SyncState state) throws IOException {
        List<Shard> shards = source.shards();
        List<Shard> added = new ArrayList<>(shards);
        // Two streams lead to one shard after a master has become a replica. The one with more slots stays.
        List<ShardStream> streams = new ArrayList<>(state.streams());
        streams.sort(Comparator.comparingInt(stream -> -stream.slots().cardinality()));
        for (ShardStream stream : streams) {
            if (!stream.receiver().locate(shards)
                    || !added.removeIf(shard -> shard.master().equals(stream.master()))) {
                state.removeStream(stream);
            }
        }
        for (Shard shard : added) {
            state.addStream(shard, new BitSet());
        }
    }

    /** Removes a Cluster's streams that cannot be continued. Returns false if a full copy is needed instead. */
    private boolean removeLostStreams(SyncState state) throws IOException {
        for (ShardStream stream : state.streams()) {
            if (stream.receiver().hasLostHistory()) {
                if (!source.isCluster() || !state.isLoaded()) {
                    return false;
                }
                discardStream(state, stream);
            }
        }
        return true;
    }

    /** Removes a stream of a Cluster. Its shard gets a new one, and its keys are copied again. */
    private void discardStream(SyncState state, ShardStream stream) throws IOException {
        if (!stream.slots().isEmpty()) {
            fullCopies.incrementAndGet();
        }
        state.removeStream(stream);
    }

    /**
     * Returns whether a master has several databases, so that a slot import makes its stream unreliable. Valkey 9.1
     * interleaves imported commands with its own and omits the {@code SELECT} between them, until the next snapshot.
     */
    private boolean hasSeveralDatabases(ShardStream stream) throws IOException {
        try (RedisConnection master = source.connect(stream.master())) {
            master.call("SELECT", 1);
            return true;
        } catch (ErrorReplyException e) {
            if (e.isMissingDatabase()) {
                return false;
            }
            throw e.explain(stream.master());
        }
    }

    private void copyFunctions(ShardStream stream) throws IOException {
        try (RedisConnection master = source.connect(stream.master());
                RedisConnection node = target.connect()) {
            FunctionLibraries.write(FunctionLibraries.read(master), node, folder.resolve("libraries"));
        }
    }

    /** Writes the current states of stale keys to Murmur. */
    private void write(Run current, List<RedisKeyState> states) throws IOException, InterruptedException {
        replica.write(states);
        for (RedisKeyState copied : states) {
            current.state().staleKeys().copied(copied);
            listener.accept(copied.key());
        }
    }

    /** Reads keys from the source, and passes each state on when its stream is applied exactly up to the read. */
    private void readAtOffsets(Run current, Collection<DatabaseKey> keys, Inspector inspector)
            throws IOException, InterruptedException {
        for (ShardStream stream : current.state().startedStreams()) {
            List<DatabaseKey> owned =
                    keys.stream().filter(key -> stream.slots().get(key.slot())).toList();
            origin.inBatches(owned, batch -> {
                for (RedisDataset.Reading reading : origin.readAtOffsets(stream.master(), batch)) {
                    current.applier().advance(stream, reading.replicationId(), reading.offset());
                    inspector.accept(reading.states());
                }
            });
        }
    }

    @Override
    public void inspect(Collection<DatabaseKey> keys, Inspector inspector) throws IOException, InterruptedException {
        Run current = prepare();
        StaleKeys stale = current.state().staleKeys();
        readAtOffsets(
                current,
                keys,
                states -> inspector.accept(states.stream()
                        .filter(state -> !stale.contains(state.key()))
                        .toList()));
    }

    @Override
    public void drain() throws IOException, InterruptedException {
        Run current = prepare();
        followTopology(current.state());
        StaleKeys stale = current.state().staleKeys();
        do {
            catchUp(current);
        } while (current.handover().handOverSome());
        Set<DatabaseKey> remaining = new LinkedHashSet<>(stale.next(stale.size()));
        for (List<DatabaseKey> keys : Iterables.partition(List.copyOf(remaining), KEYS_PER_COPY)) {
            readAtOffsets(current, keys, states -> {
                write(current, states);
                states.forEach(state -> remaining.remove(state.key()));
            });
        }
        int ownedSlots = current.state().streams().stream()
                .mapToInt(stream -> stream.slots().cardinality())
                .sum();
        if (!remaining.isEmpty() || ownedSlots < Slots.COUNT) {
            throw new IOException("slots are moving in the source");
        }
    }

    /** Applies all commands that the masters have run so far. */
    private void catchUp(Run current) throws IOException, InterruptedException {
        for (ShardStream stream : current.state().streams()) {
            if (!stream.hasStarted()) {
                throw new IOException(stream.master() + " has not sent its snapshot yet");
            }
            Object info;
            try (RedisConnection master = source.connect(stream.master())) {
                info = master.call("INFO", "replication", "memory");
            }
            String importBytes = RedisConnection.fields(info).getOrDefault("mem_cluster_slot_import", "0");
            if (!importBytes.equals("0") && hasSeveralDatabases(stream)) {
                throw new IOException(stream.master() + " is importing slots; try again when it has finished");
            }
            current.applier().advance(stream, info);
        }
    }

    @Override
    public void onChange(Consumer<DatabaseKey> changeListener) {
        listener = changeListener;
    }

    @Override
    public void finish() throws IOException {
        session.call("DEL", DatabaseKey.CHECKPOINT.name());
        isFinished = true;
    }

    private void checkNoWrites() throws IOException {
        for (ShardStream stream : Objects.requireNonNull(run).state().startedStreams()) {
            for (TransactionReader.SourceTransaction transaction : stream.peek(Long.MAX_VALUE, Integer.MAX_VALUE)) {
                if (!transaction.commands().isEmpty()) {
                    SourceCommand command = transaction.commands().getFirst();
                    throw new MigrationException(
                            stream.master() + " has accepted writes after the cut-over, starting with "
                                    + command.name().toUpperCase(Locale.ROOT) + " "
                                    + command.key(Math.min(1, command.size() - 1))
                                    + ". Murmur does not have them");
                }
                stream.setPosition(transaction.end());
            }
        }
    }

    private static Duration lag(SyncState state) {
        return state.streams().stream()
                .map(stream -> stream.receiver().lag())
                .max(Comparator.naturalOrder())
                .orElse(Duration.ZERO);
    }

    @Override
    public Progress progress() {
        Run current = run;
        if (current == null) {
            return new Progress(
                    Progress.Phase.DOWNLOADING, 0, 0, 0, 0, changes.get(), 0, Duration.ZERO, 0, fullCopies.get());
        }
        SnapshotLoader snapshots = current.snapshots();
        List<ShardReceiver> receivers =
                current.state().streams().stream().map(ShardStream::receiver).toList();
        long snapshotBytes =
                receivers.stream().mapToLong(ShardReceiver::snapshotBytes).sum();
        Progress.Phase phase = current.state().isLoaded()
                ? Progress.Phase.FOLLOWING
                : snapshots.isWriting() ? Progress.Phase.COPYING : Progress.Phase.DOWNLOADING;
        boolean isDownloading = phase == Progress.Phase.DOWNLOADING;
        return new Progress(
                phase,
                snapshots.keys(),
                totalKeys,
                isDownloading ? snapshotBytes : snapshots.bytes(),
                isDownloading ? 0 : snapshotBytes,
                changes.get(),
                receivers.stream().mapToLong(ShardReceiver::lagBytes).sum(),
                lag(current.state()),
                current.state().staleKeys().size() + waitingSlots,
                fullCopies.get());
    }

    @Override
    public void close() {
        discardRun();
        session.close();
        origin.close();
        replica.close();
    }

    /** Counts changes, and applies the commands that have no keys. */
    private final class Effects implements StreamApplier.Listener {
        private final SyncState state;

        private @Nullable RdbDialect dialect;

        Effects(SyncState state) {
            this.state = state;
        }

        @Override
        public void changed(List<DatabaseKey> keys) {
            changes.incrementAndGet();
            keys.forEach(listener);
        }

        @Override
        public boolean sendsEntriesRead(ShardStream stream) throws IOException {
            if (dialect == null) {
                try (RedisConnection master = source.connect(stream.master())) {
                    dialect = RdbDialect.of(master.info("server"));
                }
            }
            return dialect != RdbDialect.REDIS_7_0 && dialect != RdbDialect.REDIS_7_2;
        }

        @Override
        public void applyKeyless(ShardStream stream, SourceCommand command) throws IOException {
            if (command.name().equals("function")) {
                copyFunctions(stream);
            } else if (command.endsSlotImport() && hasSeveralDatabases(stream)) {
                discardStream(state, stream);
                throw new IOException(stream.master() + " has imported slots, so its keys are copied again");
            } else if (source.isCluster()) {
                // The handover then finds the keys that are gone.
                BitSet deleted = command.deletedSlots();
                if (deleted.intersects(stream.slots())) {
                    stream.slots().andNot(deleted);
                    state.save();
                }
            } else if (command.name().equals("flushall")) {
                session.flush(replica.databases());
            } else if (command.name().equals("swapdb")) {
                if (filter.includes((int) command.number(1)) || filter.includes((int) command.number(2))) {
                    discardRun();
                    throw new IOException("the source has swapped two databases, so all keys are copied again");
                }
            } else if (filter.includes(command.database()) && command.database() < Database.COUNT) {
                session.flush(List.of(command.database()));
            }
        }
    }

    /** Schedules a periodic task on the calling thread. */
    private static final class Interval {
        private final Duration period;
        private long lastNanos = System.nanoTime();

        Interval(Duration period) {
            this.period = period;
        }

        /** Returns true at most once per period. */
        boolean isDue() {
            boolean isDue = System.nanoTime() - lastNanos >= period.toNanos();
            if (isDue) {
                lastNanos = System.nanoTime();
            }
            return isDue;
        }
    }
}
