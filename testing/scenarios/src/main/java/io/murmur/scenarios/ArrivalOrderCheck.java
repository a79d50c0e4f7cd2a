package io.murmur.scenarios;

import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.ListMultimap;
import io.murmur.model.Cell;
import io.murmur.model.Durability;
import io.murmur.model.Key;
import io.murmur.model.SlotSet;
import io.murmur.model.Version;
import io.murmur.spi.AccessCounters;
import io.murmur.spi.Storage;
import io.murmur.spi.VoteHeader;
import io.murmur.spi.VoteLog;
import io.murmur.spi.VoteLog.Recovered;
import io.murmur.spi.VotedKey;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Wraps a replica's storage and checks that a read reflects every write of its key that arrived earlier and eventually
 * became durable, and every committed vote. Throws {@code AssertionError} otherwise, which the simulator reports as a violation.
 */
final class ArrivalOrderCheck implements Storage {

    private final Storage storage;
    private final Map<Key, List<Write>> inFlightWrites = new HashMap<>();
    private final CheckedVotes votes = new CheckedVotes();

    ArrivalOrderCheck(Storage storage) {
        this.storage = storage;
    }

    /** A write that has been submitted to the storage. */
    private static final class Write {
        private final Key key;
        private final Cell cell;
        private boolean isDurable;
        /** The stale result of a later read that did not wait for this write, or null. */
        private @Nullable String staleResult;

        private Write(Key key, Cell cell) {
            this.key = key;
            this.cell = cell;
        }

        void onComplete(WriteOutcome outcome) {
            // The storage may hold a different cell, for example if this one is older than the purge boundary.
            isDurable = outcome instanceof WriteOutcome.Stored held && Cell.compare(held.cell(), cell) == 0;
            check();
        }

        void onLaterRead(ReadOutcome outcome) {
            if (outcome instanceof ReadOutcome.Found found && isMissing(found.cell())) {
                staleResult = String.valueOf(found.cell());
                check();
            }
        }

        /** Returns whether a read missed this write. A tombstone or an expiring value may have been purged since. */
        private boolean isMissing(@Nullable Cell found) {
            return found == null
                    ? cell instanceof Cell.Live live && live.expiresAtMillis() == Cell.NEVER
                    : Cell.compare(found, cell) < 0;
        }

        private void check() {
            if (isDurable && staleResult != null) {
                throw new AssertionError("a read overtook an earlier write: " + key + " was written as " + cell
                        + ", then was read as " + staleResult);
            }
        }
    }

    /** Reads the keys of a vote right after its commit. */
    private final class CheckedVotes implements VoteLog {
        private final ListMultimap<Version, VotedKey> open = ArrayListMultimap.create();

        @Override
        public List<Recovered> recovered() {
            List<Recovered> recovered = storage.votes().recovered();
            recovered.forEach(vote -> open.putAll(vote.header().id(), vote.keys()));
            return recovered;
        }

        @Override
        public void add(VoteHeader header, List<VotedKey> keys, Consumer<PromiseOutcome> callback) {
            storage.votes().add(header, keys, outcome -> {
                if (outcome instanceof PromiseOutcome.Recorded) {
                    open.putAll(header.id(), keys);
                }
                callback.accept(outcome);
            });
        }

        @Override
        public void commit(Version id) {
            storage.votes().commit(id);
            for (VotedKey voted : open.removeAll(id)) {
                Cell cell = voted.cell();
                if (cell != null) {
                    Write write = new Write(voted.key(), cell);
                    write.isDurable = true;
                    readUnnoticed(voted.key(), write::onLaterRead);
                }
            }
        }

        @Override
        public void remove(Version id) {
            open.removeAll(id);
            storage.votes().remove(id);
        }

        private void readUnnoticed(Key key, Consumer<ReadOutcome> callback) {
            AccessCounters.AccessCount before = storage.uses().of(key);
            ReadOutcome.Found found = storage.readFromMemory(key);
            storage.uses().set(before);
            if (found != null) {
                callback.accept(found);
            }
        }
    }

    @Override
    public void write(Key key, Cell cell, Durability durability, Consumer<WriteOutcome> callback) {
        Write write = new Write(key, cell);
        inFlightWrites.computeIfAbsent(key, ignored -> new ArrayList<>()).add(write);
        storage.write(key, cell, durability, outcome -> {
            untrack(write);
            write.onComplete(outcome);
            callback.accept(outcome);
        });
    }

    private void untrack(Write write) {
        List<Write> all = inFlightWrites.get(write.key);
        if (all != null && all.remove(write) && all.isEmpty()) {
            inFlightWrites.remove(write.key);
        }
    }

    @Override
    public @Nullable Version highestVersion(Key key) {
        return storage.highestVersion(key);
    }

    @Override
    public VoteLog votes() {
        return votes;
    }

    @Override
    public boolean isDamaged(int slot) {
        return storage.isDamaged(slot);
    }

    @Override
    public long purgeBoundary(int slot) {
        return storage.purgeBoundary(slot);
    }

    @Override
    public void read(Key key, Consumer<ReadOutcome> callback) {
        List<Write> before = List.copyOf(inFlightWrites.getOrDefault(key, List.of()));
        storage.read(key, outcome -> {
            before.forEach(write -> write.onLaterRead(outcome));
            callback.accept(outcome);
        });
    }

    @Override
    public ReadOutcome.@Nullable Found readFromMemory(Key key) {
        ReadOutcome.Found found = storage.readFromMemory(key);
        if (found != null) {
            inFlightWrites.getOrDefault(key, List.of()).forEach(write -> write.onLaterRead(found));
        }
        return found;
    }

    @Override
    public void prefetch(List<Key> keys) {
        storage.prefetch(keys);
    }

    @Override
    public AccessCounters uses() {
        return storage.uses();
    }

    @Override
    public void afterPendingWrites(Runnable callback) {
        storage.afterPendingWrites(callback);
    }

    @Override
    public void promise(long timestamp, Consumer<PromiseOutcome> callback) {
        storage.promise(timestamp, callback);
    }

    @Override
    public void scan(int firstSlot, int lastSlot, @Nullable Key after, int limit, Consumer<ScanOutcome> callback) {
        storage.scan(firstSlot, lastSlot, after, limit, callback);
    }

    @Override
    public void scanSince(
            long sinceMillis,
            int firstSlot,
            int lastSlot,
            @Nullable Key after,
            int limit,
            Consumer<ScanOutcome> callback) {
        storage.scanSince(sinceMillis, firstSlot, lastSlot, after, limit, callback);
    }

    @Override
    public void scanCache(String cache, SlotSet slots, @Nullable Key after, int limit, Consumer<ScanOutcome> callback) {
        storage.scanCache(cache, slots, after, limit, callback);
    }

    @Override
    public void scanKeys(String cache, SlotSet slots, @Nullable Key after, int limit, Consumer<ScanOutcome> callback) {

        storage.scanKeys(cache, slots, after, limit, callback);
    }

    @Override
    public void countKeys(
            String cache, SlotSet slots, int slotsPerPartition, long wallMillis, Consumer<CountStep> callback) {
        storage.countKeys(cache, slots, slotsPerPartition, wallMillis, callback);
    }
}
