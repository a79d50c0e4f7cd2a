package io.murmur.storage;

import io.murmur.cluster.Storage.Entry;
import io.murmur.cluster.Storage.ScanOutcome;
import io.murmur.cluster.Storage.StorageFault;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Scan of a shard until it has its page. A page without any entry would not tell its reader where to go on, so the scan goes on by itself
 * behind a stretch of hidden cells. The page shows one moment, that of its answer: so when a key has changed in what has been passed
 * over, the scan begins again.
 */
final class ShardScan {
    private final WholeCells cells;
    private final Visibility visibility;
    private final IntPredicate owns;
    private final List<ShardScan> passing;
    private final int firstSlot;
    private final int lastSlot;
    private final @Nullable Key after;
    private final int limit;
    private final Consumer<ScanOutcome> then;
    private @Nullable Key passed;
    private long restarts;

    /** @param passing scans that have passed over hidden cells and go on behind them; they are told of changes */
    ShardScan(
            WholeCells cells,
            Visibility visibility,
            IntPredicate owns,
            List<ShardScan> passing,
            int firstSlot,
            int lastSlot,
            @Nullable Key after,
            int limit,
            Consumer<ScanOutcome> then) {
        this.cells = cells;
        this.visibility = visibility;
        this.owns = owns;
        this.passing = passing;
        this.firstSlot = firstSlot;
        this.lastSlot = lastSlot;
        this.after = after;
        this.limit = limit;
        this.then = then;
        this.passed = after;
    }

    void step() {
        if (cells.lookUps >= WholeCells.MAX_LOOK_UPS) {
            answer(new ScanOutcome.Refused(StorageFault.OVERLOADED, cells.lookUps + " table look-ups wait"));
            return;
        }
        if (!cells.jobs.begin()) {
            answer(new ScanOutcome.Refused(StorageFault.STOPPED, "the storage has been closed"));
            return;
        }
        cells.lookUps++;
        Key from = passed;
        long dropsBefore = cells.memory.drops();
        long lossesBefore = cells.losses;
        long restartsBefore = restarts;
        cells.threads.reads().execute(() -> {
            SsTableSet.Page page = new SsTableSet.Page(List.of(), false);
            @Nullable IOException broken = null;
            try {
                // Tables hold the cells of all shards, and only its own shard knows what is newer than they.
                page = cells.tables.scan(firstSlot, lastSlot, owns, from, limit);
            } catch (IOException e) {
                broken = e;
            } catch (UncheckedIOException e) {
                broken = e.getCause();
            }
            if (broken != null) {
                cells.report(broken);
            }
            cells.jobs.end();
            SsTableSet.Page inTables = page;
            @Nullable IOException failure = broken;
            cells.threads.toShard(cells.index, () -> {
                cells.lookUps--;
                if (failure != null) {
                    answer(new ScanOutcome.Refused(
                            DamagedTableException.faultOf(failure), WholeCells.tableFault(failure)));
                } else if (cells.losses != lossesBefore) {
                    passed = after;
                    step();
                } else if (cells.memory.drops() != dropsBefore || restarts != restartsBefore) {
                    step();
                } else {
                    TreeMap<Key, Cell> found = new TreeMap<>();
                    inTables.entries().forEach(entry -> found.merge(entry.key(), entry.cell(), Cell::mergePresent));
                    cells.memory.joinFirst(found, firstSlot, lastSlot, from, limit);
                    if (inTables.isCut()) {
                        // Behind the last one the cells.tables may have what cells.memory has not.
                        found.tailMap(inTables.entries().getLast().key(), false).clear();
                    }
                    stepped(found, inTables.isCut());
                }
            });
        });
    }

    /** The first entries of all there is, of which some may be hidden. */
    private void stepped(TreeMap<Key, Cell> found, boolean isCut) {
        List<Entry> seen = new ArrayList<>();
        int count = 0;
        for (var entry : found.entrySet()) {
            if (count == limit) {
                break;
            }
            count++;
            passed = entry.getKey();
            if (!visibility.isHidden(entry.getKey(), entry.getValue())) {
                seen.add(new Entry(entry.getKey(), entry.getValue()));
            }
        }
        boolean mayBeMore = isCut || count == limit;
        if (!seen.isEmpty() || !mayBeMore) {
            answer(new ScanOutcome.Page(seen, mayBeMore));
        } else {
            if (!passing.contains(this)) {
                passing.add(this);
            }
            step();
        }
    }

    private void answer(ScanOutcome outcome) {
        passing.remove(this);
        then.accept(outcome);
    }

    void hasChanged(Key key) {
        if (passed != null && key.compareTo(passed) <= 0 && (after == null || key.compareTo(after) > 0)) {
            passed = after;
            restarts++;
        }
    }
}
