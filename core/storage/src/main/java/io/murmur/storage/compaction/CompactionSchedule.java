package io.murmur.storage.compaction;

import io.murmur.storage.runtime.BackgroundJobs;
import io.murmur.storage.runtime.StoreCounters;
import io.murmur.storage.sstable.DamageHandler;
import io.murmur.storage.sstable.DamagedTableException;
import io.murmur.storage.sstable.SsTable;
import io.murmur.storage.sstable.SsTableSet;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Schedule of compactions: one at a time in the background, step by step, as long as there are tables to merge. */
public final class CompactionSchedule {

    private static final Logger LOG = LoggerFactory.getLogger(CompactionSchedule.class);

    private final SsTableSet tables;
    private final Executor background;
    private final BackgroundJobs jobs;
    private final DamageHandler losses;
    private final Purge purge;
    private final StoreCounters counters;
    private final AtomicBoolean running = new AtomicBoolean();

    public CompactionSchedule(
            SsTableSet tables,
            Executor background,
            BackgroundJobs jobs,
            DamageHandler losses,
            Purge purge,
            StoreCounters counters) {
        this.tables = tables;
        this.background = background;
        this.jobs = jobs;
        this.losses = losses;
        this.purge = purge;
        this.counters = counters;
    }

    /** Begins a compaction unless one is under way. From any thread. */
    public void beginIfDue() {
        List<SsTable> now = tables.tables();
        if (Compaction.choose(now).isEmpty() && !purge.isDue(now)) {
            return;
        }
        if (running.compareAndSet(false, true)) {
            if (jobs.begin()) {
                background.execute(this::begin);
            } else {
                running.set(false);
            }
        }
    }

    private void begin() {
        dropCleared();
        List<SsTable> now = tables.tables();
        List<SsTable> bySize = Compaction.choose(now);
        List<SsTable> chosen = bySize.isEmpty() ? purge.choose(now) : bySize;
        if (chosen.isEmpty()) {
            end();
            return;
        }
        try {
            Compaction compaction = Compaction.begin(tables, chosen, purge, counters);
            if (compaction == null) {
                end();
            } else {
                step(compaction);
            }
        } catch (IOException e) {
            LOG.warn("a compaction could not begin; the next flush tries again: {}", e.toString());
            end();
        } catch (UncheckedIOException e) {
            broken(e);
        }
    }

    private void dropCleared() {
        List<SsTable> cleared = purge.cleared(tables.tables());
        if (cleared.isEmpty()) {
            return;
        }
        try {
            tables.replace(cleared, null);
            purge.merged(cleared);
            cleared.forEach(table -> counters.recordPurged(table.facts().entries()));
        } catch (IOException e) {
            LOG.warn(
                    "tables that have been cleared could not be dropped; the next flush tries again: {}", e.toString());
        }
    }

    private void step(Compaction compaction) {
        try {
            if (jobs.areClosing()) {
                compaction.abandon();
                end();
            } else if (compaction.step()) {
                background.execute(() -> step(compaction));
            } else {
                counters.recordCompaction();
                end();
                beginIfDue();
            }
        } catch (IOException e) {
            LOG.warn("a compaction failed; the next flush tries again: {}", e.toString());
            compaction.abandon();
            end();
        } catch (UncheckedIOException e) {
            compaction.abandon();
            broken(e);
        }
    }

    private void broken(UncheckedIOException e) {
        if (e.getCause() instanceof DamagedTableException damaged) {
            losses.found(damaged.number(), "a table could not be merged: " + damaged.getMessage());
        } else {
            LOG.warn("a compaction failed; the next flush tries again: {}", e.toString());
        }
        end();
    }

    private void end() {
        running.set(false);
        jobs.end();
    }
}
