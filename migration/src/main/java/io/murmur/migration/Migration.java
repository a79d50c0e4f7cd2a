package io.murmur.migration;

import com.google.common.base.Splitter;
import io.murmur.migration.StateFolder.Stage;
import io.murmur.migration.StateFolder.Start;
import io.murmur.migration.StateFolder.Subfolder;
import io.murmur.migration.check.MigrationCheck;
import io.murmur.migration.check.SourceSettings;
import io.murmur.migration.check.TargetCluster;
import io.murmur.migration.cluster.MurmurDataset;
import io.murmur.migration.cluster.MurmurTarget;
import io.murmur.migration.data.Dataset;
import io.murmur.migration.data.Follower;
import io.murmur.migration.data.KeyFilter;
import io.murmur.migration.data.MigrationException;
import io.murmur.migration.data.Progress;
import io.murmur.migration.data.RedisKeyState;
import io.murmur.migration.progress.MigrationMetricsServer;
import io.murmur.migration.progress.MigrationOutput;
import io.murmur.migration.progress.ProgressReporter;
import io.murmur.migration.psync.PsyncFollower;
import io.murmur.migration.psync.PsyncForbiddenException;
import io.murmur.migration.redis.RedisDataset;
import io.murmur.migration.redis.RedisSource;
import io.murmur.migration.redis.SourcePause;
import io.murmur.migration.reverse.ReverseFollower;
import io.murmur.migration.scan.ScanFollower;
import io.murmur.migration.verify.MigrationSide;
import io.murmur.migration.verify.RespMetadata;
import io.murmur.migration.verify.Verifier;
import io.murmur.model.Units;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import redis.clients.jedis.HostAndPort;

/**
 * Runs a migration from Redis to Murmur, or back, until its cut-over. One thread runs the follower. Another one serves
 * {@link #verify} and {@link #cutOver}, which other processes call.
 */
public final class Migration {
    private static final String VERIFY = "verify";
    private static final String REPAIR = "repair";
    private static final String CUT_OVER = "cut-over";

    /** How long the origin is watched for writes after the cut-over. */
    private static final Duration LAST_CHECK = Duration.ofSeconds(1);

    private static final String SCAN_WARNING = "following keyspace notifications instead of PSYNC. Transactions do not"
            + " arrive atomically, each change copies its whole key, and a restart or a broken link needs a new full"
            + " copy. Only verification and the cut-over find a change whose notification was missing";

    private final MigrationSettings settings;
    private final RedisSource source;
    private final MurmurTarget target;
    private final TargetCluster cluster;
    private final MigrationOutput output;
    private boolean scans;

    /** Whether Redis keeps sending the deletions of expired keys after the cut-over, which look like writes. */
    private volatile boolean sendsExpiries;

    public Migration(
            MigrationSettings settings,
            RedisSource source,
            MurmurTarget target,
            TargetCluster cluster,
            MigrationOutput output) {
        this.settings = settings;
        this.source = source;
        this.target = target;
        this.cluster = cluster;
        this.output = output;
        this.scans = settings.scans();
    }

    /**
     * Asks the migration that runs in a state folder to compare all keys. Returns 0 if they are equal, or else 1.
     *
     * @param repairs whether the keys that differ are copied again
     */
    public static int verify(Path stateFolder, boolean repairs, Consumer<String> out) throws IOException {
        return ControlSocket.request(stateFolder, repairs ? REPAIR : VERIFY, out);
    }

    /** Asks the migration that runs in a state folder to cut over. Returns 0 if clients may switch, or else 1. */
    public static int cutOver(Path stateFolder, CutOverRequest request, Consumer<String> out) throws IOException {
        return ControlSocket.request(stateFolder, CUT_OVER + " " + request.format(), out);
    }

    /** Prints the check, and returns whether it found no blocker. Changes no data. */
    public boolean check() throws IOException {
        return new MigrationCheck(source, target, cluster, settings.filter(), output::println)
                .run(settings.stateFolder(), settings.replaces(), settings.scans());
    }

    /**
     * Copies and follows, and returns after the cut-over.
     *
     * @throws InterruptedException if the thread is interrupted, which stops the migration so that it can be resumed
     */
    public void run() throws IOException, InterruptedException {
        try (StateFolder state = new StateFolder(settings.stateFolder())) {
            follow(state, begin(state));
        }
    }

    private KeyFilter begin(StateFolder state) throws IOException, InterruptedException {
        String targetName = "cache '" + target.cache(0) + "' of cluster " + cluster.id();
        Start start = state.plan(settings, targetName);
        if (start != Start.FIRST) {
            source.recordNodesIn(state.clusterNodesFile());
        }
        Path temp = state.create(Subfolder.TEMP);
        new OverwriteGuard(
                        settings,
                        filter -> new RedisDataset(source, filter),
                        filter -> new MurmurDataset(target, filter, temp))
                .check(start, state.filter());
        if (start == Start.FIRST && !settings.isReverse() && !check()) {
            throw new MigrationException("nothing was changed, because the check has found blockers");
        }
        if (start != Start.FIRST && !settings.isReverse() && state.skipsMore(settings)) {
            deleteSkipped(state.filter(), temp);
        }
        if (source.isBeforeVersion7() && settings.isReverse()) {
            throw new MigrationException("a reverse migration needs Redis 7.0 or later");
        }
        KeyFilter filter = state.begin(settings, targetName, start);
        source.recordNodesIn(state.clusterNodesFile());
        output.println((start == Start.RESUME ? "resuming" : "starting") + " the migration " + direction()
                + "; its state is in " + settings.stateFolder());
        return filter;
    }

    private String direction() {
        String cache = "cache '" + target.cache(0) + "'";
        return "from "
                + (settings.isReverse() ? cache + " to " + settings.source() : settings.source() + " to " + cache);
    }

    /** Deletes the copies of the keys that are now skipped, which would otherwise keep their old values. */
    private void deleteSkipped(KeyFilter previous, Path temp) throws IOException, InterruptedException {
        output.println("deleting the keys that are now skipped from Murmur");
        KeyFilter filter = settings.filter();
        try (Dataset murmur = new MurmurDataset(target, previous, temp)) {
            murmur.scan(keys -> murmur.write(keys.stream()
                    .filter(key -> !filter.includes(key))
                    .distinct()
                    .map(RedisKeyState::absent)
                    .toList()));
        }
    }

    private Follower openFollower(StateFolder state, KeyFilter filter) throws IOException {
        if (settings.isReverse()) {
            output.println(
                    "no application may write to Redis until the next cut-over; stop this command before you switch to it");
            return new ReverseFollower(target, source, filter, state.create(Subfolder.REVERSE), settings.replaces());
        }
        scans |= source.isBeforeVersion7();
        if (scans) {
            output.println("warning: " + SCAN_WARNING);
            state.delete(Subfolder.PSYNC);
            return new ScanFollower(source, target, filter, state.create(Subfolder.SCAN));
        }
        state.delete(Subfolder.SCAN);
        return new PsyncFollower(source, target, filter, state.create(Subfolder.PSYNC));
    }

    private void follow(StateFolder state, KeyFilter filter) throws IOException, InterruptedException {
        InetSocketAddress metricsAddress = settings.metricsAddress();
        try (FollowerLoop loop = new FollowerLoop(() -> openFollower(state, filter), output::println);
                ControlSocket control = new ControlSocket(
                        settings.stateFolder(), (request, out) -> serve(request, state, filter, loop, out))) {
            try (ProgressReporter progress = new ProgressReporter(loop::progress, loop::retries, output);
                    MigrationMetricsServer metrics =
                            metricsAddress == null ? null : new MigrationMetricsServer(metricsAddress, progress)) {
                if (metrics != null) {
                    output.println("serving /metrics on port " + metrics.port());
                }
                progress.start();
                followOrScan(loop);
            }
            control.awaitRequest(false);
            if (!sendsExpiries) {
                loop.checkNoWrites(LAST_CHECK);
            }
        }
        output.println("migration finished");
    }

    private void followOrScan(FollowerLoop loop) throws IOException, InterruptedException {
        try {
            loop.follow();
        } catch (PsyncForbiddenException e) {
            output.println("Redis does not permit PSYNC, so the migration continues as with --scan: " + e.getMessage());
            scans = true;
            loop.reopen();
            loop.follow();
        }
    }

    private int serve(String request, StateFolder state, KeyFilter filter, FollowerLoop loop, Consumer<String> client) {
        Consumer<String> out = client.andThen(output::println);
        List<String> words = Splitter.on(' ').splitToList(request);
        boolean isCutOver = words.getFirst().equals(CUT_OVER);
        String failed = isCutOver ? "cut-over failed: " : "verification failed: ";
        try (MigrationSide redis =
                        new MigrationSide("Redis", new RedisDataset(source, filter), RespMetadata.of(source));
                MigrationSide murmur = new MigrationSide(
                        "Murmur",
                        new MurmurDataset(target, filter, state.create(Subfolder.TEMP)),
                        RespMetadata.of(target))) {
            MigrationSide origin = settings.isReverse() ? murmur : redis;
            MigrationSide replica = settings.isReverse() ? redis : murmur;
            if (!isCutOver) {
                announceWait(loop, out);
                Verifier verifier = new Verifier(origin, replica, loop, out);
                loop.listen(verifier::changed);
                return verifier.verify(request.equals(REPAIR)) ? 0 : 1;
            }
            CutOverRequest wanted = CutOverRequest.parse(words.subList(1, words.size()));
            if (wanted.isReverse() != settings.isReverse()) {
                throw new IOException(
                        "the running migration copies " + direction() + "; to end it, run 'murmur migrate "
                                + (settings.isReverse() ? "roll-back" : "cut-over") + "'");
            }
            out.accept("cutting over " + direction());
            announceWait(loop, out);
            CutOver cutOver = new CutOver(
                    loop,
                    origin,
                    replica,
                    () -> record(state, wanted),
                    state.create(Subfolder.TEMP),
                    System::nanoTime,
                    out);
            if (settings.isReverse()) {
                awaitStoppedWriters(cutOver, wanted, origin, replica, out);
                return 0;
            }
            SourceSettings sourceSettings = new SourceSettings(source, target, cluster, out);
            sourceSettings.print();
            sourceSettings.copyEvents();
            if (wanted.pauses()) {
                pauseSource(cutOver, wanted.maxPause(), wanted.keepPaused(), out);
            } else {
                awaitStoppedWriters(cutOver, wanted, origin, replica, out);
            }
            sourceSettings.copyLimit();
            return 0;
        } catch (IOException | RuntimeException e) {
            out.accept(failed + Objects.requireNonNullElse(e.getMessage(), e.toString()));
        } catch (InterruptedException e) {
            out.accept(failed + "it was interrupted");
        } finally {
            loop.stopListening();
        }
        return 1;
    }

    private static void announceWait(FollowerLoop loop, Consumer<String> out) {
        if (loop.progress().phase() != Progress.Phase.FOLLOWING) {
            out.accept("waiting for the full copy");
        }
    }

    private void record(StateFolder state, CutOverRequest request) throws IOException {
        if (settings.isReverse()) {
            state.record(Stage.RETURNED);
            return;
        }
        sendsExpiries = !request.pauses();
        if (!source.isBeforeVersion7()) {
            ReverseFollower.savePosition(target, source, state.create(Subfolder.REVERSE), request.pauses());
        }
        state.record(Stage.CUT_OVER);
    }

    private static void awaitStoppedWriters(
            CutOver cutOver, CutOverRequest request, MigrationSide origin, MigrationSide replica, Consumer<String> out)
            throws IOException, InterruptedException {
        cutOver.withoutPause(request.maxPause());
        out.accept("clients may switch now, if you have stopped all applications that write to " + origin.name()
                + ". It is not paused, and later writes to it will not reach " + replica.name());
    }

    private void pauseSource(CutOver cutOver, Duration maxPause, Duration keepPaused, Consumer<String> out)
            throws IOException, InterruptedException {
        Duration paused = cutOver.withPause(new MasterPause(source), maxPause, keepPaused);
        out.accept("clients may switch now; writes have been paused for " + Units.duration(paused));
        out.accept("Redis stays paused until " + Instant.now().plus(keepPaused).truncatedTo(ChronoUnit.SECONDS)
                + ", unless it restarts. To stay on Redis instead, run CLIENT UNPAUSE on each master and replica");
        if (!source.isBeforeVersion7()) {
            out.accept("once all clients have switched, 'murmur migrate reverse URL' keeps Redis up to date");
        }
    }

    /** Pauses Redis, and fails if a master was replaced since the first call, because the new one is not drained. */
    private static final class MasterPause implements CutOver.Pause {
        private final RedisSource source;
        private final SourcePause pause;
        private @Nullable List<HostAndPort> pausedMasters;

        MasterPause(RedisSource source) {
            this.source = source;
            this.pause = new SourcePause(source);
        }

        @Override
        public void prepare() throws IOException {
            pause.prepare();
        }

        @Override
        public void pause(Duration time) throws IOException {
            if (pausedMasters == null) {
                pausedMasters = source.masters();
            }
            pause.pause(time);
            if (!source.masters().equals(pausedMasters)) {
                throw new IOException("a master of Redis has changed during the pause; try again");
            }
        }

        @Override
        public void resume() throws IOException {
            pause.resume();
        }
    }
}
