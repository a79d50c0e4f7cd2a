package io.murmur.quorum.read;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import io.murmur.model.CacheSettings;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.SlotSet;
import io.murmur.model.ring.Ring;
import io.murmur.peer.SyncReply;
import io.murmur.peer.SyncRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Message;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.plan.ReplicaPlan;
import io.murmur.spi.Storage.KeySetDigest;
import io.murmur.spi.scan.CountCall;
import io.murmur.spi.scan.KeysCall;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * One count in flight (docs/design/reads.md#key-counts-and-scans). It asks as many replicas of each partition for their
 * keys as a read would.
 *
 * <p>If the same keys are live on all queried replicas of a partition, a merged listing has exactly these keys, whichever
 * replica has the newest cell of each. Only the other partitions are listed. Confined to the shard's thread.
 */
final class QuorumCount {

    /** Replicas that only disagree about a write in flight usually agree in the next query, which needs no scan. */
    private static final int MAX_DISAGREEMENTS = 4;

    /** A partition is listed if its replicas have not finished scanning it after this many queries. */
    private static final int MAX_QUERIES_PER_PARTITION = 200;

    private final CallContext context;
    private final CountCall call;
    private final CacheSettings cache;
    private final Consistency level;
    private final BiConsumer<KeysCall, Consumer<KeysOutcome>> lister;
    private final Consumer<CountOutcome> callback;

    /** The timeout of each query. */
    private final long timeoutNanos;

    private final Multiset<Integer> disagreements = HashMultiset.create();
    /** For each partition, the number of queries in which it was the first one that a reply did not cover. */
    private final Multiset<Integer> unfinishedScans = HashMultiset.create();

    private SlotSet uncounted;
    private long keys;

    /**
     * Creates a count, which the caller must {@link #start}.
     *
     * @param lister lists one page of keys
     */
    QuorumCount(
            CallContext context,
            CountCall call,
            CacheSettings cache,
            Consistency level,
            BiConsumer<KeysCall, Consumer<KeysOutcome>> lister,
            Consumer<CountOutcome> callback) {
        this.context = context;
        this.call = call;
        this.cache = cache;
        this.level = level;
        this.lister = lister;
        this.callback = callback;
        this.uncounted = call.slots();
        this.timeoutNanos = call.deadlineNanos() - context.now();
    }

    void start() {

        // Replicas count only whole partitions.
        Ring ring = context.environment().ring().current();
        SlotSet partial = ring.slotsOf(ring.partitionsOf(SlotSet.ALL.minus(uncounted), ring.partitions()));
        query(ring.partitionsOf(uncounted.minus(partial), ring.partitions()));
    }

    private void query(List<Integer> partitions) {
        if (partitions.isEmpty() || !call.isAwaited().getAsBoolean()) {
            list(uncounted, null);
            return;
        }
        long wallMillis = context.environment().clock().wallMillis();
        long deadlineNanos = context.now() + timeoutNanos;
        new PartitionQuery<SyncReply.KeysCounted>(context, cache, level, partitions, deadlineNanos, call.waits()) {
            @Override
            SyncRequest request(long id, long epoch, List<Integer> requested, int firstSlot, int lastSlot) {
                return new SyncRequest.CountKeys(
                        id, epoch, deadlineNanos, requested, call.cache(), firstSlot, lastSlot, wallMillis);
            }

            @Override
            int[] preference(ReplicaPlan plan) {
                return stableOrder(plan);
            }

            @Override
            SyncReply.@Nullable KeysCounted ifValid(Message.Reply reply) {
                return reply instanceof SyncReply.KeysCounted valid ? valid : null;
            }

            @Override
            void onQuorum(List<ShardReply<SyncReply.KeysCounted>> quorum) {
                query(add(quorum));
            }

            @Override
            void onFailure(Failure failure) {
                if (failure instanceof Failure.StorageFailed) {
                    // One damaged partition fails a whole request, whereas a listing can avoid that replica.
                    list(uncounted, null);
                } else {
                    callback.accept(new CountOutcome.Failed(failure));
                }
            }
        }.start();
    }

    /** Orders replicas by location and not by latency, so that the next count asks those that have kept this one. */
    private static int[] stableOrder(ReplicaPlan plan) {
        return IntStream.of(plan.localMask(), plan.localZone(), plan.region(0), -1)
                .flatMap(tier -> IntStream.range(0, plan.size()).filter(index -> (tier & (1 << index)) != 0))
                .distinct()
                .toArray();
    }

    /** Adds the partitions on which the replies agree, and returns those to query again. The others are listed. */
    private List<Integer> add(List<PartitionQuery.ShardReply<SyncReply.KeysCounted>> quorum) {
        Map<Integer, Set<Optional<KeySetDigest>>> reported = new TreeMap<>();
        Set<Integer> uncovered = new HashSet<>();
        Set<Integer> beingScanned = new HashSet<>();
        for (PartitionQuery.ShardReply<SyncReply.KeysCounted> part : quorum) {
            List<Optional<KeySetDigest>> live = part.reply().live();
            for (int index = 0; index < part.partitions().size(); index++) {
                Integer partition = part.partitions().get(index);
                Set<Optional<KeySetDigest>> digests = reported.computeIfAbsent(partition, first -> new HashSet<>());
                if (index < live.size()) {
                    digests.add(live.get(index));
                } else {
                    uncovered.add(partition);
                }
                if (index == live.size()) {
                    beingScanned.add(partition);
                }
            }
        }
        unfinishedScans.addAll(beingScanned);
        List<Integer> counted = new ArrayList<>();
        List<Integer> repeated = new ArrayList<>();
        reported.forEach((partition, digests) -> {
            if (digests.contains(Optional.<KeySetDigest>empty())) {
                return;
            }
            if (uncovered.contains(partition)) {
                if (unfinishedScans.count(partition) < MAX_QUERIES_PER_PARTITION) {
                    repeated.add(partition);
                }
            } else if (digests.size() == 1) {
                counted.add(partition);
                keys += digests.iterator().next().orElseThrow().count();
            } else {
                disagreements.add(partition);
                if (disagreements.count(partition) < MAX_DISAGREEMENTS) {
                    repeated.add(partition);
                }
            }
        });
        uncounted = uncounted.minus(context.environment().ring().current().slotsOf(counted));
        return repeated;
    }

    private void list(SlotSet slots, @Nullable Key after) {
        if (!call.isAwaited().getAsBoolean()) {
            callback.accept(new CountOutcome.Failed(
                    new Failure.BadRequest("the count was stopped, because the client has closed the connection")));
        } else if (slots.isEmpty()) {
            callback.accept(new CountOutcome.Counted(keys));
        } else {
            KeysCall page = new KeysCall(
                    call.cache(), slots, after, SyncRequest.MAX_HEADS, level, context.now() + timeoutNanos, null);
            lister.accept(page.withoutPlaceholders(), outcome -> {
                switch (outcome) {
                    case KeysOutcome.Failed failed -> callback.accept(new CountOutcome.Failed(failed.failure()));
                    case KeysOutcome.ListedKeys listed -> {
                        keys += listed.live().size();
                        list(listed.rest(), listed.last());
                    }
                }
            });
        }
    }
}
