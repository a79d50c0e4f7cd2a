package io.murmur.cache.eviction;

import io.murmur.cache.eviction.ShardSample.Value;
import io.murmur.model.CacheBudget;
import io.murmur.model.CacheSettings;
import io.murmur.model.Version;
import io.murmur.model.ring.Ring;
import io.murmur.quorum.common.QuorumEnvironment;
import java.time.Duration;
import java.util.BitSet;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.DoubleBinaryOperator;
import java.util.stream.IntStream;

/** A shard's part of a cache with a budget, its own or the node's: how much there is of it, and its evictions, one at a time. On the shard's thread. */
final class BoundedCache {

    /** So many values of a cache are trusted; of fewer the looks before count as well. */
    private static final int SURE = 1000;

    /** Share of a cache that goes by age at a time, at most. */
    private static final double MAX_SHARE = 0.5;

    /** After this time over its limit, a node also evicts in partitions of which it is not the first replica. */
    private static final long PATIENCE_NANOS = Duration.ofSeconds(3).toNanos();

    /** Above this multiple of the limit, eviction is urgent and renews only the most used values. */
    private static final double URGENT = 1.5;

    /** An urgent eviction may renew this many values, or {@link #URGENT_RENEWAL_SHARE} of the capacity if that is more. */
    private static final int URGENT_RENEWALS = 1024;

    private static final double URGENT_RENEWAL_SHARE = 0.1;

    /** If no urgent eviction completes for this time, for example without a quorum, one runs without renewals. */
    private static final long STUCK_NANOS = Duration.ofSeconds(30).toNanos();

    /** A cache that is far past a budget which was lowered may grow so much while it is evicted from. */
    private static final double MAX_GROWTH = 1.1;

    /** Between two evictions by age, each of which writes to all partitions. */
    private static final long PAUSE_NANOS = Duration.ofSeconds(1).toNanos();

    /** What came in the last seconds does not go by age: it may still be on its way to other owners. */
    private static final long YOUNGEST_MILLIS = 2_000;

    /** Share of what is old that is taken to be used, at most. */
    private static final double MAX_STAYED = 0.8;

    private final QuorumEnvironment environment;
    private final Evictions evictions;
    private CacheSettings settings;

    private double entries;
    private double bytes;

    /** Of those, what may not be evicted. */
    private double fixedEntries;

    private double fixedBytes;
    private long evicted;
    private long evictedAgeMillis;

    /** When it was last found within its budget, past it, evicted from by age, and one by one. */
    private long withinNanos;

    private long pastNanos;
    private long byAgeNanos;
    private long singlyNanos;

    /** The least share of its budget that it has used. */
    private double leastUsed = Double.POSITIVE_INFINITY;

    /** Which share of what was to go by age has been used lately, and stayed. */
    private double stayed;

    /** Evictions that have not ended, and when the last one did: a sample that was begun before has values that are gone. */
    private int underWay;

    private long endedNanos;

    private boolean isUrgent;
    private boolean isRenewing;
    private int maxRenewals;

    /** When eviction became urgent, or an eviction by age last completed in all its partitions. */
    private long progressNanos;

    BoundedCache(CacheSettings settings, QuorumEnvironment environment, Evictions evictions) {
        this.settings = settings;
        this.environment = environment;
        this.evictions = evictions;
        this.withinNanos = nowNanos();
        this.endedNanos = withinNanos;
        this.byAgeNanos = withinNanos - PAUSE_NANOS;
        this.singlyNanos = withinNanos - PATIENCE_NANOS;
        this.pastNanos = singlyNanos;
    }

    CacheSettings settings() {
        return settings;
    }

    void adopt(CacheSettings changed) {
        settings = changed;
        leastUsed = Double.POSITIVE_INFINITY;
    }

    double entries() {
        return entries;
    }

    double bytes() {
        return bytes;
    }

    double fixedBytes() {
        return fixedBytes;
    }

    CacheUse use() {
        return new CacheUse(
                0, 0, 0, Math.round(entries), Math.round(bytes), evicted, evictedAgeMillis, CacheUse.Forecast.NONE);
    }

    /** Returns whether values have gone one by one of late. */
    boolean isEvictedSingly() {
        return nowNanos() - singlyNanos < PATIENCE_NANOS;
    }

    /** Returns whether eviction is urgent, or single evictions have recently failed to keep the cache within its limit. */
    boolean isBehind() {
        return isUrgent || (isEvictedSingly() && nowNanos() - pastNanos < PATIENCE_NANOS);
    }

    void measure(ShardSample.Found found) {
        List<Value> values = values(found);
        List<Value> fixed = values.stream().filter(value -> !mayEvict(value)).toList();
        // Few values count fully where many were expected: the cache has been cleared.
        double expected = Math.max(values.size(), entries / found.times());
        double weight = found.isWhole() ? 1 : Math.min(1, expected / SURE);
        DoubleBinaryOperator blend = (former, now) -> weight * found.times() * now + (1 - weight) * former;
        entries = blend.applyAsDouble(entries, values.size());
        bytes = blend.applyAsDouble(
                bytes, values.stream().mapToDouble(Value::bytes).sum());
        fixedEntries = blend.applyAsDouble(fixedEntries, fixed.size());
        fixedBytes = blend.applyAsDouble(
                fixedBytes, fixed.stream().mapToDouble(Value::bytes).sum());
    }

    /** A cache of fewer replicas than the ring may have left values here that are others' by now. */
    private List<Value> values(ShardSample.Found found) {
        Ring ring = environment.ring().current();
        return found.of(settings.name()).stream()
                .filter(value -> ring.isOwner(
                        environment.self(), ring.partitionOf(value.key().slot()), settings.replicas()))
                .toList();
    }

    /**
     * Use of the node's budget.
     *
     * @param share of the cache's own budget that is this shard's
     * @param fixed share of the room that values take which may not be evicted
     * @param restBytes of the room that they leave
     * @param evictable share of that rest which the other values take
     */
    record NodeUse(double share, double fixed, double restBytes, double evictable) {}

    /** Returns the share that is used of its own budget or of the node's, whichever is greater. */
    double used(NodeUse node) {
        boolean keepsAll = settings.budget().eviction() == CacheBudget.Eviction.NONE;
        return Math.max(ofOwnBudget(entries, bytes, node), keepsAll ? node.fixed : node.evictable);
    }

    /** Returns what a shard with this part of the partitions uses of the cache's own budget. */
    BudgetShares.Claim claim(double part) {
        return new BudgetShares.Claim(part, ofWholeBudget(entries, bytes), ofWholeBudget(fixedEntries, fixedBytes));
    }

    private double ofWholeBudget(double someEntries, double someBytes) {
        CacheBudget budget = settings.budget();
        return Math.max(someEntries / budget.maxEntries(), someBytes / budget.maxBytes());
    }

    private double ofOwnBudget(double someEntries, double someBytes, NodeUse node) {
        return ofWholeBudget(someEntries, someBytes) / node.share;
    }

    /** Returns whether writes are to be refused: what may not be evicted fills the budget, or more comes than can go one by one. */
    boolean isFull(NodeUse node) {
        return !settings.budget().eviction().isByUse()
                && (Math.max(ofOwnBudget(fixedEntries, fixedBytes, node), node.fixed) >= 1
                        || usedAlone(node) > Math.max(URGENT, MAX_GROWTH * leastUsed));
    }

    /** As {@link #used}, if other caches had evicted all that they may. */
    private double usedAlone(NodeUse node) {
        return Math.max(ofOwnBudget(entries, bytes, node), (bytes - fixedBytes) / node.restBytes);
    }

    /**
     * Evicts what is too much, if anything.
     *
     * @param sampledNanos when the sample was begun
     */
    void evict(ShardSample.Found found, long sampledNanos, NodeUse node) {
        double used = used(node);
        leastUsed = Math.min(leastUsed, usedAlone(node));
        if (used <= 1) {
            withinNanos = nowNanos();
        } else {
            pastNanos = nowNanos();
        }
        boolean isForAll = nowNanos() - withinNanos > PATIENCE_NANOS;
        if (!isUrgent) {
            progressNanos = nowNanos();
        }
        isUrgent = isForAll && used > URGENT;
        boolean isBusy = underWay > 0 || endedNanos - sampledNanos > 0;
        if (used <= EvictionChoice.MAX_USED || (isBusy && !isUrgent)) {
            return;
        }
        EvictionChoice.Sample sample =
                sample(found, node, found.isWhole() ? !isForAll : nowNanos() - withinNanos < PAUSE_NANOS);
        maxRenewals = isUrgent ? maxUrgentRenewals(sample, used) : Integer.MAX_VALUE;
        EvictionChoice choice = EvictionChoice.of(settings.budget().eviction(), sample, used, this::isOnProbation);
        BitSet slots = evictions.slots(settings, isForAll);
        if (!isBusy && !choice.singles().isEmpty()) {
            evictEach(choice.singles().stream()
                    .filter(value -> slots.get(value.key().slot()))
                    .toList());
        }
        if (choice.shareByAge() > 0 && nowNanos() - byAgeNanos >= PAUSE_NANOS && (!isRenewing || isStuck())) {
            // What has been used stays, so more has to be chosen than has to go.
            double share = Math.min(MAX_SHARE, choice.shareByAge() / (1 - stayed));
            long youngest = Version.before(environment.clock().wallMillis() - YOUNGEST_MILLIS)
                    .timestamp();
            List<Value> going = sample.oldest(share).stream()
                    .filter(value -> Long.compareUnsigned(value.timestamp(), youngest) <= 0)
                    .toList();
            evictByAge(going, slots, found);
            if (!found.isWhole() && sample.values().size() < SURE) {
                // Such samples would take many looks to show what goes now, and each look would evict again.
                double left = 1 - Math.min(sample.shareOf(going), choice.shareByAge());
                entries *= left;
                bytes *= left;
            }
        }
    }

    private boolean isStuck() {
        return nowNanos() - progressNanos > STUCK_NANOS;
    }

    /** Limits renewals so that they finish soon, and keep less than the amount by which the cache exceeds its limit. */
    private int maxUrgentRenewals(EvictionChoice.Sample sample, double used) {
        List<Value> hot = sample.values().stream()
                .filter(value -> environment.storage().uses().of(value.key()).uses() > 0)
                .toList();
        double relativeSize =
                hot.isEmpty() ? 1 : sample.shareOf(hot) * sample.values().size() / hot.size();
        double capacity = entries / used;
        return (int) Math.min(
                (URGENT - 1) * capacity / relativeSize, Math.max(URGENT_RENEWALS, URGENT_RENEWAL_SHARE * capacity));
    }

    private EvictionChoice.Sample sample(ShardSample.Found found, NodeUse node, boolean isEnough) {
        // Of the node's budget a share is used that leaves out what may not be evicted.
        boolean isOwnBudget = ofOwnBudget(entries, bytes, node) >= used(node);
        boolean isByEntries = ofOwnBudget(entries, 0, node) >= used(node);
        return new EvictionChoice.Sample(
                values(found).stream()
                        .filter(value -> isOwnBudget || mayEvict(value))
                        .toList(),
                found.ghosts().getOrDefault(settings.name(), 0),
                isEnough,
                environment.clock().wallMillis(),
                isByEntries ? value -> 1 : Value::bytes);
    }

    private boolean mayEvict(Value value) {
        return settings.budget().eviction().mayEvict(value.expiresAtMillis());
    }

    private boolean isOnProbation(Value value) {
        return environment.storage().uses().of(value.key()).isOnProbation();
    }

    private void evictEach(List<Value> values) {
        singlyNanos = nowNanos();
        if (!values.isEmpty()) {
            underWay++;
            evictions.evictEach(
                    values,
                    value -> !settings.budget().eviction().isByUse() || isOnProbation(value),
                    gone -> ended(gone, values.getLast().timestamp()));
        }
    }

    private void evictByAge(List<Value> going, BitSet ownSlots, ShardSample.Found found) {
        int[] ownOnes = going.stream()
                .mapToInt(value -> value.key().slot())
                .filter(ownSlots::get)
                .toArray();
        // The sample of a large cache may lie in one partition, whoever evicts there.
        double chosen = found.isWhole()
                ? ownOnes.length
                : found.times()
                        * going.size()
                        * ownSlots.cardinality()
                        / Math.max(1, evictions.slots(settings, true).cardinality());
        if (chosen == 0) {
            return;
        }
        long upTo = going.getLast().timestamp();
        // Of few values, few partitions have any; but ghosts are everywhere.
        boolean areFew = found.isWhole() && found.ghosts().getOrDefault(settings.name(), 0) <= entries;
        BitSet slots = areFew ? IntStream.of(ownOnes).collect(BitSet::new, BitSet::set, BitSet::or) : ownSlots;
        CacheSettings chosenBy = settings;
        Consumer<Evictions.Renewals> evictTheRest = renewals -> {
            BitSet safe = new BitSet();
            // By another budget or another policy these values may have to stay.
            if (chosenBy.equals(settings)) {
                safe.or(slots);
                safe.andNot(renewals.failedSlots());
            }
            evictions.evictByAge(settings, upTo, safe);
            if (safe.equals(slots)) {
                progressNanos = nowNanos();
            }
            stayed = (stayed + Math.min(MAX_STAYED, renewals.renewed() / chosen)) / 2;
            ended(Math.round(chosen * safe.cardinality() / slots.cardinality()) - renewals.renewed(), upTo);
        };
        byAgeNanos = nowNanos();
        underWay++;
        if (isStuck()) {
            evictTheRest.accept(new Evictions.Renewals(0, new BitSet()));
        } else {
            boolean isMainQueue = settings.budget().eviction() == CacheBudget.Eviction.LFU
                    && EvictionChoice.areOfMainQueue(going, this::isOnProbation);
            isRenewing = true;
            evictions.renewUsed(settings, upTo, slots, isMainQueue, () -> maxRenewals, renewals -> {
                isRenewing = false;
                evictTheRest.accept(renewals);
            });
        }
    }

    private void ended(long gone, long timestamp) {
        underWay--;
        endedNanos = nowNanos();
        if (gone > 0) {
            evicted += gone;
            evictedAgeMillis = Math.max(
                    1, environment.clock().wallMillis() - new Version(timestamp, environment.self()).wallMillis());
        }
    }

    private long nowNanos() {
        return environment.clock().monotonicNanos();
    }
}
