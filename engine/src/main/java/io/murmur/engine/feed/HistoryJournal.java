package io.murmur.engine.feed;

import io.murmur.model.Cell;
import io.murmur.model.Clock;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.RangeTombstone;
import io.murmur.model.Slots;
import io.murmur.model.Version;
import io.murmur.peer.TrackingMessage.Change;
import io.murmur.peer.TrackingMessage.StoredCell;
import io.murmur.protocol.ChangePosition;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.ClientRequest.GetChanges;
import io.murmur.protocol.wire.TagEnvelope;
import io.murmur.quorum.plan.ReplicaPlan;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Records the highest version of each key and tag record in each {@linkplain GetChanges#HISTORY_INTERVAL_MILLIS
 * interval}, so that a consumer knows the whole cache as of the end of an interval
 * (docs/design/operations.md#point-in-time-recovery). A version is <i>confirmed</i> if a majority of the replicas has
 * stored it and its cell is known. Confined to the control thread.
 */
final class HistoryJournal implements Journal {

    /** Approximate maximum size of the keys and values in one reply. */
    private static final int MAX_REPLY_BYTES = 1 << 20;

    private static final int ENTRY_BYTES = 300;

    /** How long a delivered entry is kept. The report of a slow replica would otherwise look new. */
    private static final int RETAINED_INTERVALS = 5;

    private final String cache;
    private final Clock clock;
    private final Map<KeyInterval, Latest> byKey = new HashMap<>();

    /** The entries by their position. An entry moves to the end whenever a consumer has to see it again. */
    private final NavigableMap<Long, Latest> byPosition = new TreeMap<>();

    private long id;
    private long end;
    private long delivered;
    private long discarded;
    private long bytes;
    private long maxBytes = Long.MAX_VALUE;
    private long reportedUntilMillis;
    private boolean isOpen;

    private record KeyInterval(Key key, long interval) {}

    private static final class Latest {
        private final KeyInterval slot;
        private final Version version;
        private final List<NodeId> holders = new ArrayList<>(3);
        private @Nullable StoredCell stored;
        private boolean isConfirmed;
        private long position;

        Latest(KeyInterval slot, Version version) {
            this.slot = slot;
            this.version = version;
        }

        @Nullable
        Cell cell() {
            return stored == null ? null : stored.cell();
        }

        long bytes() {
            Cell cell = cell();
            return (long) ENTRY_BYTES + slot.key().bytes().length + (cell == null ? 0 : cell.weightBytes());
        }
    }

    HistoryJournal(String cache, Clock clock, RandomGenerator random) {
        this.cache = cache;
        this.clock = clock;
        this.id = random.nextLong(1, Long.MAX_VALUE / 2);
    }

    @Override
    public void setMaxBytes(long newMaxBytes) {
        maxBytes = newMaxBytes;
        trim();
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
    public void reported(NodeId replica, Change change, ReplicaPlan plan) {
        if (RangeTombstone.isKey(change.key())) {
            return;
        }
        KeyInterval slot =
                new KeyInterval(change.key(), intervalOf(change.version().wallMillis()));
        Latest latest = byKey.get(slot);
        if (latest == null || change.version().isAfter(latest.version)) {
            latest = append(new Latest(slot, change.version()));
        }
        StoredCell stored = change.stored();
        if (stored != null && !latest.isConfirmed && change.version().equals(latest.version)) {
            addHolder(latest, replica, stored, plan);
        }
        trim();
    }

    private void addHolder(Latest latest, NodeId replica, StoredCell stored, ReplicaPlan plan) {
        if (latest.stored != null && latest.stored.checksum() != stored.checksum()) {
            return;
        }
        if (latest.cell() == null) {
            // Keys have priority for the memory, because a consumer can read a missing cell.
            Cell cell = stored.cell();
            boolean fits = cell == null || bytes + cell.weightBytes() <= maxBytes / 4 * 3;
            bytes -= latest.bytes();
            latest.stored = fits ? stored : new StoredCell(stored.checksum(), null);
            bytes += latest.bytes();
        }
        latest.holders.add(replica);
        int mask = 0;
        for (NodeId holder : latest.holders) {
            int index = plan.indexOf(holder);
            mask |= index < 0 ? 0 : 1 << index;
        }
        if (latest.cell() != null && plan.rule(Consistency.QUORUM).isMetBy(mask, plan)) {
            latest.isConfirmed = true;
            append(latest);
        }
    }

    @Override
    public void changed(List<Change> changes) {
        // These notifications omit versions, so the journal uses the reports themselves.
    }

    @Override
    public void cleared(String ignored) {
        append(new Latest(new KeyInterval(RangeTombstone.key(cache, 0, Slots.COUNT - 1), 0), Version.ZERO));
    }

    @Override
    public void lost() {
        id++;
    }

    private static long intervalOf(long millis) {
        return millis / GetChanges.HISTORY_INTERVAL_MILLIS;
    }

    /** Appends an entry, and removes any earlier one with the same key and interval. */
    private Latest append(Latest latest) {
        Latest replaced = byKey.put(latest.slot, latest);
        if (replaced != null) {
            byPosition.remove(replaced.position);
            bytes -= replaced.bytes();
        }
        latest.position = ++end;
        byPosition.put(end, latest);
        bytes += latest.bytes();
        return latest;
    }

    private void trim() {
        while (!byPosition.isEmpty() && isDiscardable(byPosition.firstEntry().getValue())) {
            Latest oldest = byPosition.pollFirstEntry().getValue();
            byKey.remove(oldest.slot);
            bytes -= oldest.bytes();
            discarded = oldest.position;
        }
    }

    private boolean isDiscardable(Latest oldest) {
        boolean isOld = oldest.slot.interval() < intervalOf(reportedUntilMillis) - RETAINED_INTERVALS;
        return bytes > maxBytes || (oldest.position <= delivered && (isOld || bytes > maxBytes / 2));
    }

    @Override
    public long recentKeysFor(ClientRequest.GetChanges request) {
        return 0;
    }

    @Override
    public ClientReply.ChangedKeys poll(ClientRequest.GetChanges request, ReportedReads.Values unused) {
        if (!isOpen) {
            return new ClientReply.ChangedKeys(0, 0, 0, false, List.of());
        }
        long watermark = Math.max(1, reportedUntilMillis - ChangePosition.MAX_WRITE_DELAY.toMillis());
        if (request.journal() != id || request.number() < discarded || request.number() > end) {
            return new ClientReply.ChangedKeys(id, end, watermark, false, List.of());
        }
        // Only the next request shows that a reply has arrived.
        delivered = request.number();
        trim();
        List<Key> keys = new ArrayList<>();
        List<Optional<ClientReply.Value>> values = new ArrayList<>();
        long reached = request.number();
        long replyBytes = 0;
        for (Latest latest : byPosition.tailMap(reached, false).values()) {
            if (keys.size() >= request.limit() || replyBytes > MAX_REPLY_BYTES) {
                return new ClientReply.ChangedKeys(id, reached, 0, true, keys, values);
            }
            keys.add(latest.slot.key());
            values.add(Optional.of(valueOf(latest)));
            replyBytes += latest.bytes();
            reached = latest.position;
        }
        return new ClientReply.ChangedKeys(id, end, watermark, true, keys, values);
    }

    private ClientReply.Value valueOf(Latest latest) {
        int responses = latest.isConfirmed ? latest.holders.size() : 0;
        Cell.Live live = latest.isConfirmed ? Cell.visible(latest.cell(), clock.wallMillis()) : null;
        return live == null
                ? new ClientReply.Value(null, latest.version, responses)
                : new ClientReply.Value(TagEnvelope.unwrap(live), latest.version, responses, TagEnvelope.tags(live));
    }
}
