package io.murmur.storage;

import com.google.common.collect.Comparators;
import io.murmur.spi.Deadline;
import io.murmur.spi.DeadlineIndex;
import io.murmur.spi.PurgeBoundaries;
import io.murmur.storage.memtable.Memtables;
import io.murmur.storage.sstable.SlotRange;
import io.murmur.storage.sstable.SsTableReads;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Merges the deadlines in the SSTables with those of one shard's memtables, which have no index. */
record ShardDeadlines(Memtables memtables, SsTableReads reads, PurgeBoundaries boundaries) implements DeadlineIndex {

    @Override
    public void list(
            String index,
            int firstSlot,
            int lastSlot,
            Deadline after,
            int limit,
            Consumer<@Nullable List<Deadline>> callback) {
        long purgedMillis = index.equals(Deadline.CONTENTS)
                ? PurgeBoundaries.NONE
                : IntStream.rangeClosed(firstSlot, lastSlot)
                        .mapToLong(boundaries::of)
                        .min()
                        .orElseThrow();
        Deadline from = Comparators.max(after, Deadline.at(purgedMillis));
        long flushes = memtables.flushCount();
        reads.submit(
                tables -> tables.deadlines(index, new SlotRange(firstSlot, lastSlot - firstSlot + 1), from, limit),
                page -> {
                    if (memtables.flushCount() != flushes) {
                        list(index, firstSlot, lastSlot, after, limit, callback);
                        return;
                    }
                    memtables.forEachDeadline(index, firstSlot, lastSlot, deadline -> {
                        if (deadline.compareTo(from) > 0) {
                            deadline.addTo(page, limit);
                        }
                    });
                    callback.accept(List.copyOf(page));
                },
                (fault, detail) -> callback.accept(null));
    }
}
