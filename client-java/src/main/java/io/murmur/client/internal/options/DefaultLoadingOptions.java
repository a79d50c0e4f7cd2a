package io.murmur.client.internal.options;

import static io.murmur.model.Checks.checkArgument;

import io.murmur.client.ConsistencyLevel;
import io.murmur.client.LoadingOptions;
import io.murmur.client.RequestOptions;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Implements {@link LoadingOptions}. Immutable. */
public final class DefaultLoadingOptions implements LoadingOptions {
    private static final int THREADS = 16;
    private static final Executor DEFAULT_EXECUTOR = threads();

    public static final DefaultLoadingOptions DEFAULTS = new DefaultLoadingOptions(new Settings());

    private final Settings settings;

    /** Modified only before it is passed to the constructor, whose final field publishes it safely. */
    private static final class Settings extends CopyOnWrite<Settings> {
        private @Nullable Duration ttl;
        private boolean isNoExpiry;
        private double ttlJitter;
        private Duration staleWhileRevalidate = Duration.ZERO;
        private @Nullable Duration refreshAfterWrite;
        private Duration missTtl = Duration.ZERO;
        private Duration leaseTime = Duration.ofSeconds(3);
        private Duration loadTimeout = Duration.ofMinutes(1);
        private @Nullable Executor executor;
        private boolean loadsWhenUnavailable = true;
        private RequestOptions readOptions = RequestOptions.defaults();
        private @Nullable ConsistencyLevel writeConsistency;
    }

    private DefaultLoadingOptions(Settings settings) {
        if (!(settings.ttlJitter >= 0 && settings.ttlJitter <= 0.9)) {
            throw new IllegalArgumentException("ttlJitter must be a fraction from 0 to 0.9, not " + settings.ttlJitter);
        }
        if (settings.ttl == null && (settings.ttlJitter > 0 || !settings.staleWhileRevalidate.isZero())) {
            throw new IllegalArgumentException("ttlJitter and staleWhileRevalidate require a TTL; call ttl first");
        }
        this.settings = settings;
    }

    /** Returns the implementation behind the interface. */
    public static DefaultLoadingOptions of(LoadingOptions options) {
        return (DefaultLoadingOptions) Objects.requireNonNull(options, "options");
    }

    private LoadingOptions with(Consumer<Settings> change) {
        return new DefaultLoadingOptions(settings.with(change));
    }

    @Override
    public LoadingOptions ttl(Duration ttl) {
        return with(copy -> {
            copy.ttl = Durations.checkTtl("ttl", ttl);
            copy.isNoExpiry = false;
        });
    }

    @Override
    public LoadingOptions noExpiry() {
        return with(copy -> {
            copy.ttl = null;
            copy.isNoExpiry = true;
        });
    }

    @Override
    public LoadingOptions ttlJitter(double fraction) {
        return with(copy -> copy.ttlJitter = fraction);
    }

    public double ttlJitter() {
        return settings.ttlJitter;
    }

    @Override
    public LoadingOptions staleWhileRevalidate(Duration duration) {
        return with(copy -> copy.staleWhileRevalidate = Durations.checkZeroOrTtl("staleWhileRevalidate", duration));
    }

    public Duration staleWhileRevalidate() {
        return settings.staleWhileRevalidate;
    }

    @Override
    public LoadingOptions refreshAfterWrite(Duration duration) {
        return with(copy -> copy.refreshAfterWrite = Durations.checkTtl("refreshAfterWrite", duration));
    }

    public @Nullable Duration refreshAfterWrite() {
        return settings.refreshAfterWrite;
    }

    @Override
    public LoadingOptions cacheMissesFor(Duration duration) {
        return with(copy -> copy.missTtl = Durations.checkZeroOrTtl("cacheMissesFor", duration));
    }

    public Duration missTtl() {
        return settings.missTtl;
    }

    @Override
    public LoadingOptions leaseTime(Duration duration) {
        return with(copy -> copy.leaseTime = Durations.checkTtl("leaseTime", duration));
    }

    public Duration leaseTime() {
        return settings.leaseTime;
    }

    @Override
    public LoadingOptions loadTimeout(Duration duration) {
        return with(copy -> copy.loadTimeout = Durations.checkPositive("loadTimeout", duration));
    }

    public Duration loadTimeout() {
        return settings.loadTimeout;
    }

    @Override
    public LoadingOptions executor(Executor executor) {
        return with(copy -> copy.executor = Objects.requireNonNull(executor, "executor"));
    }

    /** Returns the executor for reloads with a blocking loader. */
    public Executor blockingExecutor() {
        return settings.executor == null ? DEFAULT_EXECUTOR : settings.executor;
    }

    /** Returns the executor for the steps of asynchronous requests, which must not queue behind blocking reloads. */
    @SuppressWarnings("UnnecessaryMethodReference")
    public Executor asyncExecutor() {
        // Given the pool itself, CompletableFuture would start a thread per task on machines with one or two cores.
        return settings.executor == null ? ForkJoinPool.commonPool()::execute : settings.executor;
    }

    @Override
    public LoadingOptions failWhenUnavailable() {
        return with(copy -> copy.loadsWhenUnavailable = false);
    }

    public boolean loadsWhenUnavailable() {
        return settings.loadsWhenUnavailable;
    }

    @Override
    public LoadingOptions readConsistency(ConsistencyLevel level) {
        checkArgument(
                !level.equals(ConsistencyLevel.ANY),
                "consistency level ANY applies only to writes; read at ONE instead");
        return with(copy -> copy.readOptions = RequestOptions.defaults().consistency(level));
    }

    public RequestOptions readOptions() {
        return settings.readOptions;
    }

    @Override
    public LoadingOptions writeConsistency(ConsistencyLevel level) {
        checkArgument(
                !level.equals(ConsistencyLevel.SERIAL) && !level.equals(ConsistencyLevel.LOCAL_SERIAL),
                "consistency level %s does not apply to plain writes; use QUORUM instead",
                level);
        return with(copy -> copy.writeConsistency = level);
    }

    public RequestOptions putOptions() {
        return withWriteConsistency(writeOptions());
    }

    public RequestOptions deleteOptions() {
        return withWriteConsistency(RequestOptions.defaults());
    }

    private RequestOptions withWriteConsistency(RequestOptions options) {
        return settings.writeConsistency == null ? options : options.consistency(settings.writeConsistency);
    }

    @Override
    public RequestOptions writeOptions() {
        if (settings.ttl == null) {
            return settings.isNoExpiry
                    ? RequestOptions.defaults().noExpiry()
                    : RequestOptions.defaults().defaultTtl();
        }
        double share = 1 - ttlJitter() * ThreadLocalRandom.current().nextDouble();
        Duration jittered =
                Duration.ofMillis(Math.max(1, Math.round(TimeUnit.MILLISECONDS.convert(settings.ttl) * share)));
        return RequestOptions.defaults().ttl(jittered.plus(staleWhileRevalidate()));
    }

    /** Returns options that set the given TTL, unless the configured one is shorter. */
    public RequestOptions writeOptions(Duration maxTtl) {
        return settings.ttl != null && settings.ttl.plus(staleWhileRevalidate()).compareTo(maxTtl) <= 0
                ? writeOptions()
                : RequestOptions.defaults().ttl(maxTtl);
    }

    /** Creates the default executor, whose daemon threads exit when idle. */
    private static Executor threads() {
        ThreadPoolExecutor threads = new ThreadPoolExecutor(
                THREADS,
                THREADS,
                10,
                TimeUnit.SECONDS,
                new LinkedBlockingQueue<>(),
                Thread.ofPlatform().name("murmur-loading-", 1).daemon().factory());
        threads.allowCoreThreadTimeOut(true);
        return threads;
    }
}
