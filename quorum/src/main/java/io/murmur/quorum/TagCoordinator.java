package io.murmur.quorum;

import io.murmur.model.CacheSettings;
import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.TagRecord;
import io.murmur.model.TypedValue;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.call.CallLimits;
import io.murmur.quorum.call.Caller;
import io.murmur.quorum.common.QuorumFailures;
import io.murmur.quorum.paxos.CasCoordinator;
import io.murmur.quorum.plan.ReplicaPlan;
import io.murmur.quorum.read.ReadCoordinator;
import io.murmur.spi.Requester;
import io.murmur.spi.atomic.CasOutcome;
import io.murmur.spi.atomic.UpdateFunction;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Serves {@link ClientRequest.AcquireTag}. A tag record is given twice the required lifetime, so most requests for a
 * tag need only a read from a majority, and no Paxos round.
 *
 * <p>A region can create a record on its own, but cannot extend one, because that could undo another region's
 * invalidation. While another region is unreachable, the local region starts a new generation of the tag instead, which
 * only causes misses.
 */
final class TagCoordinator {

    /**
     * The minimum time by which a tag record outlives its entries. It covers clock skew, and the time to extend the
     * record.
     */
    private static final long MARGIN_MILLIS = Duration.ofMinutes(1).toMillis();

    private final CallContext context;
    private final ReadCoordinator reads;
    private final CasCoordinator atomics;

    TagCoordinator(CallContext context, ReadCoordinator reads, CasCoordinator atomics) {
        this.context = context;
        this.reads = reads;
        this.atomics = atomics;
    }

    void acquire(ClientRequest.AcquireTag request, Caller caller) {
        Key key = request.key();
        CacheSettings cache = context.settings().caches().get(key.cache());
        Failure rejection = CallLimits.rejection(request.timeToLiveMillis());
        if (rejection != null || cache == null) {
            caller.reject(key, rejection);
            return;
        }
        long entryExpiry = CallLimits.expiry(request.timeToLiveMillis(), cache.timeToLive(), context.wallMillis());
        long minExpiry = entryExpiry == Cell.NEVER ? Cell.NEVER : entryExpiry + MARGIN_MILLIS;
        ReplicaPlan plan = context.plans().plan(key, cache.replicas());
        Consistency level = request.level() == null ? cache.writeLevel() : request.level();
        boolean isRegional = plan.staysInRegion(level);
        reads.get(
                request,
                key,
                isRegional ? Consistency.LOCAL_QUORUM : Consistency.QUORUM,
                Caller.of(caller.waits(), (result, trace) -> {
                    if (!(result instanceof ClientReply.Value found)) {
                        caller.complete(result, trace);
                    } else if (found.cell() != null && found.cell().expiresAtMillis() >= minExpiry) {
                        caller.complete(
                                new ClientReply.Changed(true, found.cell().value(), found.seen()), trace);
                    } else {
                        boolean isLocal = isRegional
                                && (found.cell() == null
                                        || !context.plans().isAvailable(plan, Consistency.EACH_QUORUM));
                        Cell.Live discarded = isLocal ? found.cell() : null;
                        atomics.<TypedValue>update(
                                key,
                                isLocal
                                        ? Consistency.LOCAL_SERIAL
                                        : context.plans().rewriteLevel(plan),
                                context.now(),
                                request.deadlineNanos(),
                                (record, now) -> createOrExtend(
                                        isSameGeneration(record, discarded) ? null : record, minExpiry, now),
                                null,
                                Requester.internal(caller.waits()),
                                outcome -> caller.complete(result(outcome), null));
                    }
                }));
    }

    private static boolean isSameGeneration(Cell.@Nullable Live one, Cell.@Nullable Live other) {
        return one != null && other != null && one.value().equals(other.value());
    }

    private UpdateFunction.Update<TypedValue> createOrExtend(
            Cell.@Nullable Live record, long minExpiry, long wallMillis) {
        if (record != null && record.expiresAtMillis() >= minExpiry) {
            return new UpdateFunction.Update.Keep<>(record.value());
        }
        // Each attempt draws a new random generation, so that no retry can restore an invalidated one.
        TypedValue value = record != null
                ? record.value()
                : TagRecord.value(context.environment().random().nextLong());
        long expiry = minExpiry == Cell.NEVER ? Cell.NEVER : minExpiry + Math.max(0, minExpiry - wallMillis);
        return new UpdateFunction.Update.Put<>(value, expiry, value);
    }

    private static ClientReply.Result result(CasOutcome<TypedValue> outcome) {
        return switch (outcome) {
            case CasOutcome.Done<TypedValue> done -> new ClientReply.Changed(true, done.result(), done.version());
            case CasOutcome.Failed<TypedValue> failed ->
                new ClientReply.Failed(QuorumFailures.withoutEffect(failed.failure()));
        };
    }
}
