package io.murmur.storage.sstable;

import io.murmur.storage.runtime.BackgroundJobs;
import io.murmur.storage.runtime.StoreCounter;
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
 * Handles an SSTable found damaged at run time. Immediately rejects requests for its slots, then durably records the
 * loss, quarantines the SSTable and notifies the shards. On a full disk, the later steps are retried until there is
 * space. After a crash before then, the damage is detected again.
 *
 * <p>Performs blocking I/O. Called on background threads.
 */
public final class DamageHandler {

    private static final Logger LOG = LoggerFactory.getLogger(DamageHandler.class);
    private static final Duration RETRY_DELAY = Duration.ofSeconds(1);

    private final SsTableSet tables;
    private final SlotMetadata slotMetadata;
    private final StoreThreads threads;
    private final BackgroundJobs jobs;
    private final StoreCounters counters;
    private final Listener listener;
    private final Set<Long> reported = new HashSet<>();

    /** Notified on a background thread after a damaged SSTable has been removed from the live set. */
    @FunctionalInterface
    public interface Listener {
        /** Reports the range of slots, inclusive, in which the SSTable may have had cells. */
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

    /** Reports a damaged SSTable. Ignores repeated reports, and SSTables that are no longer live. */
    public void report(long number, String message) {
        for (SsTable table : tables.tables()) {
            if (table.number() == number && isFirstReport(number)) {
                counters.increment(StoreCounter.SSTABLE_FAULTS);
                LOG.error("{}", message);
                slotMetadata.markDamagedByLiveSsTable(
                        table.stats().firstSlot(), table.stats().lastSlot(), message);
                quarantine(table);
            }
        }
    }

    private synchronized boolean isFirstReport(long number) {
        return reported.add(number);
    }

    private void quarantine(SsTable table) {
        try {
            slotMetadata.write();
            tables.quarantine(table);
        } catch (IOException e) {
            LOG.warn("could not quarantine SSTable {}; retrying in 1 s: {}", table.number(), e.toString());
            threads.runOnShard(
                    0,
                    () -> threads.timers().after(RETRY_DELAY, () -> {
                        if (jobs.tryStart()) {
                            threads.background().execute(() -> retryQuarantine(table));
                        }
                    }));
            return;
        }
        listener.tableLost(table.stats().firstSlot(), table.stats().lastSlot());
    }

    private void retryQuarantine(SsTable table) {
        try {
            quarantine(table);
        } finally {
            jobs.finish();
        }
    }
}
