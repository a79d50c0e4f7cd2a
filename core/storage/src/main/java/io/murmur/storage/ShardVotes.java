package io.murmur.storage;

import io.murmur.model.Cell;
import io.murmur.model.Countdown;
import io.murmur.model.Key;
import io.murmur.model.Version;
import io.murmur.peer.WireBytes;
import io.murmur.spi.Storage.PromiseOutcome;
import io.murmur.spi.Storage.StorageFault;
import io.murmur.spi.VoteHeader;
import io.murmur.spi.VoteLog;
import io.murmur.spi.VoteLog.Recovered;
import io.murmur.spi.VotedKey;
import io.murmur.storage.log.LogBatch;
import io.murmur.storage.log.ShardLog;
import io.murmur.storage.log.VoteEntry;
import io.murmur.storage.runtime.DiskSpace;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Keeps one shard's votes in the commit log. A commit moves their cells to the memtable without logging them again, so
 * the memtable then needs the segment of the vote. Confined to the shard's thread.
 */
final class ShardVotes implements VoteLog {

    /** Each vote that fails adds an outcome, which stays in memory until the log can be written again. */
    static final int MAX_RETRIED_OUTCOMES = 256;

    /** The shard's cells. */
    interface Cells {

        /** Returns why the shard cannot store a vote of this size now, or null if it can. */
        @Nullable
        String backpressure(long weightBytes);

        /** Returns the kind of disk space that a cell needs. */
        DiskSpace.Use spaceFor(Key key, Cell cell);

        /** Makes the cells of a vote visible. */
        void store(List<VotedKey> keys, long segment);

        /** Called when {@link #oldestSegment} may have changed. */
        void onSegmentsChanged();
    }

    /** The durable votes of one transaction. */
    private static final class Logged {
        private final VoteHeader header;
        private final List<List<VotedKey>> parts = new ArrayList<>(1);
        private long segment;
        private boolean isCommitted;

        Logged(VoteHeader header, long segment) {
            this.header = header;
            this.segment = segment;
        }
    }

    private final ShardLog log;
    private final Cells cells;

    /** In the order of their segments. */
    private final SequencedMap<Version, Logged> votes = new LinkedHashMap<>();

    ShardVotes(ShardLog log, Cells cells) {
        this.log = log;
        this.cells = cells;
    }

    /** Adds the votes of a transaction from the replayed log. Call it in the order of their segments. */
    void restore(Recovered recovered, long segment) {
        Logged logged = new Logged(recovered.header(), segment);
        logged.parts.add(recovered.keys());
        logged.isCommitted = recovered.isCommitted();
        votes.put(recovered.header().id(), logged);
    }

    @Override
    public List<Recovered> recovered() {
        return votes.values().stream()
                .map(logged -> new Recovered(logged.header, logged.parts.getFirst(), logged.isCommitted))
                .toList();
    }

    @Override
    public void add(VoteHeader header, List<VotedKey> keys, Consumer<PromiseOutcome> callback) {
        if (log.retriedOutcomes() >= MAX_RETRIED_OUTCOMES) {
            callback.accept(new PromiseOutcome.Refused(StorageFault.DISK_FULL, "the commit log cannot be written"));
            return;
        }
        long bytes = weightBytes(keys);
        String backpressure = cells.backpressure(bytes);
        if (backpressure != null) {
            callback.accept(new PromiseOutcome.Refused(StorageFault.OVERLOADED, backpressure));
            return;
        }
        DiskSpace.Use use = spaceFor(keys);
        log.addVote(
                new LogBatch.QueuedVote(new VoteEntry.Voted(header, keys), use, batch -> {
                    StorageFault fault = batch.faultOf(use);
                    if (fault == null) {
                        votes.computeIfAbsent(header.id(), id -> new Logged(header, batch.segment()))
                                .parts
                                .add(keys);
                        callback.accept(new PromiseOutcome.Recorded());
                        return;
                    }
                    if (header.mayCommitImplicitly()) {
                        // A failed write may have reached the disk, and a recovery would count it. Any other
                        // transaction may have further votes in these slots.
                        log.addOutcome(new VoteEntry.Removed(header.id(), slotsOf(List.of(keys))));
                    }
                    callback.accept(new PromiseOutcome.Refused(fault, batch.faultDetail()));
                }),
                bytes);
    }

    private static long weightBytes(List<VotedKey> keys) {
        long bytes = 0;
        for (VotedKey key : keys) {
            bytes += WireBytes.of(key);
        }
        return bytes;
    }

    /** Returns the kind that needs the most free space, which is the first one. */
    private DiskSpace.Use spaceFor(List<VotedKey> keys) {
        DiskSpace.Use most = DiskSpace.Use.REMOVAL;
        for (int i = 0; i < keys.size() && most != DiskSpace.Use.GROWTH; i++) {
            Cell cell = keys.get(i).cell();
            DiskSpace.Use use = cell == null ? most : cells.spaceFor(keys.get(i).key(), cell);
            most = use.compareTo(most) < 0 ? use : most;
        }
        return most;
    }

    @Override
    public void commit(Version id) {
        Logged logged = votes.get(id);
        if (logged != null && !logged.isCommitted) {
            logged.isCommitted = true;
            log.addOutcome(new VoteEntry.Committed(id));
            logged.parts.forEach(keys -> cells.store(keys, logged.segment));
        }
    }

    @Override
    public void remove(Version id) {
        Logged logged = votes.remove(id);
        if (logged != null) {
            log.addOutcome(new VoteEntry.Removed(id, slotsOf(logged.parts)));
        }
    }

    private static List<Integer> slotsOf(List<List<VotedKey>> parts) {
        List<Integer> slots = new ArrayList<>(parts.getFirst().size());
        parts.forEach(keys -> keys.forEach(key -> slots.add(key.key().slot())));
        return slots;
    }

    /** Returns the oldest log segment that has a needed vote. */
    long oldestSegment() {
        return votes.isEmpty() ? Long.MAX_VALUE : votes.firstEntry().getValue().segment;
    }

    /**
     * Logs the votes from segments before {@code segment} again, and then runs the callback. A vote that cannot be logged
     * keeps its segment.
     */
    void moveOlderThan(long segment, Runnable callback) {
        List<Logged> old = votes.values().stream()
                .takeWhile(logged -> logged.segment < segment)
                .toList();
        if (old.isEmpty()) {
            callback.run();
            return;
        }
        Runnable onMoved = Countdown.of(old.size(), () -> {
            cells.onSegmentsChanged();
            callback.run();
        });
        old.forEach(logged -> move(logged, onMoved));
    }

    private void move(Logged logged, Runnable callback) {
        Version id = logged.header.id();
        List<VotedKey> keys = logged.parts.stream()
                .flatMap(List::stream)
                .map(key -> logged.isCommitted ? key.withCell(null) : key)
                .toList();
        int movedParts = logged.parts.size();
        DiskSpace.Use use = DiskSpace.Use.CONTROL;
        log.addVote(
                new LogBatch.QueuedVote(new VoteEntry.Voted(logged.header, keys), use, batch -> {
                    // A vote that was pending meanwhile may be in an earlier segment.
                    if (batch.faultOf(use) == null && logged.parts.size() == movedParts && votes.remove(id, logged)) {
                        logged.segment = batch.segment();
                        votes.put(id, logged);
                    }
                    callback.run();
                }),
                weightBytes(keys));
        if (logged.isCommitted) {
            log.addOutcome(new VoteEntry.Committed(id));
        }
    }
}
