package io.murmur.engine.feed;

import io.murmur.model.CacheSettings;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.RangeTombstone;
import io.murmur.model.Version;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.peer.TrackingMessage;
import io.murmur.peer.TrackingMessage.Change;
import io.murmur.peer.TrackingMessage.Purpose;
import io.murmur.quorum.plan.QuorumRule;
import io.murmur.quorum.plan.ReplicaPlan;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Tracks changed keys for this node's client-side caches or change-feed consumers. Notifies its listener as soon as no
 * read can miss a change, usually once. For change feeds it can also {@link #read} the new values.
 *
 * <p>Coordinators cannot send these notifications: one may fail during a write that hints or repair complete later. A
 * notification must not be early either, or the client would read and cache the stale value again.
 *
 * <p>So each replica reports every change that it stores ({@link ChangeReporter}). The listener is notified when the
 * replicas that have not reported a change are too few to serve a read at the cache's level. Any read then either
 * precedes the notification or sees the change. If that takes longer than {@link #REPORT_RETENTION}, for example
 * because a replica is down, the listener is notified anyway, and again for each replica that reports later.
 *
 * <p>For client-side caches, a notified version is remembered until all replicas have reported it, for about
 * {@link #SILENCE_TIMEOUT} at most. The report of a slow replica would otherwise look like a new change.
 *
 * <p>A clear writes one range tombstone per partition, but the listener is notified only once. If this node coordinates
 * the clear, the notification comes when the clear ends, or at the latest after {@link #SILENCE_TIMEOUT}. Otherwise it
 * comes when no read can miss any of the range tombstones, or at the latest after {@link #REPORT_RETENTION}.
 *
 * <p>Reports are numbered. If one is missing, or a replica is silent for {@link #SILENCE_TIMEOUT} or resumes reporting,
 * the listener is notified that any key may have changed. This bounds how long a client caches a stale value.
 *
 * <p>Confined to the control thread.
 */
public final class ChangeTracker {

    /** Maximum time without a report from a replica, which is polled every {@link #POLL_INTERVAL}. */
    static final Duration SILENCE_TIMEOUT = Duration.ofSeconds(3);

    private static final Duration POLL_INTERVAL = Duration.ofMillis(500);

    private static final Duration TICK_INTERVAL = Duration.ofMillis(100);

    /** Nodes that do not reply to a new subscription within this time are treated as down. */
    private static final Duration SUBSCRIBE_TIMEOUT = Duration.ofSeconds(1);

    /** How long the reports of a key are retained. */
    static final Duration REPORT_RETENTION = Duration.ofSeconds(1);

    /** The range tombstones of one cache that have taken effect since the given monotonic time. */
    private record PendingClear(long sinceNanos, Set<Key> rangeTombstones) {}

    /** Receives change notifications on the control thread. */
    public interface Listener {

        /** Called when keys were written or deleted. Each change has a version that no read can miss. */
        void changed(List<Change> changes);

        /** Called when a cache was cleared. */
        void cleared(String cache);

        /** Called when reports may have been lost, so that any key may have changed. */
        void lost();

        /** Called when values have expired. Only change-feed trackers call this. */
        default void expired(List<Key> keys) {}

        /** Called for each change that a replica reports, even if reads can still miss it. */
        default void reported(NodeId replica, Change change, ReplicaPlan plan) {}
    }

    private final FeedEnvironment environment;
    private final boolean isForChangeFeed;
    private final Set<String> caches = new TreeSet<>();
    private final ReportSubscription subscription;
    private final List<Runnable> waiting = new ArrayList<>();
    private final SequencedMap<Key, KeyReports> reports = new LinkedHashMap<>();
    private final ReportedReads reads;

    /** The clears of which the listener has not been notified yet, by cache name. */
    private final Map<String, PendingClear> clears = new LinkedHashMap<>();

    /** The cache of each clear that this node is coordinating. */
    private final List<String> ownClears = new ArrayList<>();

    /** The last write of each range tombstone that this node has coordinated, even while nothing was tracked. */
    private final Map<Key, Written> ownRangeTombstones = new HashMap<>();

    private @Nullable SharedPlans plans;
    private Listener listener = new Listener() {
        @Override
        public void changed(List<Change> changes) {}

        @Override
        public void cleared(String cache) {}

        @Override
        public void lost() {}
    };

    private long reportsReceived;
    private long cellBytes;
    private long maxCellBytes;
    private long subscribedNanos;
    private boolean isOpen;
    private boolean isResubscribing;
    private boolean isTicking;

    /**
     * Creates an idle tracker.
     *
     * @param isForChangeFeed true for change feeds, which read at QUORUM and need expiry notifications; false for
     *     client-side caches, which read at the cache's level and know each TTL
     */
    public ChangeTracker(FeedEnvironment environment, boolean isForChangeFeed) {
        this(environment, isForChangeFeed ? Purpose.CHANGE_FEED : Purpose.CLIENT_TRACKING);
    }

    ChangeTracker(FeedEnvironment environment, Purpose purpose) {
        this.environment = environment;
        this.isForChangeFeed = purpose != Purpose.CLIENT_TRACKING;
        this.subscription = new ReportSubscription(environment, purpose);
        this.reads = new ReportedReads(environment, subscription, reports);
    }

    /** Sets the total size of the cells retained for {@link #read}, which is 0 at first. */
    void setMaxCellBytes(long bytes) {
        maxCellBytes = bytes;
    }

    public void setListener(Listener newListener) {
        listener = newListener;
    }

    /**
     * Tracks a cache until {@link #stop}.
     *
     * @param callback runs once all later changes are certain to be reported
     */
    public void track(String cache, Runnable callback) {
        if (isOpen && caches.contains(cache)) {
            callback.run();
            return;
        }
        waiting.add(callback);
        if (caches.add(cache)) {
            subscribe();
        }
    }

    /** Stops tracking all caches, and runs any pending callbacks. */
    public void stop() {
        caches.clear();
        subscription.reset();
        clearReports();
        clears.clear();
        isOpen = false;
        isResubscribing = false;
        runWaiting();
    }

    /** Starts a new subscription, because the cache list of an existing one cannot change. */
    private void subscribe() {
        isResubscribing |= isOpen;
        isOpen = false;
        subscription.reset();
        subscribedNanos = environment.clock().monotonicNanos();
        poll();
        if (!isTicking) {
            isTicking = true;
            scheduleTick();
        }
    }

    private void poll() {
        subscription.poll(List.copyOf(caches), List.of());
    }

    /** Returns the number of shards, on all nodes, that reply to a poll. */
    int reportingShards() {
        return subscription.size();
    }

    /** Reads all recently changed keys at QUORUM, with a single poll of the replicas. */
    void read(Consumer<ReportedReads.Values> callback) {
        reads.await(subscription.nextPoll(), callback);
        poll();
    }

    // ---- reports from replicas

    /** Processes a replica's change report. */
    public void receive(NodeId from, TrackingMessage.Changes report) {
        ReportSubscription.Order order = subscription.accept(from, report);
        if (order == ReportSubscription.Order.FOREIGN || order == ReportSubscription.Order.STALE) {
            return;
        }
        if (order == ReportSubscription.Order.AFTER_GAP || (order == ReportSubscription.Order.FIRST && isOpen)) {
            invalidateAll();
        }
        reportsReceived++;
        recordChanges(from, report.changes());
        if (!report.expired().isEmpty()) {
            listener.expired(report.expired());
        }
        if (!isOpen && haveAllReplied()) {
            onSubscribed();
        }
        reads.onReport(report.asOf(), reportsReceived);
    }

    /** Returns whether every live node is sending change reports to this tracker. */
    boolean areAllReporting() {
        return isOpen && haveAllReplied();
    }

    /** Returns the time before which the reporting nodes have reported every change that they stored. */
    long reportedUntilMillis() {
        return subscription.reportedUntilMillis();
    }

    /**
     * Returns whether at most half of the nodes are sending change reports, in which case this tracker may miss writes
     * that the others accept.
     */
    boolean isIsolated() {
        Ring ring = environment.rings().get();
        return isOpen
                && ring != null
                && 2
                                * ring.participants().stream()
                                        .filter(member -> subscription.areAllShardsReporting(member.id()))
                                        .count()
                        <= ring.participants().size();
    }

    private boolean haveAllReplied() {
        Ring ring = environment.rings().get();
        return ring != null
                && ring.participants().stream()
                        .map(Member::id)
                        .allMatch(node -> environment.isDown().test(node) || subscription.areAllShardsReporting(node));
    }

    private void onSubscribed() {
        isOpen = true;
        if (isResubscribing) {
            isResubscribing = false;
            invalidateAll();
        }
        runWaiting();
    }

    private void runWaiting() {
        List<Runnable> all = List.copyOf(waiting);
        waiting.clear();
        all.forEach(Runnable::run);
    }

    /** Discards all reports and notifies the listener that changes may have been missed. */
    private void invalidateAll() {
        clearReports();
        listener.lost();
    }

    private void clearReports() {
        reports.clear();
        cellBytes = 0;
    }

    private void recordChanges(NodeId from, List<Change> changes) {
        List<Change> notifications = new ArrayList<>();
        long now = environment.clock().monotonicNanos();
        for (Change change : changes) {
            KeyReports keyReports = reportsOf(change.key(), now);
            if (keyReports == null) {
                continue;
            }
            listener.reported(from, change, keyReports.plan());
            if (keyReports.newestPending() == null && keyReports.needsNotification(change.version())) {
                restartRetention(change.key(), keyReports, now);
            }
            // Retain no cell until the subscription is established, because lost reports go unnoticed until then.
            boolean retainsCell = isOpen && cellBytes < maxCellBytes;
            cellBytes -= keyReports.cellBytes();
            keyReports.add(from, change.version(), retainsCell ? change.stored() : null, reportsReceived);
            cellBytes += keyReports.cellBytes();
            Version versionToNotify =
                    keyReports.newestPending() == null ? null : versionToNotify(change.key(), keyReports);
            if (versionToNotify != null) {
                markNotified(change.key(), keyReports, versionToNotify, now);
                notifications.add(new Change(change.key(), versionToNotify));
            }
        }
        notifyListener(notifications);
    }

    private void markNotified(Key key, KeyReports keyReports, Version version, long nowNanos) {
        keyReports.markNotified(version, nowNanos);
        restartRetention(key, keyReports, nowNanos);
    }

    /**
     * Retains a key's reports for another {@link #REPORT_RETENTION}, because discarding some reports of a change causes
     * a second notification. Does nothing for change feeds, whose reports contain cells and take more memory.
     */
    private void restartRetention(Key key, KeyReports keyReports, long nowNanos) {
        if (!isForChangeFeed) {
            keyReports.restartRetention(nowNanos);
            reports.putLast(key, keyReports);
        }
    }

    /** Returns the reports of a key, creating the entry if needed. May return null while this node has no ring. */
    private @Nullable KeyReports reportsOf(Key key, long nowNanos) {
        KeyReports keyReports = reports.get(key);
        Ring ring = environment.rings().get();
        if (ring == null || (keyReports != null && keyReports.isPlannedFor(ring))) {
            return keyReports;
        }
        CacheSettings cache = environment.caches().getIncludingClosed(RangeTombstone.cacheOf(key.cache()));
        ReplicaPlan plan = plan(ring, key, cache == null ? ring.replicas() : cache.replicas());
        if (keyReports == null) {
            keyReports = new KeyReports(nowNanos, plan);
            reports.put(key, keyReports);
        }
        keyReports.replan(plan);
        return keyReports;
    }

    private void notifyListener(List<Change> all) {
        List<Change> keyChanges = new ArrayList<>(all.size());
        for (Change change : all) {
            if (!RangeTombstone.isKey(change.key())) {
                keyChanges.add(change);
            } else if (!isCoveredByOwnClear(change)) {
                addToClear(change.key());
            }
        }
        if (!keyChanges.isEmpty()) {
            listener.changed(keyChanges);
        }
    }

    /**
     * Returns whether a range tombstone needs no notification, because it is not newer than one that this node has
     * written for a clear, and no read can miss that write.
     */
    private boolean isCoveredByOwnClear(Change change) {
        Written own = ownRangeTombstones.get(change.key());
        return own != null && !change.version().isAfter(own.version()) && !mayBeMissed(own);
    }

    private void addToClear(Key rangeTombstone) {
        String cache = RangeTombstone.cacheOf(rangeTombstone.cache());
        PendingClear clear = clears.computeIfAbsent(
                cache, ignored -> new PendingClear(environment.clock().monotonicNanos(), new HashSet<>()));
        clear.rangeTombstones().add(rangeTombstone);
        Ring ring = environment.rings().get();
        if (ring != null && clear.rangeTombstones().size() >= ring.partitions() && !ownClears.contains(cache)) {
            notifyClear(cache);
        }
    }

    private void notifyClear(String cache) {
        if (clears.remove(cache) != null) {
            listener.cleared(cache);
        }
    }

    /** Returns the newest version that no read can miss, or null if the listener already knows it. */
    private @Nullable Version versionToNotify(Key key, KeyReports keyReports) {
        CacheSettings cache = environment.caches().getIncludingClosed(RangeTombstone.cacheOf(key.cache()));
        if (cache == null) {
            return null;
        }
        ReplicaPlan plan = keyReports.plan();
        QuorumRule read = plan.rule(isForChangeFeed ? Consistency.QUORUM : cache.readLevel());
        QuorumRule regionalRead = isForChangeFeed ? read : plan.rule(cache.readLevel(true));
        Version versionToNotify = null;
        for (int i = 0; i < keyReports.size(); i++) {
            Version version = keyReports.version(i);
            if (keyReports.needsNotification(version)
                    && (versionToNotify == null || version.isAfter(versionToNotify))) {
                int behind = replicasWithout(keyReports, version, plan);
                if (!read.isMetBy(behind, plan) && !regionalRead.isMetBy(behind, plan)) {
                    versionToNotify = version;
                }
            }
        }
        return versionToNotify;
    }

    /** Returns a bit mask of the reachable replicas that may not store the version yet. */
    private int replicasWithout(KeyReports keyReports, Version version, ReplicaPlan plan) {
        int mask = 0;
        for (int index = 0; index < plan.size(); index++) {
            NodeId replica = plan.node(index);
            if (!keyReports.hasReported(replica, version) && (!isOpen || subscription.isAnyShardReporting(replica))) {
                mask |= 1 << index;
            }
        }
        return mask;
    }

    private ReplicaPlan plan(Ring ring, Key key, int replicas) {
        if (plans == null || !plans.isFor(ring)) {
            plans = new SharedPlans(ring, environment.self());
        }
        return plans.of(key.slot(), ring.replication(RangeTombstone.cacheOf(key.cache()), replicas));
    }

    /**
     * A write that this node has coordinated.
     *
     * @param replicas number of replicas known to store it
     */
    public record Written(Key key, Version version, int replicas) {}

    /** Records completed writes, so that this node's clients can be notified before the writer gets its reply. */
    public void written(List<Written> writes) {
        if (!isOpen) {
            return;
        }
        List<Change> notifications = new ArrayList<>();
        long now = environment.clock().monotonicNanos();
        for (Written write : writes) {
            KeyReports keyReports = mayBeMissed(write) ? null : reportsOf(write.key(), now);
            if (keyReports != null && keyReports.needsNotification(write.version())) {
                markNotified(write.key(), keyReports, write.version(), now);
                notifications.add(new Change(write.key(), write.version()));
            }
        }
        notifyListener(notifications);
    }

    /**
     * Records that this node starts coordinating a clear. The listener is notified only when the clear ends, because a
     * clear that races with a write may clear a partition twice.
     */
    public void clearStarted(String cache) {
        ownClears.add(cache);
    }

    /**
     * Records that a clear that this node coordinates has completed in one partition. The replicas' reports of that
     * write then cause no further notification, however late they arrive.
     */
    public void partitionCleared(Written rangeTombstone) {
        written(List.of(rangeTombstone));
        ownRangeTombstones.put(rangeTombstone.key(), rangeTombstone);
    }

    /**
     * Records that a clear that this node coordinates has succeeded or failed. Notifies the listener if any partition
     * was cleared.
     */
    public void clearEnded(String cache) {
        ownClears.remove(cache);
        // Forget the caches that have been dropped.
        ownRangeTombstones
                .keySet()
                .removeIf(key -> environment.caches().get(RangeTombstone.cacheOf(key.cache())) == null);
        notifyClear(cache);
    }

    /** Returns whether a read at the cache's level could miss the write, also for a client at LOCAL_SERIAL. */
    private boolean mayBeMissed(Written write) {
        CacheSettings cache =
                environment.caches().get(RangeTombstone.cacheOf(write.key().cache()));
        Ring ring = environment.rings().get();
        if (cache == null || ring == null || !caches.contains(cache.name())) {
            return true;
        }
        ReplicaPlan plan = plan(ring, write.key(), cache.replicas());
        return plan.isJoint()
                || plan.size() - write.replicas()
                        >= plan.rule(cache.readLevel(true)).requiredInCurrentList();
    }

    // ---- periodic work

    private void scheduleTick() {
        environment.timers().after(TICK_INTERVAL, this::tick);
    }

    private void tick() {
        if (caches.isEmpty()) {
            isTicking = false;
            return;
        }
        scheduleTick();
        long now = environment.clock().monotonicNanos();
        if (!isOpen && now - subscribedNanos > SUBSCRIBE_TIMEOUT.toNanos()) {
            onSubscribed();
        }
        if (subscription.removeSilent(now - SILENCE_TIMEOUT.toNanos()) && isOpen) {
            invalidateAll();
        }
        expireReports(now);
        clears.entrySet().stream()
                .filter(clear -> now - clear.getValue().sinceNanos()
                        >= (ownClears.contains(clear.getKey()) ? SILENCE_TIMEOUT : REPORT_RETENTION).toNanos())
                .map(Map.Entry::getKey)
                .toList()
                .forEach(this::notifyClear);
        if (!isOpen || !subscription.hasPolledWithin(POLL_INTERVAL)) {
            poll();
        }
    }

    /**
     * Discards reports older than {@link #REPORT_RETENTION}, and notifies the listener of any changes still pending in
     * them.
     */
    private void expireReports(long now) {
        List<Change> overdue = new ArrayList<>();
        Map<Key, KeyReports> retained = new LinkedHashMap<>();
        Iterator<Map.Entry<Key, KeyReports>> eldest = reports.entrySet().iterator();
        while (eldest.hasNext()) {
            Map.Entry<Key, KeyReports> entry = eldest.next();
            KeyReports keyReports = entry.getValue();
            if (keyReports.ageNanos(now) < REPORT_RETENTION.toNanos()) {
                break;
            }
            eldest.remove();
            cellBytes -= keyReports.cellBytes();
            Version newest = keyReports.newestPending();
            if (newest != null) {
                overdue.add(new Change(entry.getKey(), newest));
            } else if (!isForChangeFeed && awaitsSlowReplica(keyReports, now)) {
                retained.put(entry.getKey(), keyReports);
            }
        }
        retained.forEach((key, keyReports) -> restartRetention(key, keyReports, now));
        notifyListener(overdue);
    }

    /** Returns whether a reachable replica has yet to report a version of which the listener was recently notified. */
    private boolean awaitsSlowReplica(KeyReports keyReports, long nowNanos) {
        Version notified = keyReports.notifiedAfter(nowNanos - SILENCE_TIMEOUT.toNanos());
        return notified != null && replicasWithout(keyReports, notified, keyReports.plan()) != 0;
    }
}
