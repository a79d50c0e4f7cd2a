package io.murmur.quorum.read;

import io.murmur.cluster.Timers.Timer;
import io.murmur.cluster.message.PeerCalls;
import io.murmur.cluster.message.SyncReply;
import io.murmur.cluster.message.SyncReply.Head;
import io.murmur.cluster.message.SyncReply.HeadsReply;
import io.murmur.cluster.message.SyncRequest;
import io.murmur.model.CacheSettings;
import io.murmur.model.ClearMark;
import io.murmur.model.Key;
import io.murmur.model.Level;
import io.murmur.model.NodeId;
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
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Lists a cache's keys by querying as many replicas of a partition as a read would, and merging their pages. A listing
 * at QUORUM therefore reflects every write and delete that was acknowledged at QUORUM before it.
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

    public void list(KeysCall call, Consumer<KeysOutcome> callback) {
        CacheSettings cache = settings.caches().get(call.cache());
        Level level = call.level() != null ? call.level() : cache == null ? Level.ONE : cache.readLevel();
        if (cache == null) {
            callback.accept(new KeysOutcome.Failed(QuorumFailures.unknownCache(call.cache())));
        } else if (level.equals(Level.ANY)) {
            callback.accept(
                    new KeysOutcome.Failed(new Failure.BadRequest("level ANY is for writes; read at ONE or above")));
        } else if (mayHavePurgedTombstones(call.changedSinceMillis())) {
            callback.accept(new KeysOutcome.Page(List.of(ClearMark.purgedTombstonesKey(call.cache())), null));
        } else {
            new Listing(call, cache, level, callback).start();
        }
    }

    /** Returns whether replicas may have purged tombstones written after {@code sinceMillis}. */
    private boolean mayHavePurgedTombstones(long sinceMillis) {
        long retentionMillis = settings.minPurgeAge()
                .minus(settings.maxClockDrift().multipliedBy(2))
                .toMillis();
        return sinceMillis > 0 && sinceMillis < environment.clock().wallMillis() - retentionMillis;
    }

    private static Key clearMarkKey(KeysCall call) {
        return ClearMark.key(call.cache(), call.firstSlot(), call.lastSlot());
    }

    /** One listing in flight. */
    private final class Listing implements PeerCalls.ReplyHandler {
        private final KeysCall call;
        private final CacheSettings cache;
        private final Level level;
        private final Consumer<KeysOutcome> callback;
        private final Timer deadline;

        private long id;
        private ReplicaPlan plan;
        private QuorumRule rule;
        private int contacted;
        private int rejected;
        private final Map<NodeId, HeadsReply> pages = new HashMap<>();
        private @Nullable Failure rejection;
        private @Nullable Timer timer;
        private boolean ended;

        Listing(KeysCall call, CacheSettings cache, Level level, Consumer<KeysOutcome> callback) {
            this.call = call;
            this.cache = cache;
            this.level = level;
            this.callback = callback;
            updatePlan();
            long remainingNanos =
                    Math.max(0, call.deadlineNanos() - environment.clock().monotonicNanos());
            this.deadline = environment.timers().after(Duration.ofNanos(remainingNanos), this::onTimeout);
        }

        private void updatePlan() {
            plan = context.plans().plan(call.firstSlot(), cache);
            rule = plan.rule(level);
        }

        void start() {
            updatePlan();
            id = environment.calls().open(this);
            Failure invalidLevel = plan.rejection(level);
            if (invalidLevel != null) {
                end(new KeysOutcome.Failed(invalidLevel));
                return;
            }
            pages.clear();
            contacted = 0;
            rejected = 0;
            int alive = context.plans().alive(plan) & plan.list(0);
            if (!rule.isMetInCurrentList(alive, plan)) {
                closeRound();
                timer = context.plans().scheduleLivenessRetry(call.deadlineNanos(), plan, alive, this::start);
                if (timer == null) {
                    end(new KeysOutcome.Failed(new Failure.Unavailable(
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
            SyncRequest.Heads request = new SyncRequest.Heads(
                    id,
                    plan.epoch(),
                    call.deadlineNanos(),
                    plan.partition(),
                    cache.name(),
                    call.firstSlot(),
                    call.lastSlot(),
                    call.after(),
                    call.limit(),
                    call.changedSinceMillis());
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
            for (NodeId node : pages.keySet()) {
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
            if (reply instanceof HeadsReply page && isUsable(page)) {
                pages.put(from, page);
                observe(page);
                if (rule.isMetInCurrentList(replied(), plan)) {
                    merge();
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

        /** Advances the hybrid clock past the listed versions, so that deleting a listed key needs no restamp. */
        private void observe(HeadsReply page) {
            for (Head head : page.heads()) {
                if (context.hybridClock().millisTooFarAhead(head.version()) <= 0) {
                    context.hybridClock().observe(head.version());
                }
            }
        }

        private void merge() {
            closeRound();
            MergedKeyListing merged = MergedKeyListing.of(pages.values());
            if (call.changedSinceMillis() == 0) {
                KeysOutcome.Page page = merged.live(environment.clock().wallMillis());
                List<Key> toRead = merged.keysToRead();
                if (toRead.isEmpty()) {
                    end(page);
                } else {
                    Set<Key> live = new LinkedHashSet<>(page.live());
                    removeAbsent(live, toRead.stream().filter(live::contains).toList(), page.last());
                }
            } else {
                end(merged.changed(clearMarkKey(call), call.changedSinceMillis()));
            }
        }

        /**
         * Reads the keys that are locked or have tags, removes those without a value from the page, and completes the
         * listing. A transaction also locks absent keys, and it is acknowledged before its locks are released, so only
         * a read shows whether such a key exists.
         */
        private void removeAbsent(Set<Key> live, List<Key> toRead, @Nullable Key last) {
            if (toRead.isEmpty()) {
                end(new KeysOutcome.Page(List.copyOf(live), last));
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
                            if (unresolved.isEmpty() && !ended) {
                                removeAbsent(live, toRead.subList(batch.size(), toRead.size()), last);
                            }
                        });
            }
        }

        /** Returns whether a page is valid: a partial page needs a last key to resume from. */
        private boolean isUsable(HeadsReply page) {
            return !page.more() || !page.heads().isEmpty();
        }

        private void retryOrFail() {
            closeRound();
            if (rejection instanceof Failure.StaleRing || rejection instanceof Failure.Overloaded) {
                timer = environment.timers().after(RETRY_DELAY, this::start);
            } else if (rejection != null) {
                end(new KeysOutcome.Failed(rejection));
            }
        }

        private void onTimeout() {
            end(new KeysOutcome.Failed(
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

        private void end(KeysOutcome outcome) {
            if (!ended) {
                ended = true;
                closeRound();
                deadline.cancel();
                callback.accept(outcome);
            }
        }
    }
}
