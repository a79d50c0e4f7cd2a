package io.murmur.quorum.paxos;

import io.murmur.model.CacheSettings;
import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Expiration;
import io.murmur.model.Key;
import io.murmur.model.Version;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Trace;
import io.murmur.protocol.wire.ExpiringValue;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.call.RequestRouter;
import io.murmur.quorum.call.TraceRecorder;
import io.murmur.quorum.plan.ReplicaPlan;
import io.murmur.spi.ExpiryEvents;
import io.murmur.spi.Publisher;
import io.murmur.spi.Requester;
import io.murmur.spi.atomic.UpdateFunction;
import java.time.Duration;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Publishes the events of expired keys (docs/design/eviction.md#expiry). A {@link CasBatch} that finds such a key
 * starts with an operation that replaces the value with a tombstone, so Paxos chooses one publisher. Confined to the
 * shard's thread.
 */
public final class ExpiryCommits {

    /**
     * An operation that only reads the key. If the key has expired and its cache publishes expiry events, the batch
     * that runs this operation commits the expiry.
     */
    public static final UpdateFunction<Cell> TRIGGER = ForwardedCall.READ;

    private static final Duration RETRY_DELAY = Duration.ofSeconds(1);
    private static final int MAX_RETRIES = 60;

    private final CallContext context;
    private final RequestRouter router;
    private ExpiryEvents events = ExpiryEvents.NONE;

    public ExpiryCommits(CallContext context, RequestRouter router) {
        this.context = context;
        this.router = router;
    }

    public void setEvents(ExpiryEvents newEvents) {
        events = newEvents;
    }

    public ExpiryEvents events() {
        return events;
    }

    /** Creates the operation that commits a value's expiry. Its events are published if its proposal is chosen. */
    CasCall<Cell> newCall(Key key, Cell.Live value, CasProposer proposer) {
        long now = context.now();
        long timeoutNanos = context.settings().writeTimeout().toNanos();
        TraceRecorder trace = context.startTrace(
                Trace.Kind.CHANGE,
                now,
                proposer.deadlineNanos(),
                key,
                proposer.level(),
                proposer.plan(),
                timeoutNanos,
                (result, ended) -> {});
        CasCall<Cell> call = new CasCall<>(trace, TRIGGER, new Publication(key, value, trace), null);
        call.onQueued(now);
        return call;
    }

    /**
     * Supplies the events of one expiry to its commit, and publishes them separately if the outcome of the commit is
     * unknown.
     */
    final class Publication implements CasCall.Callback<Cell> {
        private final Key key;
        private final Cell.Live value;
        private final TraceRecorder trace;

        private Publication(Key key, Cell.Live value, TraceRecorder trace) {
            this.key = key;
            this.value = value;
            this.trace = trace;
        }

        @Override
        public Requester requester() {
            return Requester.INTERNAL.withPublishers(
                    ignored -> events.ofKey(key, ExpiringValue.expirationOf(value), value));
        }

        @Override
        public void onSuccess(Cell result, @Nullable Version version, int holders, int required) {
            if (result.equals(value)) {
                context.accessListener().onExpired(key);
            }
            trace.end(new ClientReply.Value(null, version, holders));
        }

        @Override
        public void onFailure(Failure failure) {
            trace.end(new ClientReply.Failed(failure));
            if (failure.effect() == Failure.Effect.UNKNOWN) {
                repeat(key, ExpiringValue.expirationOf(value), MAX_RETRIES);
            }
        }
    }

    /** Publishes an expiry without a commit. Subscribers' nodes drop its events if they have recently received them. */
    public void publish(Key key, Expiration expiration) {
        Publisher publisher = events.ofKey(key, expiration, null);
        if (publisher != null) {
            publisher
                    .reserve(context.firstStamp(), LongStream.empty())
                    .onCommit()
                    .run();
        }
    }

    /** Publishes an expiry whose commit has an unknown outcome, unless the key exists. */
    private void repeat(Key key, Expiration expiration, int retries) {
        publishIfAbsent(key, expiration, isDone -> {
            if (!isDone && retries > 0) {
                context.timers().after(RETRY_DELAY, () -> repeat(key, expiration, retries - 1));
            }
        });
    }

    /**
     * Publishes an expiry without a commit if a majority shows that the key is absent.
     *
     * @param callback receives false if the key could not be read
     */
    public void publishIfAbsent(Key key, Expiration expiration, Consumer<Boolean> callback) {
        CacheSettings cache = context.settings().caches().get(key.cache());
        if (cache == null) {
            callback.accept(true);
            return;
        }
        // Read at a fixed number of replicas: unlike a read at QUORUM, such a read never writes a tombstone.
        ReplicaPlan plan = context.plans().plan(key, cache.replicas());
        Consistency majority =
                new Consistency.Count(plan.rule(Consistency.QUORUM).requiredInCurrentList());
        long deadlineNanos = context.now() + context.settings().readTimeout().toNanos();
        router.route(key, new ClientRequest.Get(0, 0, deadlineNanos, key, majority), reply -> {
            ClientReply.Result result = ((ClientReply.One) reply).result();
            if (result instanceof ClientReply.Value value && value.cell() == null) {
                publish(key, expiration);
            }
            callback.accept(result instanceof ClientReply.Value);
        });
    }
}
