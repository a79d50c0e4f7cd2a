package io.murmur.quorum.write;

import com.google.common.collect.Iterables;
import io.murmur.model.CacheSettings;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.RangeTombstone;
import io.murmur.model.Version;
import io.murmur.model.ring.Ring;
import io.murmur.protocol.ClientReply.Failed;
import io.murmur.protocol.ClientReply.Result;
import io.murmur.protocol.ClientReply.Written;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Failure.Effect;
import io.murmur.protocol.IdempotencyKey;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.common.QuorumFailures;
import io.murmur.quorum.plan.QuorumRule;
import io.murmur.quorum.plan.ReplicaPlan;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;

/**
 * One clear in flight (docs/design/eviction.md#clears). It first <i>prepares</i> a version in every partition of its
 * caches, which makes the replicas delay other requests for these partitions. When a majority of each partition has
 * nothing newer, it writes all range tombstones with that version. If either phase is superseded, the clear starts
 * again with a higher version. Confined to the shard's thread.
 */
final class ClearCall {

    private record Part(Key key, CacheSettings cache, Consistency level) {}

    private final CallContext context;
    private final ClearRouter router;
    private final WriteOptions options;
    private final Consumer<Result> callback;
    private final List<Part> parts = new ArrayList<>();
    private IdempotencyKey origin;
    private boolean mayHaveChanged;

    ClearCall(CallContext context, ClearRouter router, WriteOptions options, Consumer<Result> callback) {
        this.context = context;
        this.router = router;
        this.options = options;
        this.callback = callback;
        this.origin = Objects.requireNonNullElseGet(
                options.origin(),
                () -> IdempotencyKey.ofNode(context.hybridClock().stamp(), options.sinceNanos()));
    }

    void start(List<String> caches) {
        Ring ring = context.ring();
        for (String name : caches) {
            CacheSettings cache = context.settings().caches().getIncludingClosed(name);
            if (cache == null) {
                fail(QuorumFailures.unknownCache(name));
                return;
            }
            Consistency level = Objects.requireNonNullElse(options.level(), cache.writeLevel());
            for (int partition = 0; partition < ring.partitions(); partition++) {
                Key key = RangeTombstone.key(name, ring.firstSlot(partition), ring.lastSlot(partition));
                parts.add(new Part(
                        key, cache, context.plans().plan(key.slot(), cache).majorityLevel(level)));
            }
        }
        prepare();
    }

    /**
     * Starts the first phase, if every partition has enough live replicas. Otherwise waits or fails, so that no
     * partition is paused for a clear that cannot succeed.
     */
    private void prepare() {
        for (Part part : parts) {
            ReplicaPlan plan = context.plans().plan(part.key.slot(), part.cache);
            QuorumRule rule = plan.rule(part.level);
            int alive = context.plans().alive(plan);
            if (plan.rejection(part.level) == null && !rule.isMetBy(alive, plan)) {
                if (context.plans().scheduleLivenessRetry(options.deadlineNanos(), plan, alive, this::prepare)
                        == null) {
                    fail(new Failure.Unavailable(rule.counted(alive, plan), rule.required(alive, plan)));
                }
                return;
            }
        }
        run(ClearPhase.PREPARE);
    }

    private void run(ClearPhase phase) {
        List<Result> results = new ArrayList<>();
        Consumer<Result> collector = result -> router.execute(() -> {
            results.add(result);
            if (results.size() == parts.size()) {
                onPhaseEnded(phase, results);
            }
        });
        for (Part part : parts) {
            WriteOptions write = new WriteOptions(
                    options.sinceNanos(), options.deadlineNanos(), options.requester(), part.level, false, origin);
            router.runOnShard(part.key, shard -> shard.clearPartition(write, part.key, part.cache, phase, collector));
        }
    }

    private void onPhaseEnded(ClearPhase phase, List<Result> results) {
        mayHaveChanged |= phase == ClearPhase.WRITE;
        List<Version> superseding = new ArrayList<>();
        for (Failed failed : Iterables.filter(results, Failed.class)) {
            if (!(failed.failure() instanceof Failure.Superseded superseded)) {
                fail(failed.failure());
                return;
            }
            superseding.add(superseded.version());
        }
        if (!superseding.isEmpty()) {
            restamp(Collections.max(superseding));
        } else if (phase == ClearPhase.PREPARE) {
            run(ClearPhase.WRITE);
        } else {
            callback.accept(Collections.min(results, Comparator.comparingInt(it -> ((Written) it).acknowledged())));
        }
    }

    /**
     * Prepares again with a version above {@code higher}. If a client may retry the clear, fails instead, because only
     * that client may change the version; see {@link PendingWrite}.
     */
    private void restamp(Version higher) {
        if (origin.hasClientId()) {
            fail(new Failure.Superseded(higher, Effect.UNKNOWN));
            return;
        }
        context.hybridClock().observe(higher);
        origin = origin.restamped(context.hybridClock().stamp().timestamp());
        if (context.times().mayStart(options.sinceNanos(), context.now(), options.requester())) {
            prepare();
        } else {
            fail(Failure.Timeout.of(Failure.Timeout.Cause.UNSPECIFIED));
        }
    }

    private void fail(Failure failure) {
        callback.accept(
                new Failed(mayHaveChanged && failure.effect() == Effect.NONE ? partialFailure(failure) : failure));
    }

    private static Failure partialFailure(Failure failure) {
        Failure.Timeout timeout = switch (failure) {
            case Failure.Unavailable f -> new Failure.Timeout(f.alive(), f.required(), Effect.NONE);
            case Failure.Timeout f -> f;
            default -> Failure.Timeout.of(Failure.Timeout.Cause.UNSPECIFIED);
        };
        return QuorumFailures.withUnknownEffect(failure, timeout.withEffect(Effect.UNKNOWN));
    }
}
