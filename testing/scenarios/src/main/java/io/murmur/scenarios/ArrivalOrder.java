package io.murmur.scenarios;

import io.murmur.cluster.Storage;
import io.murmur.cluster.Uses;
import io.murmur.model.Cell;
import io.murmur.model.Durability;
import io.murmur.model.Key;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A storage whose reads are checked: one that reaches an owner after a write of the same key is not answered with what was before that write,
 * if the write was durable in the end. What it throws is a violation.
 */
final class ArrivalOrder implements Storage {

    private final Storage storage;
    private final Map<Key, List<Write>> underWay = new HashMap<>();

    ArrivalOrder(Storage storage) {
        this.storage = storage;
    }

    /** A write that has been called. */
    private static final class Write {
        private final Key key;
        private final Cell cell;
        private boolean isDurable;
        /** What a later read was answered with that did not wait for it. */
        private @Nullable String missedBy;

        private Write(Key key, Cell cell) {
            this.key = key;
            this.cell = cell;
        }

        void ended(WriteOutcome outcome) {
            // A cell from before the purge boundary is taken by nobody.
            isDurable = outcome instanceof WriteOutcome.Held held && Cell.compare(held.cell(), cell) == 0;
            check();
        }

        void isFollowedBy(ReadOutcome outcome) {
            if (outcome instanceof ReadOutcome.Found found && isMissing(found.cell())) {
                missedBy = String.valueOf(found.cell());
                check();
            }
        }

        /** What has died may have been forgotten meanwhile. */
        private boolean isMissing(@Nullable Cell found) {
            return found == null
                    ? cell instanceof Cell.Live live && live.expiresAtMillis() == Cell.NEVER
                    : Cell.compare(found, cell) < 0;
        }

        private void check() {
            if (isDurable && missedBy != null) {
                throw new AssertionError("a read that came after a write waits for it: " + key + " was to become "
                        + cell + ", then was read as " + missedBy);
            }
        }
    }

    @Override
    public void write(Key key, Cell cell, Durability durability, Consumer<WriteOutcome> then) {
        Write write = new Write(key, cell);
        underWay.computeIfAbsent(key, ignored -> new ArrayList<>()).add(write);
        storage.write(key, cell, durability, outcome -> {
            forget(write);
            write.ended(outcome);
            then.accept(outcome);
        });
    }

    private void forget(Write write) {
        List<Write> all = underWay.get(write.key);
        if (all != null && all.remove(write) && all.isEmpty()) {
            underWay.remove(write.key);
        }
    }

    @Override
    public void read(Key key, Consumer<ReadOutcome> then) {
        List<Write> before = List.copyOf(underWay.getOrDefault(key, List.of()));
        storage.read(key, outcome -> {
            before.forEach(write -> write.isFollowedBy(outcome));
            then.accept(outcome);
        });
    }

    @Override
    public ReadOutcome.@Nullable Found readAtOnce(Key key) {
        ReadOutcome.Found found = storage.readAtOnce(key);
        if (found != null) {
            underWay.getOrDefault(key, List.of()).forEach(write -> write.isFollowedBy(found));
        }
        return found;
    }

    @Override
    public void expect(List<Key> keys) {
        storage.expect(keys);
    }

    @Override
    public Uses uses() {
        return storage.uses();
    }

    @Override
    public void settled(Runnable then) {
        storage.settled(then);
    }

    @Override
    public void promise(long timestamp, Consumer<PromiseOutcome> then) {
        storage.promise(timestamp, then);
    }

    @Override
    public void scan(int firstSlot, int lastSlot, @Nullable Key after, int limit, Consumer<ScanOutcome> then) {
        storage.scan(firstSlot, lastSlot, after, limit, then);
    }
}
