package io.murmur.cache.feed;

import io.murmur.cluster.Network;
import io.murmur.cluster.Timers;
import io.murmur.cluster.message.TrackingMessage;
import io.murmur.cluster.message.TrackingMessage.Change;
import io.murmur.model.CacheSettings;
import io.murmur.model.ClearMark;
import io.murmur.model.Clock;
import io.murmur.model.Key;
import io.murmur.model.Level;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.model.ring.Caches;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.quorum.plan.QuorumRule;
import io.murmur.quorum.plan.ReplicaPlan;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Tracker of changes to keys whose values clients of this node keep or follow. It tells of each change as soon as no read can miss it, and of most changes once. For followers it can also {@link #read} what has changed.
 *
 * <p><b>The problem.</b> A client that keeps a value must hear when it is old. But any node may coordinate the write, and die in the midst of it; hints and repairs then bring
 * it to the owners. And a client that is told too early reads the old value once more, and keeps that.
 *
 * <p><b>The idea.</b> Each owner reports every cell that it takes ({@link ChangeReporter}). A change is told when the owners that have not reported it are too few for a read at the
 * cache's level. So of two reads one was before, and its client is told behind its answer; the other finds the change. Where that takes longer than {@link #SETTLING}, as when an
 * owner is away, it is told then, and once more for each owner that comes later.
 *
 * <p><b>What may be lost.</b> Reports are numbered. When one is missing, when an owner has said nothing for {@link #SILENCE}, and when one is heard of again, clients are told that
 * anything may have changed. So nobody keeps an old value for longer than that. On the control thread.
 */
public final class ChangeTracker {

    /** Longest time without a word from an owner that is asked every {@link #ASK_EVERY}. */
    static final Duration SILENCE = Duration.ofSeconds(3);

    private static final Duration ASK_EVERY = Duration.ofMillis(500);

    private static final Duration LOOK_EVERY = Duration.ofMillis(100);

    /** Owners that have not answered by then are taken to be away. */
    private static final Duration OPENING = Duration.ofSeconds(1);

    /** So long the reports of a key are kept. */
    static final Duration SETTLING = Duration.ofSeconds(1);

    /** Of cells that are kept for {@link #read}. */
    private static final long MOST_CELL_BYTES = 32 << 20;

    /** Whoever keeps values, or hands them to those who do. On the control thread. */
    public interface Listener {

        /** These keys have other values than before, or none; each with the version that no read can miss. */
        void changed(List<Change> changes);

        /** No key of this cache has the value that it had. */
        void cleared(String cache);

        /** Any key may have changed. */
        void lost();

        /** The values of these keys have expired; told to followers alone. */
        default void expired(List<Key> keys) {}
    }

    private final NodeId self;
    private final Clock clock;
    private final Timers timers;
    private final Network network;
    private final RandomGenerator random;
    private final Supplier<@Nullable Ring> rings;
    private final Predicate<NodeId> isAway;
    private final Caches settings;
    private final boolean isForFollowers;
    private final Set<String> caches = new TreeSet<>();
    private final ReportStreams streams = new ReportStreams();
    private final List<Runnable> waiting = new ArrayList<>();
    private final Map<Key, KeyReports> reports = new LinkedHashMap<>();
    private final ReportedReads reads;
    private final Set<String> cleared = new LinkedHashSet<>();
    private @Nullable SharedPlans plans;
    private Listener listener = new Listener() {
        @Override
        public void changed(List<Change> changes) {}

        @Override
        public void cleared(String cache) {}

        @Override
        public void lost() {}
    };

    private long id;
    private long questions;
    private long reportsTaken;
    private long cellBytes;
    private long beganNanos;
    private long askedNanos;
    private boolean isOpen;
    private boolean isOpenedAnew;
    private boolean isLooking;

    /**
     * @param rings gives the newest ring that this node knows; null where there is none yet
     * @param isAway whether a node is known to be, so that no answer is waited for
     * @param isForFollowers whether it is for those who read at QUORUM what has changed, and want to hear of expiries; else for clients that keep what they have read at the
     *     cache's own level, and for how long
     */
    public ChangeTracker(
            NodeId self,
            Clock clock,
            Timers timers,
            Network network,
            RandomGenerator random,
            Supplier<@Nullable Ring> rings,
            Predicate<NodeId> isAway,
            Caches settings,
            boolean isForFollowers) {
        this.self = self;
        this.clock = clock;
        this.timers = timers;
        this.network = network;
        this.random = random;
        this.rings = rings;
        this.isAway = isAway;
        this.settings = settings;
        this.isForFollowers = isForFollowers;
        this.reads = new ReportedReads(clock, timers, rings, streams, reports);
    }

    /** Has somebody told of what changes. */
    public void listen(Listener whom) {
        listener = whom;
    }

    /**
     * Tracks a cache until {@link #end}.
     *
     * @param then run once every change to what is read from now on will be told
     */
    public void track(String cache, Runnable then) {
        if (isOpen && caches.contains(cache)) {
            then.run();
            return;
        }
        waiting.add(then);
        if (caches.add(cache)) {
            open();
        }
    }

    /** Tracks nothing more: nobody keeps any value. */
    public void end() {
        caches.clear();
        streams.clear();
        forgetReports();
        cleared.clear();
        isOpen = false;
        isOpenedAnew = false;
        runWaiting();
    }

    /** Owners go by one list of caches, so that another one begins anew. */
    private void open() {
        isOpenedAnew |= isOpen;
        isOpen = false;
        id = random.nextLong();
        streams.clear();
        beganNanos = clock.monotonicNanos();
        ask();
        if (!isLooking) {
            isLooking = true;
            lookLater();
        }
    }

    private void ask() {
        askedNanos = clock.monotonicNanos();
        questions++;
        Ring ring = rings.get();
        if (ring != null) {
            TrackingMessage.Track track = new TrackingMessage.Track(id, List.copyOf(caches), isForFollowers, questions);
            ring.participants().forEach(member -> network.send(member.id(), track));
        }
    }

    /** Returns how many shards answer a question. */
    int reportingShards() {
        return streams.size();
    }

    /** Reads the keys that have changed lately at QUORUM, all by one question to the owners. */
    void read(Consumer<ReportedReads.Values> then) {
        reads.await(questions + 1, then);
        ask();
    }

    // ---- what owners report

    /** Takes what an owner reports. */
    public void receive(NodeId from, TrackingMessage.Changes report) {
        if (report.id() != id || caches.isEmpty()) {
            return;
        }
        ReportStreams.Place place = streams.take(from, report, clock.monotonicNanos());
        if (place == ReportStreams.Place.PASSED) {
            return;
        }
        if (place == ReportStreams.Place.BEHIND_A_GAP || (place == ReportStreams.Place.FIRST && isOpen)) {
            lose();
        }
        reportsTaken++;
        take(from, report.changes());
        if (!report.expired().isEmpty()) {
            listener.expired(report.expired());
        }
        if (!isOpen && haveAllAnswered()) {
            opened();
        }
        reads.took(report.asOf(), reportsTaken);
    }

    /** Whether every node reports that is there. */
    boolean hearsAll() {
        return isOpen && haveAllAnswered();
    }

    /** Whether so few nodes report that others may go on without this one. */
    boolean isCutOff() {
        Ring ring = rings.get();
        return isOpen
                && ring != null
                && 2
                                * ring.participants().stream()
                                        .filter(member -> streams.hearsAllOf(member.id()))
                                        .count()
                        <= ring.participants().size();
    }

    private boolean haveAllAnswered() {
        Ring ring = rings.get();
        return ring != null
                && ring.participants().stream()
                        .map(Member::id)
                        .allMatch(node -> isAway.test(node) || streams.hearsAllOf(node));
    }

    private void opened() {
        isOpen = true;
        if (isOpenedAnew) {
            isOpenedAnew = false;
            lose();
        }
        runWaiting();
    }

    private void runWaiting() {
        List<Runnable> all = List.copyOf(waiting);
        waiting.clear();
        all.forEach(Runnable::run);
    }

    /** What was told before rests on owners that were not heard of, or on reports that nobody has. */
    private void lose() {
        forgetReports();
        listener.lost();
    }

    private void forgetReports() {
        reports.clear();
        cellBytes = 0;
    }

    private void take(NodeId from, List<Change> changes) {
        List<Change> told = new ArrayList<>();
        long now = clock.monotonicNanos();
        for (Change change : changes) {
            KeyReports known = reportsOf(change.key(), now);
            if (known == null) {
                continue;
            }
            // Before all are heard, an owner's stream may begin anew unnoticed.
            boolean counts = isOpen && cellBytes < MOST_CELL_BYTES;
            cellBytes -= known.cellBytes();
            known.add(from, change.version(), counts ? change.held() : null, reportsTaken);
            cellBytes += known.cellBytes();
            Version news = known.newestUntold() == null ? null : news(change.key(), known);
            if (news != null) {
                known.markNotified(news);
                told.add(new Change(change.key(), news));
            }
        }
        tell(told);
    }

    /** Returns null where this node does not know the key's owners. */
    private @Nullable KeyReports reportsOf(Key key, long nowNanos) {
        KeyReports known = reports.get(key);
        Ring ring = rings.get();
        if (ring == null || (known != null && known.isPlannedFor(ring))) {
            return known;
        }
        CacheSettings cache = settings.getToClear(ClearMark.cacheOf(key.cache()));
        ReplicaPlan plan = plan(ring, key, cache == null ? ring.replicas() : cache.replicas());
        if (known == null) {
            known = new KeyReports(nowNanos, plan);
            reports.put(key, known);
        }
        known.replan(plan);
        return known;
    }

    private void tell(List<Change> all) {
        List<Change> ofKeys = new ArrayList<>(all.size());
        for (Change change : all) {
            if (ClearMark.isKey(change.key())) {
                cleared.add(ClearMark.cacheOf(change.key().cache()));
            } else {
                ofKeys.add(change);
            }
        }
        if (!ofKeys.isEmpty()) {
            listener.changed(ofKeys);
        }
    }

    /** Returns the newest version that no read can miss; null when it has been told. */
    private @Nullable Version news(Key key, KeyReports known) {
        CacheSettings cache = settings.getToClear(ClearMark.cacheOf(key.cache()));
        if (cache == null) {
            return null;
        }
        ReplicaPlan plan = known.plan();
        QuorumRule read = plan.requirement(isForFollowers ? Level.QUORUM : cache.readLevel());
        Version news = null;
        for (int i = 0; i < known.size(); i++) {
            Version version = known.version(i);
            if (known.isNews(version)
                    && (news == null || version.isAfter(news))
                    && !read.isMetBy(withoutIt(known, version, plan), plan)) {
                news = version;
            }
        }
        return news;
    }

    /** Returns the owners that may not hold a version yet, and can be read from. */
    private int withoutIt(KeyReports known, Version version, ReplicaPlan plan) {
        int places = 0;
        for (int place = 0; place < plan.size(); place++) {
            NodeId owner = plan.node(place);
            if (!known.holds(owner, version) && (!isOpen || streams.hearsAnyOf(owner))) {
                places |= 1 << place;
            }
        }
        return places;
    }

    private ReplicaPlan plan(Ring ring, Key key, int replicas) {
        if (plans == null || !plans.isFor(ring)) {
            plans = new SharedPlans(ring, self);
        }
        return plans.of(key.slot(), replicas);
    }

    /**
     * Write that this node has coordinated.
     *
     * @param owners how many hold it for certain
     */
    public record Written(Key key, Version version, int owners) {}

    /** Takes it that writes are done: clients of this node may then hear of them before the writer has its answer. */
    public void written(List<Written> writes) {
        if (!isOpen) {
            return;
        }
        List<Change> told = new ArrayList<>();
        for (Written write : writes) {
            if (ClearMark.isKey(write.key())) {
                // The marks of its partitions are reported behind it, and told once more.
                listener.cleared(ClearMark.cacheOf(write.key().cache()));
                continue;
            }
            KeyReports known = reportsOf(write.key(), clock.monotonicNanos());
            if (known != null && known.isNews(write.version()) && !mayBeMissed(write)) {
                known.markNotified(write.version());
                told.add(new Change(write.key(), write.version()));
            }
        }
        tell(told);
    }

    /** Returns whether there may be a read that does not find it. */
    private boolean mayBeMissed(Written write) {
        CacheSettings cache = settings.get(write.key().cache());
        Ring ring = rings.get();
        if (cache == null || ring == null || !caches.contains(cache.name())) {
            return true;
        }
        ReplicaPlan plan = plan(ring, write.key(), cache.replicas());
        return plan.isJoint()
                || plan.size() - write.owners()
                        >= plan.requirement(cache.readLevel()).requiredOwners();
    }

    // ---- what takes its time

    private void lookLater() {
        timers.after(LOOK_EVERY, this::look);
    }

    private void look() {
        if (caches.isEmpty()) {
            isLooking = false;
            return;
        }
        lookLater();
        long now = clock.monotonicNanos();
        if (!isOpen && now - beganNanos > OPENING.toNanos()) {
            opened();
        }
        if (streams.forgetSilent(now - SILENCE.toNanos()) && isOpen) {
            lose();
        }
        settle(now);
        List.copyOf(cleared).forEach(cache -> {
            cleared.remove(cache);
            listener.cleared(cache);
        });
        if (!isOpen || now - askedNanos >= ASK_EVERY.toNanos()) {
            ask();
        }
    }

    /** Tells of what some owners have had for long, and forgets what has been told. */
    private void settle(long now) {
        List<Change> settled = new ArrayList<>();
        Iterator<Map.Entry<Key, KeyReports>> eldest = reports.entrySet().iterator();
        while (eldest.hasNext()) {
            Map.Entry<Key, KeyReports> entry = eldest.next();
            KeyReports known = entry.getValue();
            if (known.ageNanos(now) < SETTLING.toNanos()) {
                break;
            }
            eldest.remove();
            cellBytes -= known.cellBytes();
            Version newest = known.newestUntold();
            if (newest != null) {
                settled.add(new Change(entry.getKey(), newest));
            }
        }
        tell(settled);
    }
}
