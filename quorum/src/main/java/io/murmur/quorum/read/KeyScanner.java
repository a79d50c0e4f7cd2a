package io.murmur.quorum.read;

import io.murmur.cluster.Timers.Timer;
import io.murmur.cluster.message.PeerCalls;
import io.murmur.cluster.message.SyncReply;
import io.murmur.cluster.message.SyncReply.Head;
import io.murmur.cluster.message.SyncReply.HeadsReply;
import io.murmur.cluster.message.SyncReply.KeySetDigest;
import io.murmur.cluster.message.SyncRequest;
import io.murmur.model.CacheSettings;
import io.murmur.model.Consistency;
import io.murmur.model.Glob;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.RangeTombstone;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Message;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.common.QuorumEnvironment;
import io.murmur.quorum.common.QuorumFailures;
import io.murmur.quorum.common.QuorumSettings;
import io.murmur.quorum.plan.QuorumRule;
import io.murmur.quorum.plan.ReplicaPlan;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Lists a cache's keys by querying as many replicas of a partition as a read would, and merging their pages. A listing
 * at QUORUM therefore reflects every write and delete that was acknowledged at QUORUM before it. So does a count.
 *
 * <p>While a partition moves, only its current owners are queried: writes are acknowledged in both owner lists, and an
 * incoming owner may still hold keys that were deleted since it last owned the partition. If replicas report a stale
 * ring or overload, the listing is retried shortly with the current ring.
 */
public final class KeyScanner {

    private static final Duration RETRY_DELAY = Duration.ofMillis(20);
    /** Delay after which the remaining replicas are queried as well. */
    private static final Duration HEDGE_DELAY = Duration.ofMillis(250);

    /** Maximum number of keys that one listing reads at a time. */
    private static final int MAX_CONCURRENT_READS = 128;

    private final CallContext context;
    private final QuorumEnvironment environment;
    private final QuorumSettings settings;
    private final BiConsumer<ClientRequest, Consumer<ClientReply>> reads;

    /**
     * Creates the key scanner of one shard.
     *
     * @param reads coordinates a read, and replies exactly once
     */
    public KeyScanner(CallContext context, BiConsumer<ClientRequest, Consumer<ClientReply>> reads) {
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
                                List.of(RangeTombstone.purgedTombstonesKey(call.cache())), null));
                    } else {
                        new Listing(call, cache, level, callback).start();
                    }
                });
    }

    /** Counts keys without transferring them. Calls {@code callback} exactly once, possibly before returning. */
    public void count(CountCall call, Consumer<CountOutcome> callback) {
        resolve(
                call.cache(),
                call.level(),
                failure -> callback.accept(new CountOutcome.Failed(failure)),
                (cache, level) -> new Count(call, cache, level, callback).start());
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

    private static Key rangeTombstoneKey(KeysCall call) {
        return RangeTombstone.key(call.cache(), call.firstSlot(), call.lastSlot());
    }

    /** One listing in flight. */
    private final class Listing extends Query<HeadsReply, KeysOutcome> {
        private final KeysCall call;
        private final Consistency level;
        private final boolean isMatchedByReplicas;

        Listing(KeysCall call, CacheSettings cache, Consistency level, Consumer<KeysOutcome> callback) {
            super(call.firstSlot(), call.deadlineNanos(), cache, level, callback);
            this.call = call;
            this.level = level;
            this.isMatchedByReplicas = call.changedSinceMillis() == 0;
        }

        @Override
        SyncRequest request(long requestId, ReplicaPlan replicas) {
            return new SyncRequest.Heads(
                    requestId,
                    replicas.epoch(),
                    call.deadlineNanos(),
                    replicas.partition(),
                    call.cache(),
                    call.firstSlot(),
                    call.lastSlot(),
                    call.after(),
                    call.limit(),
                    call.changedSinceMillis(),
                    isMatchedByReplicas ? call.pattern() : null,
                    call.kind());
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
        KeysOutcome failed(Failure failure) {
            return new KeysOutcome.Failed(failure);
        }

        private KeysOutcome.ListedKeys matching(KeysOutcome.ListedKeys page) {
            if (isMatchedByReplicas || call.pattern() == null) {
                return page;
            }
            Glob glob = new Glob(call.pattern());
            return new KeysOutcome.ListedKeys(
                    page.live().stream()
                            .filter(key -> glob.matches(key.bytes()))
                            .toList(),
                    page.last());
        }

        /** Advances the hybrid clock past the listed versions, so that deleting a listed key needs no restamp. */
        private void observe(HeadsReply page) {
            for (Head head : page.heads()) {
                if (context.hybridClock().millisTooFarAhead(head.version()) <= 0) {
                    context.hybridClock().observe(head.version());
                }
            }
        }

        @Override
        void merge(Collection<HeadsReply> pages) {
            pages.forEach(this::observe);
            MergedKeyListing merged = MergedKeyListing.of(pages);
            if (call.changedSinceMillis() == 0) {
                KeysOutcome.ListedKeys page =
                        matching(merged.live(environment.clock().wallMillis()));
                List<Key> toRead = merged.keysToRead();
                if (toRead.isEmpty()) {
                    end(page);
                } else {
                    Set<Key> live = new LinkedHashSet<>(page.live());
                    removeAbsent(live, toRead.stream().filter(live::contains).toList(), page.last());
                }
            } else {
                end(merged.changed(rangeTombstoneKey(call), call.changedSinceMillis()));
            }
        }

        /**
         * Reads the keys that are locked or have tags, removes those without a value from the page, and completes the
         * listing. A transaction also locks absent keys, and it is acknowledged before its locks are released, so only
         * a read shows whether such a key exists.
         */
        private void removeAbsent(Set<Key> live, List<Key> toRead, @Nullable Key last) {
            if (toRead.isEmpty()) {
                end(new KeysOutcome.ListedKeys(List.copyOf(live), last));
                return;
            }
            List<Key> batch = toRead.subList(0, Math.min(toRead.size(), MAX_CONCURRENT_READS));
            Set<Key> unresolved = new HashSet<>(batch);
            for (Key key : batch) {
                reads.accept(
                        new ClientRequest.GetAll(0, 0, call.deadlineNanos(), List.of(key), level, false), reply -> {
                            ClientReply.Result result =
                                    ((ClientReply.Many) reply).results().getFirst();
                            if (result instanceof ClientReply.Failed failed) {
                                end(new KeysOutcome.Failed(failed.failure()));
                                return;
                            }
                            if (((ClientReply.Value) result).cell() == null) {
                                live.remove(key);
                            }
                            unresolved.remove(key);
                            if (unresolved.isEmpty() && !hasEnded()) {
                                removeAbsent(live, toRead.subList(batch.size(), toRead.size()), last);
                            }
                        });
            }
        }
    }

    /**
     * One count in flight. If the same keys are live on all queried replicas, a merged listing has exactly these keys,
     * whichever replica has the newest cell of each.
     */
    private final class Count extends Query<SyncReply.KeysCounted, CountOutcome> {
        private final CountCall call;
        private final long wallMillis = environment.clock().wallMillis();

        Count(CountCall call, CacheSettings cache, Consistency level, Consumer<CountOutcome> callback) {
            super(call.firstSlot(), call.deadlineNanos(), cache, level, callback);
            this.call = call;
        }

        @Override
        SyncRequest request(long requestId, ReplicaPlan replicas) {
            return new SyncRequest.CountKeys(
                    requestId,
                    replicas.epoch(),
                    call.deadlineNanos(),
                    replicas.partition(),
                    call.cache(),
                    call.firstSlot(),
                    call.lastSlot(),
                    wallMillis);
        }

        @Override
        SyncReply.@Nullable KeysCounted ifValid(Message.Reply reply) {
            return reply instanceof SyncReply.KeysCounted counted ? counted : null;
        }

        @Override
        CountOutcome failed(Failure failure) {
            return new CountOutcome.Failed(failure);
        }

        @Override
        void merge(Collection<SyncReply.KeysCounted> quorum) {
            KeySetDigest agreed = quorum.iterator().next().live();
            for (SyncReply.KeysCounted reply : quorum) {
                if (!Objects.equals(agreed, reply.live())) {
                    agreed = null;
                }
            }
            end(agreed == null ? new CountOutcome.NeedsListing() : new CountOutcome.Counted(agreed.count()));
        }
    }

    /**
     * Sends a request to the replicas of a partition until their replies meet a consistency level.
     *
     * @param <R> the type of the replies
     * @param <O> the type of the outcome
     */
    private abstract class Query<R extends SyncReply, O> implements PeerCalls.ReplyHandler {
        private final int slot;
        private final long deadlineNanos;
        private final CacheSettings cache;
        private final Consistency level;
        private final Consumer<O> callback;
        private final Timer deadline;

        private long id;
        private ReplicaPlan plan;
        private QuorumRule rule;
        private int contacted;
        private int rejected;
        private final Map<NodeId, R> replies = new HashMap<>();
        private @Nullable Failure rejection;
        private @Nullable Timer timer;
        private boolean ended;

        Query(int slot, long deadlineNanos, CacheSettings cache, Consistency level, Consumer<O> callback) {
            this.slot = slot;
            this.deadlineNanos = deadlineNanos;
            this.cache = cache;
            this.level = level;
            this.callback = callback;
            updatePlan();
            long remainingNanos =
                    Math.max(0, deadlineNanos - environment.clock().monotonicNanos());
            this.deadline = environment.timers().after(Duration.ofNanos(remainingNanos), this::onTimeout);
        }

        abstract SyncRequest request(long requestId, ReplicaPlan replicas);

        /** Returns the reply, or null if it is a rejection or invalid. */
        abstract @Nullable R ifValid(Message.Reply reply);

        /** Combines the replies of enough replicas, and eventually calls {@link #end}. */
        abstract void merge(Collection<R> quorum);

        abstract O failed(Failure failure);

        private void updatePlan() {
            plan = context.plans().plan(slot, cache);
            rule = plan.rule(level);
        }

        void start() {
            updatePlan();
            id = environment.calls().open(this);
            Failure invalidLevel = plan.rejection(level);
            if (invalidLevel != null) {
                end(failed(invalidLevel));
                return;
            }
            replies.clear();
            contacted = 0;
            rejected = 0;
            int alive = context.plans().alive(plan) & plan.list(0);
            if (!rule.isMetInCurrentList(alive, plan)) {
                closeRound();
                timer = context.plans().scheduleLivenessRetry(deadlineNanos, plan, alive, this::start);
                if (timer == null) {
                    end(failed(new Failure.Unavailable(
                            rule.countedInCurrentList(alive, plan), rule.requiredInCurrentList())));
                }
                return;
            }
            query(plan.isJoint() ? alive : rule.nearest(alive, context.plans().nearest(plan), plan));
            timer = environment.timers().after(HEDGE_DELAY, this::queryRemaining);
        }

        private void queryRemaining() {
            query(context.plans().alive(plan) & plan.list(0) & ~contacted);
        }

        private void query(int indexes) {
            contacted |= indexes;
            SyncRequest request = request(id, plan);
            for (NodeId replica : nodes(indexes)) {
                environment.network().send(replica, request);
            }
        }

        private List<NodeId> nodes(int indexes) {
            List<NodeId> nodes = new ArrayList<>();
            for (int index = 0; index < plan.size(); index++) {
                if ((indexes & (1 << index)) != 0) {
                    nodes.add(plan.node(index));
                }
            }
            return nodes;
        }

        private int replied() {
            int replied = 0;
            for (NodeId node : replies.keySet()) {
                replied |= 1 << plan.indexOf(node);
            }
            return replied;
        }

        @Override
        public void onReply(NodeId from, Message.Reply reply) {
            int index = plan.indexOf(from);
            if (index < 0 || (contacted & (1 << index)) == 0) {
                return;
            }
            R valid = ifValid(reply);
            if (valid != null) {
                replies.put(from, valid);
                if (rule.isMetInCurrentList(replied(), plan)) {
                    closeRound();
                    merge(replies.values());
                }
                return;
            }
            rejection = reply instanceof SyncReply.Refused rejected
                    ? QuorumFailures.mostRelevant(rejection, rejected.failure())
                    : new Failure.StorageFailed("a replica sent an invalid key listing", Failure.Effect.NONE);
            rejected |= 1 << index;
            queryRemaining();
            if ((replied() | rejected) == contacted) {
                retryOrFail();
            }
        }

        private void retryOrFail() {
            closeRound();
            if (rejection instanceof Failure.StaleRing || rejection instanceof Failure.Overloaded) {
                timer = environment.timers().after(RETRY_DELAY, this::start);
            } else if (rejection != null) {
                end(failed(rejection));
            }
        }

        private void onTimeout() {
            end(failed(
                    rejection != null
                            ? rejection
                            : new Failure.Timeout(
                                    rule.countedInCurrentList(replied(), plan),
                                    rule.requiredInCurrentList(),
                                    Failure.Effect.NONE)));
        }

        private void closeRound() {
            environment.calls().close(id);
            if (timer != null) {
                timer.cancel();
            }
        }

        boolean hasEnded() {
            return ended;
        }

        void end(O outcome) {
            if (!ended) {
                ended = true;
                closeRound();
                deadline.cancel();
                callback.accept(outcome);
            }
        }
    }
}
