package io.murmur.cache.feed;

import io.murmur.cluster.Timers;
import io.murmur.cluster.message.TrackingMessage;
import io.murmur.model.CacheSettings;
import io.murmur.model.Clock;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Caches;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.quorum.common.QuorumFailures;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/**
 * Journals of the caches that are followed by way of this node, each kept from the first question for it until nobody has asked for {@link #IDLE}. So a cache that nobody
 * follows costs nothing. On the control thread.
 */
public final class ChangeJournals {

    /** Time enough for a follower to start again, and to go on where it was. */
    static final Duration IDLE = Duration.ofMinutes(15);

    private final Clock clock;
    private final Timers timers;
    private final RandomGenerator random;
    private final Caches caches;
    private final Supplier<ChangeTracker> trackers;
    private final int keysWorthAReport;
    private final Map<String, Followed> followed = new HashMap<>();

    /**
     * @param trackers makes trackers for followers
     * @param keysWorthAReport an answer has the values of its keys when there are so many for each reporting shard
     */
    public ChangeJournals(
            Clock clock,
            Timers timers,
            RandomGenerator random,
            Caches caches,
            Supplier<ChangeTracker> trackers,
            int keysWorthAReport) {
        this.keysWorthAReport = keysWorthAReport;
        this.clock = clock;
        this.timers = timers;
        this.random = random;
        this.caches = caches;
        this.trackers = trackers;
    }

    private static final class Followed {
        private final ChangeTracker tracker;
        private final ChangeJournal journal;
        private long askedNanos;

        Followed(ChangeTracker tracker, ChangeJournal journal) {
            this.tracker = tracker;
            this.journal = journal;
        }
    }

    /** Answers a follower, within 50 ms; the first question for a cache begins its journal. */
    public void answer(ClientRequest.GetChanges asked, Consumer<ClientReply.Result> then) {
        String cache = asked.cache();
        CacheSettings settings = caches.get(cache);
        if (settings == null) {
            then.accept(new ClientReply.Failed(QuorumFailures.unknownCache(cache)));
            return;
        }
        if (asked.refusesEviction()
                && caches.isBounded(settings)
                && settings.budget().eviction().isByUse()) {
            then.accept(new ClientReply.Failed(new Failure.BadRequest("cache '" + cache
                    + "' may evict a value before it is written behind; set its eviction to ttl or none")));
            return;
        }
        Followed one = followed.get(cache);
        if (one == null) {
            one = new Followed(trackers.get(), new ChangeJournal(cache, clock, random));
            followed.put(cache, one);
            one.tracker.listen(one.journal);
            one.tracker.track(cache, one.journal::open);
            endIfIdle(cache, one);
        }
        one.askedNanos = clock.monotonicNanos();
        if (one.tracker.isCutOff()) {
            then.accept(new ClientReply.Failed(new Failure.Unavailable(0, 1)));
            return;
        }
        if (one.tracker.hearsAll()) {
            one.journal.hearsAll();
        }
        ChangeJournal journal = one.journal;
        long recent = journal.recentKeysFor(asked);
        if (recent > 0 && recent >= (long) keysWorthAReport * one.tracker.reportingShards()) {
            one.tracker.read(values -> then.accept(journal.answer(asked, values)));
        } else {
            then.accept(journal.answer(asked, ReportedReads.Values.NONE));
        }
    }

    private void endIfIdle(String cache, Followed one) {
        timers.after(IDLE, () -> {
            if (clock.monotonicNanos() - one.askedNanos >= IDLE.toNanos()) {
                followed.remove(cache);
                one.tracker.end();
            } else {
                endIfIdle(cache, one);
            }
        });
    }

    /** Takes what an owner reports. */
    public void receive(NodeId from, TrackingMessage.Changes report) {
        followed.values().forEach(one -> one.tracker.receive(from, report));
    }
}
