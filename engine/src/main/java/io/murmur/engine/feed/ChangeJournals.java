package io.murmur.engine.feed;

import io.murmur.model.CacheSettings;
import io.murmur.model.NodeId;
import io.murmur.peer.TrackingMessage;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.quorum.common.QuorumFailures;
import io.murmur.spi.HeapShare;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Serves change-feed consumers from one {@link ChangeJournal} per cache, and archivers from a {@link HistoryJournal}.
 * A journal is created by the first poll and discarded after {@link #IDLE_TIMEOUT} without one, so a cache without
 * consumers costs nothing. Confined to the control thread.
 */
public final class ChangeJournals {

    /**
     * Time without a poll after which a journal is discarded. Long enough for a consumer to restart and resume from its
     * position.
     */
    static final Duration IDLE_TIMEOUT = Duration.ofMinutes(15);

    private final FeedEnvironment environment;
    private final int minKeysPerReport;
    private final long heapBytes;
    private final Map<FeedName, Feed> feeds = new HashMap<>();

    /**
     * Creates an empty set of journals.
     *
     * @param minKeysPerReport minimum number of keys per reporting shard for a reply to include their values
     */
    public ChangeJournals(FeedEnvironment environment, int minKeysPerReport, long heapBytes) {
        this.heapBytes = heapBytes;
        this.environment = environment;
        this.minKeysPerReport = minKeysPerReport;
    }

    private record FeedName(String cache, boolean isHistory) {}

    private static final class Feed {
        private final ChangeTracker tracker;
        private final Journal journal;
        private long lastPollNanos;

        Feed(ChangeTracker tracker, Journal journal) {
            this.tracker = tracker;
            this.journal = journal;
        }
    }

    /** Replies to a consumer's poll within 50 ms. The first poll of a cache creates its journal. */
    public void poll(ClientRequest.GetChanges request, Consumer<ClientReply.Result> callback) {
        String cache = request.cache();
        CacheSettings settings = environment.caches().get(cache);
        if (settings == null) {
            callback.accept(new ClientReply.Failed(QuorumFailures.unknownCache(cache)));
            return;
        }
        if (request.failsIfEvictable()
                && environment.caches().isBounded(settings)
                && settings.sizeLimit().eviction().isForAllKeys()) {
            callback.accept(new ClientReply.Failed(new Failure.BadRequest("cache '" + cache
                    + "' may evict a value before it is written behind; set its eviction to written or none")));
            return;
        }
        FeedName name = new FeedName(cache, request.isHistory());
        Feed feed = feeds.get(name);
        if (feed == null) {
            feed = request.isHistory()
                    ? new Feed(
                            new ChangeTracker(environment, TrackingMessage.Purpose.HISTORY),
                            new HistoryJournal(cache, environment.clock(), environment.random()))
                    : new Feed(
                            new ChangeTracker(environment, true),
                            new ChangeJournal(cache, environment.clock(), environment.random()));
            feeds.put(name, feed);
            divideMemory();
            feed.tracker.setListener(feed.journal);
            feed.tracker.track(cache, feed.journal::open);
            closeWhenIdle(name, feed);
        }
        feed.lastPollNanos = environment.clock().monotonicNanos();
        if (feed.tracker.isIsolated()) {
            callback.accept(new ClientReply.Failed(Failure.Unavailable.NODE));
            return;
        }
        if (feed.tracker.areAllReporting()) {
            feed.journal.markReportedUntil(feed.tracker.reportedUntilMillis());
        }
        Journal journal = feed.journal;
        long recent = journal.recentKeysFor(request);
        if (recent > 0 && recent >= (long) minKeysPerReport * feed.tracker.reportingShards()) {
            feed.tracker.read(values -> callback.accept(journal.poll(request, values)));
        } else {
            callback.accept(journal.poll(request, ReportedReads.Values.NONE));
        }
    }

    /** Returns the position after the newest entry of each journal, by the journal's id. */
    public Map<Long, Long> ends() {
        return feeds.values().stream()
                .flatMap(feed ->
                        feed.journal instanceof ChangeJournal journal ? Stream.of(journal.end()) : Stream.empty())
                .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue, Math::max));
    }

    private void divideMemory() {
        feeds.forEach((name, feed) -> {
            long keyBytes = HeapShare.CHANGED_KEYS.of(heapBytes) / feeds.size();
            long valueBytes = HeapShare.CHANGED_VALUES.of(heapBytes) / feeds.size();
            feed.journal.setMaxBytes(name.isHistory() ? keyBytes + valueBytes : keyBytes);
            feed.tracker.setMaxCellBytes(name.isHistory() ? 0 : valueBytes);
        });
    }

    private void closeWhenIdle(FeedName name, Feed feed) {
        environment.timers().after(IDLE_TIMEOUT, () -> {
            if (environment.clock().monotonicNanos() - feed.lastPollNanos >= IDLE_TIMEOUT.toNanos()) {
                feeds.remove(name);
                divideMemory();
                feed.tracker.stop();
            } else {
                closeWhenIdle(name, feed);
            }
        });
    }

    /** Passes a replica's change report to the trackers. */
    public void receive(NodeId from, TrackingMessage.Changes report) {
        feeds.values().forEach(feed -> feed.tracker.receive(from, report));
    }
}
