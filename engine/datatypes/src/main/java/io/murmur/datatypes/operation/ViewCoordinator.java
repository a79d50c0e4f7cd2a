package io.murmur.datatypes.operation;

import io.murmur.cluster.Loop;
import io.murmur.cluster.atomic.CasOutcome;
import io.murmur.datatypes.page.AtomicExecutor;
import io.murmur.datatypes.page.PageStore;
import io.murmur.model.CacheSettings;
import io.murmur.model.Clock;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientReply.Elements;
import io.murmur.protocol.ClientReply.Result;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.ViewElement;
import io.murmur.protocol.ViewOperation;
import io.murmur.protocol.ViewOperation.Opcode;
import io.murmur.quorum.call.CallLimits;
import io.murmur.quorum.common.QuorumSettings;
import java.time.Duration;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Runs the view requests for the keys of one shard. Use it only on the shard's event loop. */
public final class ViewCoordinator {
    /** Reads a key of this shard. */
    public interface Reader {
        void get(ClientRequest.Get request, long sinceNanos, Consumer<ClientReply> reply);
    }

    private final Loop loop;
    private final Clock clock;
    private final QuorumSettings settings;
    private final PageStore store;
    private final Reader reader;
    private final QueueWaiters waiters;

    public ViewCoordinator(Loop loop, Clock clock, QuorumSettings settings, PageStore store, Reader reader) {
        this.loop = loop;
        this.clock = clock;
        this.settings = settings;
        this.store = store;
        this.reader = reader;
        this.waiters = new QueueWaiters(loop.timers());
    }

    /**
     * Runs a request, and calls {@code reply} once.
     *
     * @param sinceNanos the arrival time of the request, on the monotonic clock
     */
    public void coordinate(ClientRequest.View request, long sinceNanos, Consumer<Result> reply) {
        ViewOperation operation = request.operation();
        Failure rejection = rejection(request);
        if (rejection != null) {
            reply.accept(new ClientReply.Failed(rejection));
        } else if (operation.type().isWrite()) {
            update(request, sinceNanos, reply);
        } else if (operation.type() == Opcode.QUEUE_AWAIT) {
            int waitMillis = Math.clamp(operation.parameters().getFirst(), 0, ViewOperation.MAX_WAIT_MILLIS);
            read(request, sinceNanos, waiters.add(request.key(), Duration.ofMillis(waitMillis), reply));
        } else {
            read(request, sinceNanos, reply);
        }
    }

    private @Nullable Failure rejection(ClientRequest.View request) {
        if (request.operation().type().isWrite()
                && (request.level() == null || !request.level().isSerial())) {
            return new Failure.BadRequest("changing a collection needs level SERIAL or LOCAL_SERIAL");
        }
        int maxBytes = settings.limits().maxValueBytes();
        for (ViewElement element : request.operation().elements()) {
            int bytes = element.name().length + element.valueBytes();
            if (bytes > maxBytes) {
                return new Failure.BadRequest("element too large: " + bytes + " bytes; at most " + maxBytes
                        + " are allowed (limits.max-value-bytes)");
            }
        }
        return CallLimits.rejection(request.timeToLiveMillis());
    }

    private void update(ClientRequest.View request, long sinceNanos, Consumer<Result> reply) {
        AtomicExecutor pages = store.newOperation(loop);
        Opcode type = request.operation().type();
        pages.update(
                request.key(),
                Objects.requireNonNull(request.level()),
                sinceNanos,
                request.deadlineNanos(),
                request.origin(),
                function(request, pages),
                outcome -> {
                    Result result = resultOf(outcome);
                    reply.accept(result);
                    if ((type == Opcode.QUEUE_SEND || type == Opcode.QUEUE_RELEASE)
                            && result instanceof Elements messages) {
                        waiters.wake(request.key(), messages.number());
                    }
                });
    }

    private void read(ClientRequest.View request, long sinceNanos, Consumer<Result> reply) {
        ClientRequest.Get get = new ClientRequest.Get(
                request.id(), request.epoch(), request.deadlineNanos(), request.key(), request.level());
        reader.get(get, sinceNanos, response -> {
            Result root = ((ClientReply.One) response).result();
            if (root instanceof ClientReply.Value value) {
                AtomicExecutor pages = store.newOperation(loop);
                ViewFunction function = function(request, pages);
                pages.read(
                        request.key(),
                        value.cell(),
                        request.deadlineNanos(),
                        cell -> function.apply(cell, clock.wallMillis()).result(),
                        outcome -> reply.accept(resultOf(outcome)));
            } else {
                reply.accept(root);
            }
        });
    }

    private ViewFunction function(ClientRequest.View request, AtomicExecutor pages) {
        CacheSettings cache = settings.caches().get(request.key().cache());
        Duration defaultTtl = cache == null ? null : cache.timeToLive();
        return new ViewFunction(
                new Arguments(request.operation()),
                pages.pages(request.key()),
                clock.wallMillis(),
                nowMillis -> CallLimits.expiry(request.timeToLiveMillis(), defaultTtl, nowMillis));
    }

    private static Result resultOf(CasOutcome<Result> outcome) {
        return switch (outcome) {
            case CasOutcome.Done<Result> done -> done.result();
            case CasOutcome.Failed<Result> failed -> new ClientReply.Failed(failed.failure());
        };
    }
}
