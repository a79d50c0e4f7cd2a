package io.murmur.quorum.read;

import io.murmur.model.CacheSettings;
import io.murmur.model.Consistency;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Ring;
import io.murmur.peer.SyncReply;
import io.murmur.peer.SyncRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Message;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.common.QuorumEnvironment;
import io.murmur.quorum.common.QuorumFailures;
import io.murmur.quorum.plan.QuorumRule;
import io.murmur.quorum.plan.ReplicaPlan;
import io.murmur.spi.Timers;
import io.murmur.spi.Timers.Timer;
import io.murmur.spi.timing.WaitCause;
import io.murmur.spi.timing.WaitRecorder;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Queries the replicas of one or more partitions until their replies meet a consistency level in each partition. A node
 * receives one request for all its partitions, and each of its shards replies.
 *
 * <p>While a partition moves, only its current owners are queried: writes are acknowledged in both owner lists, and an
 * incoming owner may still hold keys that were deleted since it last owned the partition. If replicas report a stale
 * ring or overload, the query is retried shortly with the current ring.
 *
 * @param <R> the type of the replies
 */
abstract class PartitionQuery<R extends SyncReply.KeysReply> {

    private static final Duration RETRY_DELAY = Duration.ofMillis(20);
    /** Delay after which the remaining replicas are queried as well. */
    private static final Duration HEDGE_DELAY = Duration.ofMillis(250);

    private final CallContext context;
    private final QuorumEnvironment environment;
    private final CacheSettings cache;
    private final Consistency level;
    private final List<Integer> partitions;
    private final long deadlineNanos;
    private final Timer deadline;
    private final WaitRecorder waits;
    private final long startedNanos;

    /** The partitions that lack a quorum, in ascending order. */
    private final Map<Integer, Responses> pending = new LinkedHashMap<>();

    private final List<Long> requestIds = new ArrayList<>();
    private final List<ShardReply<R>> replies = new ArrayList<>();
    private @Nullable Failure rejection;
    private @Nullable Timer timer;

    /**
     * A reply, with the partitions that its shard was asked for.
     *
     * @param partitions in ascending order; the reply may cover only the first ones
     */
    record ShardReply<R extends SyncReply.KeysReply>(NodeId from, List<Integer> partitions, R reply) {}

    /** The state of one partition. Sets of replicas are bit masks of indexes in the plan. */
    private static final class Responses {
        private final ReplicaPlan plan;
        private final QuorumRule rule;
        private int contacted;
        private int replied;
        private int rejected;

        Responses(ReplicaPlan plan, QuorumRule rule) {
            this.plan = plan;
            this.rule = rule;
        }
    }

    /**
     * Creates a query, which the caller must {@link #start}.
     *
     * @param partitions at least one, in ascending order
     */
    PartitionQuery(
            CallContext context,
            CacheSettings cache,
            Consistency level,
            List<Integer> partitions,
            long deadlineNanos,
            WaitRecorder waits) {
        this.context = context;
        this.environment = context.environment();
        this.cache = cache;
        this.level = level;
        this.partitions = partitions;
        this.deadlineNanos = deadlineNanos;
        this.waits = waits;
        this.startedNanos = context.now();
        long remainingNanos = Math.max(0, deadlineNanos - startedNanos);
        this.deadline = environment.timers().after(remainingNanos, this::onTimeout);
    }

    /** Creates the request for some of the partitions, whose slots range from {@code firstSlot} to {@code lastSlot}. */
    abstract SyncRequest request(long id, long epoch, List<Integer> requested, int firstSlot, int lastSlot);

    /** Returns the reply, or null if it is a rejection or invalid. */
    abstract @Nullable R ifValid(Message.Reply reply);

    /** Receives the replies, which meet the level in each partition. Either this or {@link #onFailure} runs once. */
    abstract void onQuorum(List<ShardReply<R>> quorum);

    abstract void onFailure(Failure failure);

    /** Returns the replies that a partition needs. */
    QuorumRule rule(ReplicaPlan plan) {
        return plan.rule(level).inCurrentList();
    }

    /** Returns the indexes of a partition's replicas in the order in which to choose them. */
    int[] preference(ReplicaPlan plan) {
        return context.plans().nearest(plan);
    }

    final void start() {
        Ring ring = environment.ring().current();
        pending.clear();
        replies.clear();
        // Partitions with the same owners query the same replicas.
        Map<List<NodeId>, Integer> chosen = new HashMap<>();
        for (int partition : partitions) {
            ReplicaPlan plan = context.plans().plan(ring.firstSlot(partition), cache);
            Responses responses = new Responses(plan, rule(plan));
            pending.put(partition, responses);
            if (chosen.computeIfAbsent(responses.plan.owners(), owners -> choose(responses)) == 0) {
                onUnavailable(responses);
                return;
            }
        }
        query(responses -> Objects.requireNonNull(chosen.get(responses.plan.owners())));
        timer = environment.timers().after(HEDGE_DELAY, () -> query(this::alive));
    }

    /** Returns the replicas to query first, or 0 if too few are alive. */
    private int choose(Responses responses) {
        ReplicaPlan plan = responses.plan;
        int alive = alive(responses);
        if (!responses.rule.isMetBy(alive, plan)) {
            return 0;
        }
        return plan.isJoint() ? alive : responses.rule.nearest(alive, preference(plan), plan);
    }

    private int alive(Responses responses) {
        return context.plans().alive(responses.plan) & responses.rule.candidates(responses.plan);
    }

    private void onUnavailable(Responses responses) {
        Failure invalidLevel = responses.plan.rejection(level);
        if (invalidLevel != null) {
            fail(invalidLevel);
            return;
        }
        int alive = alive(responses);
        timer = context.plans().scheduleLivenessRetry(deadlineNanos, responses.plan, alive, this::start);
        if (timer == null) {
            fail(new Failure.Unavailable(
                    responses.rule.counted(alive, responses.plan), responses.rule.required(alive, responses.plan)));
        }
    }

    /** Queries the selected replicas of each pending partition, unless they have been queried already. */
    private void query(ToIntFunction<Responses> replicas) {
        Map<NodeId, List<Integer>> byNode = new LinkedHashMap<>();
        pending.forEach((partition, responses) -> {
            int added = replicas.applyAsInt(responses) & ~responses.contacted;
            responses.contacted |= added;
            for (int left = added; left != 0; left &= left - 1) {
                byNode.computeIfAbsent(
                                responses.plan.node(Integer.numberOfTrailingZeros(left)), node -> new ArrayList<>())
                        .add(partition);
            }
        });
        // The epoch must come from the ring that selected the replicas, which may no longer be the current one.
        Ring ring = pending.values().iterator().next().plan.ring();
        byNode.forEach((node, requested) -> send(ring, node, requested));
    }

    private void send(Ring ring, NodeId node, List<Integer> requested) {
        long id = environment.calls().open((from, reply) -> {
            if (from.equals(node)) {
                onReply(node, requested, reply);
            }
        });
        requestIds.add(id);
        int firstSlot = ring.firstSlot(requested.getFirst());
        int lastSlot = ring.lastSlot(requested.getLast());
        environment.network().send(node, request(id, ring.ownershipEpoch(requested), requested, firstSlot, lastSlot));
    }

    private void onReply(NodeId from, List<Integer> requested, Message.Reply reply) {
        recordWait();
        R valid = ifValid(reply);
        if (valid != null) {
            addReply(new ShardReply<>(from, valid.shard().select(requested), valid));
        } else {
            addRejection(from, requested, reply);
        }
        if (pending.isEmpty()) {
            closeRound();
            deadline.cancel();
            onQuorum(replies);
        } else if (rejection != null
                && pending.values().stream().anyMatch(one -> (one.replied | one.rejected) == one.contacted)) {
            retryOrFail(rejection);
        }
    }

    private void addReply(ShardReply<R> reply) {
        boolean isNeeded = false;
        for (Integer partition : reply.partitions()) {
            Responses responses = pending.get(partition);
            if (responses != null) {
                isNeeded = true;
                responses.replied |= 1 << responses.plan.indexOf(reply.from());
                if (responses.rule.isMetBy(responses.replied, responses.plan)) {
                    pending.remove(partition);
                }
            }
        }
        if (isNeeded) {
            replies.add(reply);
        }
    }

    /** A rejection does not name its shard, so it counts for all requested partitions that still lack a quorum. */
    private void addRejection(NodeId from, List<Integer> requested, Message.Reply reply) {
        rejection = reply instanceof SyncReply.Refused refused
                ? QuorumFailures.mostRelevant(rejection, refused.failure())
                : new Failure.StorageFailed("a replica sent an invalid key listing", Failure.Effect.NONE);
        for (Integer partition : requested) {
            Responses responses = pending.get(partition);
            if (responses != null) {
                responses.rejected |= 1 << responses.plan.indexOf(from);
            }
        }
        query(responses -> responses.rejected == 0 ? 0 : alive(responses));
    }

    private void retryOrFail(Failure failure) {
        if (failure instanceof Failure.StaleRing || failure instanceof Failure.Overloaded) {
            closeRound();
            timer = environment.timers().after(RETRY_DELAY, this::start);
        } else {
            fail(failure);
        }
    }

    private void onTimeout() {
        Responses responses = pending.values().iterator().next();
        fail(
                rejection != null
                        ? rejection
                        : new Failure.Timeout(
                                responses.rule.counted(responses.replied, responses.plan),
                                responses.rule.required(responses.replied, responses.plan),
                                Failure.Effect.NONE));
    }

    private void recordWait() {
        boolean awaitsDisk = pending.values().stream()
                .anyMatch(one -> (one.plan.localMask() & one.contacted & ~(one.replied | one.rejected)) != 0);
        waits.addWait(awaitsDisk ? WaitCause.DISK : WaitCause.REPLICA, startedNanos, context.now());
    }

    private void fail(Failure failure) {
        recordWait();
        closeRound();
        deadline.cancel();
        onFailure(failure);
    }

    private void closeRound() {
        requestIds.forEach(environment.calls()::close);
        requestIds.clear();
        Timers.cancel(timer);
    }
}
