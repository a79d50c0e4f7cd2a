package io.murmur.quorum.read;

import io.murmur.model.CacheSettings;
import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.RangeTombstone;
import io.murmur.model.SlotSet;
import io.murmur.model.ring.Ring;
import io.murmur.peer.SyncReply.HeadsReply;
import io.murmur.peer.SyncRequest;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Message;
import io.murmur.protocol.wire.TagEnvelope;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.call.RequestRouter;
import io.murmur.quorum.common.QuorumEnvironment;
import io.murmur.quorum.common.QuorumFailures;
import io.murmur.quorum.common.QuorumSettings;
import io.murmur.quorum.plan.QuorumRule;
import io.murmur.quorum.plan.ReplicaPlan;
import io.murmur.spi.scan.CountCall;
import io.murmur.spi.scan.KeysCall;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Lists a cache's keys by querying as many replicas of each partition as a read would, and merging their pages. A
 * listing at QUORUM therefore reflects every write and delete that was acknowledged at QUORUM before it. So does a
 * count.
 *
 * <p>A page starts with one partition. If that has too few keys, the next query covers as many partitions as should
 * fill the page. A sparse cache thus takes few round trips, and a dense one involves few nodes
 * (docs/design/reads.md#key-counts-and-scans).
 */
public final class KeyScanner {

    /** Maximum number of consecutive queries for one page. */
    private static final int MAX_QUERIES = 3;

    /** Maximum number of keys that one listing reads at a time. */
    private static final int MAX_CONCURRENT_READS = 128;

    private final CallContext context;
    private final QuorumEnvironment environment;
    private final QuorumSettings settings;
    private final RequestRouter reads;

    /**
     * Creates the key scanner of one shard.
     *
     * @param reads coordinates the reads of keys that hold a placeholder or have tags
     */
    public KeyScanner(CallContext context, RequestRouter reads) {
        this.reads = reads;
        this.context = context;
        this.environment = context.environment();
        this.settings = context.settings();
    }

    /** Lists one page of keys. Calls {@code callback} exactly once, possibly before returning. */
    public void list(KeysCall call, Consumer<KeysOutcome> callback) {
        resolve(
                call.cache(),
                call.level(),
                failure -> callback.accept(new KeysOutcome.Failed(failure)),
                (cache, level) -> {
                    if (mayHavePurgedTombstones(call.changedSinceMillis())) {
                        callback.accept(new KeysOutcome.ListedKeys(
                                List.of(RangeTombstone.purgedTombstonesKey(call.cache())), SlotSet.NONE, null));
                    } else {
                        new Listing(call, cache, level, callback).query(1);
                    }
                });
    }

    /** Counts keys without transferring them. Calls {@code callback} exactly once, possibly before returning. */
    public void count(CountCall call, Consumer<CountOutcome> callback) {
        resolve(
                call.cache(),
                call.level(),
                failure -> callback.accept(new CountOutcome.Failed(failure)),
                (cache, level) -> new QuorumCount(
                                context,
                                call,
                                cache,
                                level,
                                (page, onPage) -> new Listing(page, cache, level, onPage).query(1),
                                callback)
                        .start());
    }

    /** Looks up and validates the cache and the level of a request. */
    private void resolve(
            String name,
            @Nullable Consistency requested,
            Consumer<Failure> onFailure,
            BiConsumer<CacheSettings, Consistency> onValid) {
        CacheSettings cache = settings.caches().get(name);
        if (cache == null) {
            onFailure.accept(QuorumFailures.unknownCache(name));
            return;
        }
        Consistency level = requested != null ? requested : cache.readLevel();
        if (level.equals(Consistency.ANY)) {
            onFailure.accept(new Failure.BadRequest("level ANY is for writes; read at ONE or above"));
        } else {
            onValid.accept(cache, level);
        }
    }

    /** Returns whether replicas may have purged tombstones written after {@code sinceMillis}. */
    private boolean mayHavePurgedTombstones(long sinceMillis) {
        long retentionMillis = settings.minPurgeAge()
                .minus(settings.maxClockDrift().multipliedBy(2))
                .toMillis();
        return sinceMillis > 0 && sinceMillis < environment.clock().wallMillis() - retentionMillis;
    }

    /** One page in flight. */
    private final class Listing {
        private final KeysCall call;

        private final CacheSettings cache;
        private final Consistency level;
        private final Consumer<KeysOutcome> callback;
        private final long startNanos = context.now();

        private final Set<Key> keys = new LinkedHashSet<>();
        private final List<Key> toRead = new ArrayList<>();
        private SlotSet rest;
        private @Nullable Key after;
        private int queries;
        private int listedSlots;
        /** Includes deleted and expired keys. */
        private int listedKeys;

        private boolean hasFailed;

        Listing(KeysCall call, CacheSettings cache, Consistency level, Consumer<KeysOutcome> callback) {

            this.call = call;

            this.cache = cache;
            this.level = level;
            this.callback = callback;
            this.after = call.after();
            this.rest = after == null ? call.slots() : call.slots().from(after.slot());
        }

        /** Lists the next {@code width} partitions. */
        void query(int width) {
            Ring ring = environment.ring().current();
            List<Integer> partitions = ring.partitionsOf(rest, width);
            if (partitions.isEmpty()) {
                removeAbsent(0);
                return;
            }
            queries++;
            SlotSet slots = rest.within(0, ring.lastSlot(partitions.getLast()));
            int limit = call.limit() - listedKeys;
            new PartitionQuery<HeadsReply>(context, cache, level, partitions, call.deadlineNanos(), call.waits()) {
                @Override
                SyncRequest request(long id, long epoch, List<Integer> requested, int firstSlot, int lastSlot) {
                    return new SyncRequest.Heads(
                            id,
                            epoch,
                            call.deadlineNanos(),
                            requested,
                            call.cache(),
                            Math.max(firstSlot, slots.first()),
                            Math.min(lastSlot, slots.last()),
                            after,
                            limit,
                            call.changedSinceMillis(),
                            call.changedSinceMillis() == 0 ? call.pattern() : null,
                            call.kind(),
                            call.cutoff());
                }

                @Override
                QuorumRule rule(ReplicaPlan plan) {
                    // A listing with a cutoff also fences its replicas against older writes. The fenced replicas must
                    // intersect every write quorum, including those of the next owners and of single regions.
                    return call.cutoff() == 0 ? super.rule(plan) : QuorumRule.intersectingAllMajorities(plan);
                }

                @Override
                @Nullable
                HeadsReply ifValid(Message.Reply reply) {
                    // A partial page needs a last key to resume from.
                    return reply instanceof HeadsReply page
                                    && (!page.more() || !page.heads().isEmpty())
                            ? page
                            : null;
                }

                @Override
                void onQuorum(List<ShardReply<HeadsReply>> quorum) {
                    add(MergedKeyListing.of(ring, slots, quorum, limit));

                    listedSlots += ring.lastSlot(partitions.getFirst()) + 1 - slots.first();
                    listedSlots += (partitions.size() - 1) * ring.slotsPerPartition();
                    if (rest.first() > slots.last() && mayContinue()) {
                        query(estimateWidth(ring));
                    } else {
                        removeAbsent(0);
                    }
                }

                @Override
                void onFailure(Failure failure) {
                    if (queries > 1
                            && (failure instanceof Failure.StorageFailed || failure instanceof Failure.Unavailable)) {
                        // One bad partition fails a whole query, so return the keys found so far. The next page starts
                        // with a single partition.
                        removeAbsent(0);
                    } else {
                        fail(failure);
                    }
                }
            }.start();
        }

        private void add(MergedKeyListing merged) {
            listedKeys += merged.heads().size();
            rest = rest.from(merged.nextSlot());
            after = merged.last();
            if (call.changedSinceMillis() == 0) {
                keys.addAll(merged.live(environment.clock().wallMillis()));
                if (call.cutoff() == 0) {
                    merged.keysToRead().stream().filter(keys::contains).forEach(toRead::add);
                }
            } else {
                keys.addAll(merged.changed(call.cache(), call.changedSinceMillis()));
            }
        }

        /** Returns whether the page is less than half full, and most of the time until the deadline remains. */
        private boolean mayContinue() {
            return queries < MAX_QUERIES
                    && 2 * listedKeys < call.limit()
                    && context.now() - startNanos < (call.deadlineNanos() - startNanos) / 4;
        }

        /**
         * Estimates how many more partitions fill the page, assuming that they are as dense as the slots listed so far.
         */
        private int estimateWidth(Ring ring) {
            if (listedKeys == 0) {
                return listedSlots < ring.slotsPerPartition() ? 1 : ring.partitions();
            }
            return Math.ceilDiv((call.limit() - listedKeys) * listedSlots, listedKeys * ring.slotsPerPartition());
        }

        /**
         * Reads the keys whose metadata is not conclusive, removes those without a value from the page,
         * and completes the listing.
         *
         * @param from the index of the first key to read
         */
        private void removeAbsent(int from) {
            if (from == toRead.size()) {
                callback.accept(new KeysOutcome.ListedKeys(List.copyOf(keys), rest, after));
                return;
            }
            List<Key> batch = toRead.subList(from, Math.min(toRead.size(), from + MAX_CONCURRENT_READS));
            Set<Key> unresolved = new HashSet<>(batch);
            for (Key key : batch) {
                ClientRequest read = new ClientRequest.GetAll(0, 0, call.deadlineNanos(), List.of(key), level, false);
                reads.route(key, read, reply -> {
                    ClientReply.Result result =
                            ((ClientReply.Many) reply).results().getFirst();
                    if (result instanceof ClientReply.Failed failed) {
                        fail(failed.failure());
                        return;
                    }
                    Cell.Live cell = ((ClientReply.Value) result).cell();
                    if (cell == null
                            || (call.skipsPlaceholders()
                                    && TagEnvelope.unwrap(cell).value().isPlaceholder())) {
                        keys.remove(key);
                    }
                    unresolved.remove(key);
                    if (unresolved.isEmpty()) {
                        removeAbsent(from + batch.size());
                    }
                });
            }
        }

        private void fail(Failure failure) {
            if (!hasFailed) {
                hasFailed = true;
                callback.accept(new KeysOutcome.Failed(failure));
            }
        }
    }
}
