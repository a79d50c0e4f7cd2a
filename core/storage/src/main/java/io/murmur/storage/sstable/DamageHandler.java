package io.murmur.storage.sstable;

import io.murmur.storage.runtime.BackgroundJobs;
import io.murmur.storage.runtime.StoreCounters;
import io.murmur.storage.runtime.StoreThreads;
import io.murmur.storage.slot.SlotMetadata;
import java.io.IOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handler of damage: what follows when a table turns out to be damaged while the store serves. What it may have held is refused at once; that it is lost is
 * made durable; then the table is set aside, and each shard is told. On a full disk all but the first waits until there is room: after a
 * crash before that, the table is found damaged again.
 *
 * <p>Called on background threads; blocks.
 */
public final class DamageHandler {

    private static final Logger LOG = LoggerFactory.getLogger(DamageHandler.class);
    private static final Duration PAUSE = Duration.ofSeconds(1);

    private final SsTableSet tables;
    private final SlotMetadata slotMetadata;
    private final StoreThreads threads;
    private final BackgroundJobs jobs;
    private final StoreCounters counters;
    private final Listener listener;
    private final Set<Long> found = new HashSet<>();

    /** Is notified, on a background thread, after a damaged table has been removed from the live set. */
    @FunctionalInterface
    public interface Listener {
        /** Reports the range of slots, inclusive, in which the table may have held cells. */
        void tableLost(int firstSlot, int lastSlot);
    }

    public DamageHandler(
            SsTableSet tables,
            SlotMetadata slotMetadata,
            StoreThreads threads,
            BackgroundJobs jobs,
            StoreCounters counters,
            Listener listener) {
        this.tables = tables;
        this.slotMetadata = slotMetadata;
        this.threads = threads;
        this.jobs = jobs;
        this.counters = counters;
        this.listener = listener;
    }

    /** A table has been found damaged. Only the first time, and only while it counts, something follows. */
    public void found(long number, String what) {
        for (SsTable table : tables.tables()) {
            if (table.number() == number && isFirst(number)) {
                counters.recordDamagedTable();
                LOG.error("{}", what);
                slotMetadata.loseLeaving(
                        table.facts().firstSlot(), table.facts().lastSlot(), what);
                setAside(table);
            }
        }
    }

    private synchronized boolean isFirst(long number) {
        return found.add(number);
    }

    private void setAside(SsTable table) {
        try {
            slotMetadata.write();
            tables.setAside(table);
        } catch (IOException e) {
            LOG.warn("table {} could not be set aside, and will be: {}", table.number(), e.toString());
            threads.toShard(
                    0,
                    () -> threads.timers().after(PAUSE, () -> {
                        if (jobs.begin()) {
                            threads.background().execute(() -> setAsideLater(table));
                        }
                    }));
            return;
        }
        listener.tableLost(table.facts().firstSlot(), table.facts().lastSlot());
    }

    private void setAsideLater(SsTable table) {
        try {
            setAside(table);
        } finally {
            jobs.end();
        }
    }
}
