package io.murmur.datatypes.page;

import io.murmur.datatypes.tree.CollectionId;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.ring.Ring;
import io.murmur.spi.Storage;
import java.util.BitSet;
import java.util.concurrent.Executor;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Finds the paged collections in local storage, one partition after another. The scan skips the remaining pages of each
 * collection, and the cells of the users' caches. Confined to the shard's thread.
 */
final class CollectionCensus {
    private static final int SCAN_LIMIT = 8;

    private final Storage storage;
    private final Executor loop;
    private final Predicate<Key> onFound;
    private final BitSet pending = new BitSet();
    private int partition = -1;
    private boolean isInPartition;
    private @Nullable Key after;
    private boolean isRunning;

    /**
     * Creates an idle census.
     *
     * @param onFound receives a cell of each collection, and returns false to pause the census before that cell
     */
    CollectionCensus(Storage storage, Executor loop, Predicate<Key> onFound) {
        this.storage = storage;
        this.loop = loop;
        this.onFound = onFound;
    }

    /** Schedules a complete scan of a partition. */
    void add(int partitionToScan) {
        pending.set(partitionToScan);
    }

    /** Continues with the scheduled partitions. */
    void resume(Ring ring) {
        if (isRunning || (!isInPartition && pending.isEmpty())) {
            return;
        }
        if (!isInPartition) {
            partition = pending.nextSetBit(partition + 1 < pending.length() ? partition + 1 : 0);
            pending.clear(partition);
            isInPartition = true;
            after = null;
        }
        isRunning = true;
        storage.scan(ring.firstSlot(partition), ring.lastSlot(partition), after, SCAN_LIMIT, outcome -> {
            isRunning = false;
            if (!(outcome instanceof Storage.ScanOutcome.CellPage page)) {
                isInPartition = false;
                add(partition);
            } else if (page.entries().stream().allMatch(this::visit)) {
                isInPartition = page.continueAfter() != null;
                loop.execute(() -> resume(ring));
            }
        });
    }

    private boolean visit(Storage.KeyedCell entry) {
        Key key = entry.key();
        if (after != null && key.compareTo(after) <= 0) {
            return true;
        }
        CollectionId id = entry.cell() instanceof Cell.Live ? PageKeys.collectionOf(key) : null;
        if (id != null && !onFound.test(key)) {
            return false;
        }
        Key skipTo = id == null
                ? PageKeys.first(Key.baseCache(key.cache()), key.slot())
                : PageKeys.before(key.cache(), id, Long.MAX_VALUE);
        after = skipTo.compareTo(key) > 0 ? skipTo : key;
        return true;
    }
}
