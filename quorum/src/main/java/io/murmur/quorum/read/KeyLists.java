package io.murmur.quorum.read;

import io.murmur.cluster.Timers.Timer;
import io.murmur.cluster.message.PeerCalls;
import io.murmur.cluster.message.SyncReply;
import io.murmur.cluster.message.SyncReply.Head;
import io.murmur.cluster.message.SyncReply.HeadsAre;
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
 * Lists of a cache's keys, made by its owners: asks as many owners of their partition as a read of one of them would, and writes what they say. So a key whose write
 * was acknowledged at QUORUM before is in what is listed at QUORUM, and one whose deletion was is not.
 *
 * <p>While a partition moves, the owners are asked and not those who are yet to be: a write is acknowledged in both lists, and who catches up
 * may hold what has been deleted since it was an owner before. Owners refuse whoever sees the partition otherwise; then, and when they are
 * too busy, all are asked again a little later, by the ring of then.
 */
public final class KeyLists {

    private static final Duration PAUSE = Duration.ofMillis(20);
    /** After so long without an answer the owners that were not asked are asked as well. */
    private static final Duration HEDGE = Duration.ofMillis(250);

    private final CallContext context;
    private final QuorumEnvironment environment;
    private final QuorumSettings settings;
    private final BiConsumer<ClientRequest, Consumer<ClientReply>> reads;

    /** @param reads coordinates a read, and replies exactly once */
    public KeyLists(CallContext context, BiConsumer<ClientRequest, Consumer<ClientReply>> reads) {
        this.reads = reads;
        this.context = context;
        this.environment = context.environment();
        this.settings = context.settings();
    }

    public void list(KeysCall call, Consumer<KeysOutcome> then) {
        CacheSettings cache = settings.caches().get(call.cache());
        Level level = call.level() != null ? call.level() : cache == null ? Level.ONE : cache.readLevel();
        if (cache == null) {
            then.accept(new KeysOutcome.Failed(QuorumFailures.unknownCache(call.cache())));
        } else if (level.equals(Level.ANY)) {
            then.accept(
                    new KeysOutcome.Failed(new Failure.BadRequest("level ANY is for writes; read at ONE or above")));
        } else if (mayBeForgotten(call.changedSinceMillis())) {
            then.accept(new KeysOutcome.Page(List.of(ClearMark.ofForgottenDeletions(call.cache())), null));
        } else {
            new Listing(call, cache, level, then).begin();
        }
    }

    /** Returns whether owners may have purged the tombstones of deletions since then. */
    private boolean mayBeForgotten(long sinceMillis) {
        long rememberedMillis = settings.forgottenAfter()
                .minus(settings.maxClockDrift().multipliedBy(2))
                .toMillis();
        return sinceMillis > 0 && sinceMillis < environment.clock().wallMillis() - rememberedMillis;
    }

    private static Key mark(KeysCall call) {
        return ClearMark.key(call.cache(), call.firstSlot(), call.lastSlot());
    }

    /** One call. */
    private final class Listing implements PeerCalls.Asker {
        private final KeysCall call;
        private final CacheSettings cache;
        private final Level level;
        private final Consumer<KeysOutcome> then;
        private final Timer deadline;

        private long id;
        private ReplicaPlan placement;
        private QuorumRule requirement;
        private int asked;
        private int refused;
        private final Map<NodeId, HeadsAre> pages = new HashMap<>();
        private @Nullable Failure refusal;
        private @Nullable Timer next;
        private boolean ended;

        Listing(KeysCall call, CacheSettings cache, Level level, Consumer<KeysOutcome> then) {
            this.call = call;
            this.cache = cache;
            this.level = level;
            this.then = then;
            place();
            long leftNanos =
                    Math.max(0, call.deadlineNanos() - environment.clock().monotonicNanos());
            this.deadline = environment.timers().after(Duration.ofNanos(leftNanos), this::late);
        }

        private void place() {
            placement = context.plans().placement(call.firstSlot(), cache.replicas());
            requirement = placement.requirement(level);
        }

        void begin() {
            place();
            id = environment.calls().open(this);
            pages.clear();
            asked = 0;
            refused = 0;
            int alive = context.plans().alive(placement) & placement.list(0);
            if (!requirement.isMetByOwners(alive, placement)) {
                forget();
                next = context.plans().whenOwnersMayBeBack(call.deadlineNanos(), placement, alive, this::begin);
                if (next == null) {
                    end(new KeysOutcome.Failed(new Failure.Unavailable(
                            requirement.countedOwners(alive, placement), requirement.requiredOwners())));
                }
                return;
            }
            ask(
                    placement.isJoint()
                            ? alive
                            : requirement.nearest(alive, context.plans().nearest(placement), placement));
            next = environment.timers().after(HEDGE, this::askAll);
        }

        private void askAll() {
            ask(context.plans().alive(placement) & placement.list(0) & ~asked);
        }

        private void ask(int places) {
            asked |= places;
            SyncRequest.Heads request = new SyncRequest.Heads(
                    id,
                    placement.epoch(),
                    call.deadlineNanos(),
                    placement.partition(),
                    cache.name(),
                    call.firstSlot(),
                    call.lastSlot(),
                    call.after(),
                    call.most(),
                    call.changedSinceMillis());
            for (NodeId owner : nodes(places)) {
                environment.network().send(owner, request);
            }
        }

        private List<NodeId> nodes(int places) {
            List<NodeId> nodes = new ArrayList<>();
            for (int place = 0; place < placement.size(); place++) {
                if ((places & (1 << place)) != 0) {
                    nodes.add(placement.node(place));
                }
            }
            return nodes;
        }

        private int answered() {
            int answered = 0;
            for (NodeId node : pages.keySet()) {
                answered |= 1 << placement.placeOf(node);
            }
            return answered;
        }

        @Override
        public void answered(NodeId from, Message.Reply reply) {
            int place = placement.placeOf(from);
            if (place < 0 || (asked & (1 << place)) == 0) {
                return;
            }
            if (reply instanceof HeadsAre page && isUsable(page)) {
                pages.put(from, page);
                observe(page);
                if (requirement.isMetByOwners(answered(), placement)) {
                    merge();
                }
                return;
            }
            refusal = reply instanceof SyncReply.Refused refused
                    ? QuorumFailures.telling(refusal, refused.failure())
                    : new Failure.StorageFailed("an owner answered oddly", Failure.Effect.NONE);
            refused |= 1 << place;
            askAll();
            if ((answered() | refused) == asked) {
                again();
            }
        }

        /** What this node stamps from now on is above what it has listed: whoever deletes that need not do so twice. */
        private void observe(HeadsAre page) {
            for (Head head : page.heads()) {
                if (context.hybridClock().millisTooFarAhead(head.version()) <= 0) {
                    context.hybridClock().observe(head.version());
                }
            }
        }

        private void merge() {
            forget();
            MergedHeads merged = MergedHeads.of(pages.values());
            if (call.changedSinceMillis() == 0) {
                resolveLocks(merged.live(environment.clock().wallMillis()), merged.locked());
            } else {
                end(merged.changed(mark(call), call.changedSinceMillis()));
            }
        }

        /**
         * Reads the locked keys, and ends with the page less those that have no value. A transaction also locks absent
         * keys, and it is acknowledged before its locks are released, so only a read shows whether such a key exists.
         */
        private void resolveLocks(KeysOutcome.Page page, List<Key> locked) {
            if (locked.isEmpty()) {
                end(page);
                return;
            }
            Set<Key> live = new LinkedHashSet<>(page.live());
            Set<Key> unresolved = new HashSet<>(locked);
            for (Key key : locked) {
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
                            if (unresolved.isEmpty()) {
                                end(new KeysOutcome.Page(List.copyOf(live), page.last()));
                            }
                        });
            }
        }

        /** A page that has more has a last key to go on from. */
        private boolean isUsable(HeadsAre page) {
            return !page.more() || !page.heads().isEmpty();
        }

        private void again() {
            forget();
            if (refusal instanceof Failure.StaleRing || refusal instanceof Failure.Overloaded) {
                next = environment.timers().after(PAUSE, this::begin);
            } else if (refusal != null) {
                end(new KeysOutcome.Failed(refusal));
            }
        }

        private void late() {
            end(new KeysOutcome.Failed(
                    refusal != null
                            ? refusal
                            : new Failure.Timeout(
                                    requirement.countedOwners(answered(), placement),
                                    requirement.requiredOwners(),
                                    Failure.Effect.NONE)));
        }

        private void forget() {
            environment.calls().close(id);
            if (next != null) {
                next.cancel();
            }
        }

        private void end(KeysOutcome outcome) {
            if (!ended) {
                ended = true;
                forget();
                deadline.cancel();
                then.accept(outcome);
            }
        }
    }
}
