package io.murmur.cli.admin;

import com.google.common.util.concurrent.Uninterruptibles;
import io.murmur.cli.common.Subcommand;
import io.murmur.client.MurmurClient;
import io.murmur.migration.CutOverRequest;
import io.murmur.migration.Migration;
import io.murmur.migration.MigrationSettings;
import io.murmur.migration.SourceUrl;
import io.murmur.migration.progress.MigrationOutput;
import io.murmur.migration.redis.RedisSource;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;

/** Implements {@code murmur migrate}: moves the data of a running Redis or Valkey into a cache, or back. */
@Command(
        name = "migrate",
        description = {
            "Move from a running Redis or Valkey: check it, copy its keys, and follow its changes.",
            "",
            "Runs until the cut-over. After an interruption, the same command resumes. --verify and --cut-over"
                    + " talk to the running migration, and need only its --state."
        },
        footer = {"", "Example: ./murmur migrate redis://old-redis:6379"})
public final class MigrateCommand extends Subcommand {
    /** How long a signal waits for the migration to stop. Its state survives a crash too. */
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(10);

    private static final int MAX_PAUSE_SECONDS = 3_600;
    private static final int MAX_KEEP_PAUSED_HOURS = 24 * 365;

    @Parameters(
            paramLabel = "URL",
            arity = "0..1",
            description = "redis://[USER@]HOST[:PORT] for a server or any node of a Cluster, or"
                    + " redis-sentinel://[USER@]HOST[:PORT],...#MASTER; rediss selects TLS")
    private @Nullable String url;

    @Option(names = "--check", description = "only check whether the migration will work")
    private boolean checks;

    @Option(names = "--verify", description = "compare all keys while writes continue")
    private boolean verifies;

    @Option(names = "--repair", description = "with --verify, copy the keys that differ again")
    private boolean repairs;

    @Option(names = "--cut-over", description = "verify, pause the writes of Redis, and say when clients may switch")
    private boolean cutsOver;

    @Option(names = "--no-pause", description = "with --cut-over, do not pause Redis, because you stop its writers")
    private boolean omitsPause;

    @Option(
            names = "--reverse",
            description =
                    "after the cut-over, keep Redis up to date from Murmur; with --cut-over, go back to Redis, for"
                            + " which you stop Murmur's writers")
    private boolean isReverse;

    @Option(
            names = "--state",
            paramLabel = "FOLDER",
            defaultValue = "murmur-migration",
            description = "directory for the position and the downloaded data (default: ${DEFAULT-VALUE})")
    private Path state = Path.of("murmur-migration");

    @Option(
            names = "--cache",
            paramLabel = "NAME",
            defaultValue = "default",
            description = "the cache for database 0 (default: ${DEFAULT-VALUE})")
    private String cache = "default";

    @Mixin
    private SkippedKeysOption skippedKeys = new SkippedKeysOption();

    @Option(names = "--skip-database", paramLabel = "NUMBER", description = "omit this database; repeatable")
    private List<Integer> skippedDatabases = new ArrayList<>();

    @Option(names = "--replace", description = "delete the keys that the receiving side has before the migration")
    private boolean replaces;

    @Option(names = "--scan", description = "use SCAN and keyspace notifications instead of PSYNC")
    private boolean scans;

    @Option(
            names = "--max-pause",
            paramLabel = "SECONDS",
            defaultValue = "5",
            description = "abandon the cut-over if it pauses Redis this long; with --no-pause or --reverse, how long"
                    + " it waits for writers to stop (default: ${DEFAULT-VALUE})")
    private double maxPauseSeconds = 5;

    @Option(
            names = "--keep-paused",
            paramLabel = "HOURS",
            defaultValue = "24",
            description = "how long Redis stays paused after the cut-over (default: ${DEFAULT-VALUE})")
    private int keepPausedHours = 24;

    @Option(
            names = "--metrics-port",
            paramLabel = "PORT",
            description = "serve Prometheus metrics at /metrics on this port")
    private @Nullable Integer metricsPort;

    @Option(
            names = "--metrics-host",
            paramLabel = "HOST",
            defaultValue = "127.0.0.1",
            description = "the address for --metrics-port (default: ${DEFAULT-VALUE})")
    private String metricsHost = "127.0.0.1";

    @Mixin
    private RedisSourceOptions redis = new RedisSourceOptions();

    @Mixin
    private AdminHttpClient node = new AdminHttpClient();

    @Override
    public Integer call() throws IOException, InterruptedException {
        validate();
        MigrationOutput output = new MigrationOutput(out(), Boolean.getBoolean("murmur.terminal"));
        if (verifies) {
            return Migration.verify(state, repairs, output::println);
        }
        if (cutsOver) {
            Duration maxPause = Duration.ofMillis(Math.round(maxPauseSeconds * 1000));
            CutOverRequest request = new CutOverRequest(
                    isReverse, !isReverse && !omitsPause, maxPause, Duration.ofHours(keepPausedHours));
            return Migration.cutOver(state, request, output::println);
        }
        SourceUrl address = parseUrl();
        node.cache(cache);
        try (RedisSource source = redis.source(address);
                MurmurClient client = node.client()) {
            Migration migration = new Migration(
                    settings(address), source, node.target(client, cache), MigrationTargets.describe(node), output);
            if (checks) {
                return migration.check() ? 0 : 1;
            }
            return runUntilSignal(migration, output);
        }
    }

    private void validate() {
        skippedKeys.filter(command());
        require(verifies || !repairs, "--repair needs --verify");
        require(
                Stream.of(checks, verifies, cutsOver).filter(isSet -> isSet).count() <= 1,
                "choose one of --check, --verify and --cut-over");
        require(!checks || !isReverse, "--check does not work with --reverse");
        require(cutsOver || !omitsPause, "--no-pause needs --cut-over");
        require(
                maxPauseSeconds >= 0.001 && maxPauseSeconds <= MAX_PAUSE_SECONDS,
                "--max-pause must be 0.001 to " + MAX_PAUSE_SECONDS + " seconds");
        require(
                keepPausedHours >= 1 && keepPausedHours <= MAX_KEEP_PAUSED_HOURS,
                "--keep-paused must be 1 to " + MAX_KEEP_PAUSED_HOURS + " hours");
        require(
                metricsPort == null || (metricsPort >= 0 && metricsPort <= 65_535),
                "--metrics-port must be 0 to 65535");
        require(skippedDatabases.stream().allMatch(number -> number >= 0), "--skip-database must not be negative");
        require(
                !(verifies || cutsOver)
                        || (url == null
                                && Stream.of("--skip-keys", "--skip-database", "--cache", "--http")
                                        .noneMatch(command().getParseResult()::hasMatchedOption)),
                "--verify and --cut-over use the servers and the keys of the running migration; pass only its --state");
    }

    private void require(boolean condition, String message) {
        if (!condition) {
            throw new ParameterException(command(), message);
        }
    }

    private SourceUrl parseUrl() {
        try {
            return SourceUrl.parse(Objects.requireNonNullElse(url, ""));
        } catch (IllegalArgumentException e) {
            throw new ParameterException(command(), e.getMessage());
        }
    }

    private MigrationSettings settings(SourceUrl address) {
        return new MigrationSettings(
                address.toString(),
                state,
                skippedKeys.patterns(),
                Set.copyOf(skippedDatabases),
                isReverse,
                replaces,
                scans,
                metricsPort == null ? null : new InetSocketAddress(metricsHost, metricsPort));
    }

    /** Runs the migration, and interrupts it when the process receives SIGTERM or SIGINT. */
    private static int runUntilSignal(Migration migration, MigrationOutput output) throws IOException {
        Thread runner = Thread.currentThread();
        CountDownLatch stopped = new CountDownLatch(1);
        Runtime.getRuntime().addShutdownHook(new Thread(() -> {
            if (stopped.getCount() > 0) {
                runner.interrupt();
                boolean hasStopped = Uninterruptibles.awaitUninterruptibly(stopped, STOP_TIMEOUT);
                output.println("stopped" + (hasStopped ? "" : " with a request in flight")
                        + "; the same command resumes the migration");
            }
        }));
        try {
            migration.run();
            return 0;
        } catch (InterruptedException e) {
            return 1;
        } finally {
            stopped.countDown();
        }
    }
}
