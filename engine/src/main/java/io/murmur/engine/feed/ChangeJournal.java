package io.murmur.engine.feed;

import io.murmur.model.Cell;
import io.murmur.model.Clock;
import io.murmur.model.Key;
import io.murmur.model.RangeTombstone;
import io.murmur.model.Slots;
import io.murmur.peer.TrackingMessage;
import io.murmur.protocol.ChangePosition;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.feed.ConsumerGroupState;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.random.RandomGenerator;

/**
 * Records the changed keys of one cache for change-feed consumers, in the order in which this node learned of them.
 * Repeated changes of a key share one entry until it is delivered. If changes may have been missed, the journal
 * gets a new id, and consumers catch up by scanning the cache. Confined to the control thread.
 */
final class ChangeJournal implements Journal {

    /** Approximate maximum size of the keys and values in one reply. */
    private static final int MAX_REPLY_BYTES = 1 << 20;

    private final String cache;
    private final Clock clock;
    private final ChangeLog<JournalEntry> log;

    /** Keys of the entries not yet delivered to any consumer. */
    private final Set<Key> undelivered = new HashSet<>();

    /** The position up to which entries have been delivered or discarded. */
    private long delivered;

    /** The time before which all live nodes have reported their changes. */
    private long reportedUntilMillis;

    private boolean isOpen;

    private record JournalEntry(Key key, long atMillis) {}

    ChangeJournal(String cache, Clock clock, RandomGenerator random) {
        this.cache = cache;
        this.clock = clock;
        this.log = new ChangeLog<>(random, JournalEntry::key, this::markDelivered);
    }

    @Override
    public void setMaxBytes(long bytes) {
        log.setMaxBytes(bytes);
    }

    /** Returns the journal's id, and the position after its newest entry. */
    Map.Entry<Long, Long> end() {
        return Map.entry(log.id(), log.end());
    }

    @Override
    public void open() {
        isOpen = true;
        reportedUntilMillis = clock.wallMillis();
    }

    @Override
    public void markReportedUntil(long millis) {
        reportedUntilMillis = Math.max(reportedUntilMillis, millis);
    }

    @Override
    public void changed(List<TrackingMessage.Change> changes) {
        long nowMillis = clock.wallMillis();
        changes.forEach(change -> add(change.key(), nowMillis));
    }

    @Override
    public void expired(List<Key> keys) {
        long nowMillis = clock.wallMillis();
        keys.forEach(key -> add(key, nowMillis));
    }

    @Override
    public void cleared(String ignored) {
        add(RangeTombstone.key(cache, 0, Slots.COUNT - 1), clock.wallMillis());
    }

    @Override
    public void lost() {
        log.addGap();
    }

    private void add(Key key, long nowMillis) {
        if (undelivered.add(key)) {
            log.add(new JournalEntry(key, nowMillis));
        }
    }

    /** Marks the entries before a position as delivered, so that the next change of their keys adds a new entry. */
    private void markDelivered(long position) {
        while (delivered < position) {
            undelivered.remove(log.get(delivered++).key());
        }
    }

    /**
     * Estimates how many keys {@link #poll} would return for the request. Returns 0 if all their changes are older
     * than {@link ChangeTracker#REPORT_RETENTION}, so that the tracker no longer has their values.
     */
    @Override
    public long recentKeysFor(ClientRequest.GetChanges request) {
        int shares = Integer.bitCount(request.shares() & ((1 << ConsumerGroupState.SHARES) - 1));
        if (!canResume(request) || request.number() == log.end() || shares == 0) {
            return 0;
        }
        long until = Math.min(
                log.end(), request.number() + Math.max(1, (long) request.limit() * ConsumerGroupState.SHARES / shares));
        long ageMillis = clock.wallMillis() - log.get(until - 1).atMillis();
        boolean isRecent = ageMillis < ChangeTracker.REPORT_RETENTION.toMillis();
        return isRecent ? Math.ceilDiv((until - request.number()) * shares, ConsumerGroupState.SHARES) : 0;
    }

    private boolean canResume(ClientRequest.GetChanges request) {
        return log.isContiguous(request.journal(), request.number());
    }

    @Override
    public ClientReply.ChangedKeys poll(ClientRequest.GetChanges request, ReportedReads.Values read) {
        if (!isOpen) {
            return new ClientReply.ChangedKeys(0, 0, 0, false, List.of());
        }
        if (!canResume(request)) {
            // A consumer that resumes here must see all later changes, including those of keys already in the journal.
            markDelivered(log.end());
            return new ClientReply.ChangedKeys(
                    log.id(), log.end(), deliveredUntil(clock.wallMillis()), false, List.of());
        }
        List<Key> keys = new ArrayList<>();
        List<Optional<ClientReply.Value>> values = new ArrayList<>();
        long reached = request.number();
        int bytes = 0;
        while (reached < log.end() && keys.size() < request.limit() && bytes <= MAX_REPLY_BYTES) {
            Key key = log.get(reached++).key();
            if ((request.shares() >>> ConsumerGroupState.shareOf(key) & 1) != 0 || RangeTombstone.isKey(key)) {
                Optional<ClientReply.Value> value = read.of(key);
                Cell.Live cell = value.isEmpty() ? null : value.get().cell();
                keys.add(key);
                values.add(value);
                bytes += key.bytes().length + (cell == null ? 0 : cell.value().length());
            }
        }
        markDelivered(reached);
        long receivedMillis =
                reached == log.end() ? clock.wallMillis() : log.get(reached).atMillis();
        return new ClientReply.ChangedKeys(log.id(), reached, deliveredUntil(receivedMillis), true, keys, values);
    }

    private long deliveredUntil(long receivedMillis) {
        return Math.max(1, Math.min(receivedMillis, reportedUntilMillis) - ChangePosition.MAX_WRITE_DELAY.toMillis());
    }
}
