package io.murmur.storage.sstable;

import io.murmur.model.Clock;
import io.murmur.spi.Disk;
import io.murmur.storage.runtime.BackgroundJobs;
import io.murmur.storage.runtime.StoreCounter;
import io.murmur.storage.runtime.StoreCounters;
import io.murmur.storage.runtime.StoreThreads;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Verifies SSTable checksums in the background: each once a day, in an hour that follows from its number. This detects
 * silent corruption while other replicas still have the data. A restart neither repeats nor postpones the work.
 *
 * <p>Throttled by a pause before each step.
 */
public final class Scrub {

    private static final long HOUR_MILLIS = Duration.ofHours(1).toMillis();
    private static final int HOURS_PER_DAY = 24;
    /** Limits scrubbing to about 20 MiB/s. */
    private static final Duration STEP_DELAY = Duration.ofMillis(50);

    private static final int STEP_BYTES = 1 << 20;

    private final SsTableSet tables;
    private final StoreThreads threads;
    private final BackgroundJobs jobs;
    private final StoreCounters counters;
    private final DamageHandler damageHandler;
    private final Deque<SsTable> queue = new ArrayDeque<>();
    private final LongSupplier millis;
    private @Nullable Progress progress;

    /** The last hour whose SSTables have been queued, since the Unix epoch. */
    private long hour;

    /** Progress through the SSTable being verified. */
    private record Progress(SsTable table, Disk.Source source, CRC32C crc, long[] read) {}

    public Scrub(
            SsTableSet tables,
            StoreThreads threads,
            BackgroundJobs jobs,
            StoreCounters counters,
            DamageHandler damageHandler,
            Clock clock) {
        // Steps of the wall clock must not skip or repeat an hour.
        long offsetMillis = clock.wallMillis() - clock.monotonicNanos() / 1_000_000;
        this.millis = () -> offsetMillis + clock.monotonicNanos() / 1_000_000;
        this.tables = tables;
        this.threads = threads;
        this.jobs = jobs;
        this.counters = counters;
        this.damageHandler = damageHandler;
    }

    /** Starts scrubbing with the current hour's SSTables, except for those that were verified at startup. */
    public void start() {
        hour = millis.getAsLong() / HOUR_MILLIS;
        tablesOf(hour).filter(table -> !table.isVerified()).forEach(queue::add);
        scheduleStep();
    }

    private Stream<SsTable> tablesOf(long anyHour) {
        return tables.tables().stream().filter(table -> (table.number() - anyHour) % HOURS_PER_DAY == 0);
    }

    private void scheduleStep() {
        boolean isIdle = progress == null && queue.isEmpty();
        stepAfter(isIdle ? Duration.ofMillis(HOUR_MILLIS - millis.getAsLong() % HOUR_MILLIS) : STEP_DELAY);
    }

    private void stepAfter(Duration pause) {
        threads.runOnShard(
                0,
                () -> threads.timers().after(pause, () -> {
                    if (jobs.tryStart()) {
                        threads.background().execute(this::step);
                    }
                }));
    }

    private void step() {
        try {
            long now = millis.getAsLong() / HOUR_MILLIS;
            if (queue.isEmpty()) {
                LongStream.rangeClosed(Math.max(hour, now - HOURS_PER_DAY) + 1, now)
                        .forEach(due -> tablesOf(due).forEach(queue::add));
                hour = now;
            }
            verifyNextChunk();
        } finally {
            jobs.finish();
        }
        scheduleStep();
    }

    private void verifyNextChunk() {
        Progress current = progress == null ? next() : progress;
        if (current == null) {
            return;
        }
        SsTable table = current.table();
        if (!tables.tables().contains(table)) {
            // A deleted file keeps its disk space while it is open.
            close(current);
            return;
        }
        try {
            ByteBuffer chunk = ByteBuffer.allocate(STEP_BYTES);
            int read = current.source().read(current.read()[0], chunk);
            current.crc().update(chunk.flip());
            current.read()[0] += read;
            if (read == STEP_BYTES) {
                return;
            }
            SsTable.FileChecksum sum = new SsTable.FileChecksum(
                    current.read()[0], (int) current.crc().getValue());
            if (!sum.matches(table.stats())) {
                throw new IOException("wrong checksum or length");
            }
            counters.increment(StoreCounter.TABLES_SCRUBBED);
        } catch (IOException e) {
            damageHandler.report(table.number(), "SSTable " + table.number() + " is damaged: " + e.getMessage());
        }
        close(current);
    }

    private void close(Progress current) {
        progress = null;
        try {
            current.source().close();
        } catch (IOException ignored) {
            // The file was only read, so no data is lost.
        }
    }

    /** Opens the next queued SSTable that still exists, or returns null. */
    private @Nullable Progress next() {
        List<SsTable> current = tables.tables();
        for (SsTable table = queue.poll(); table != null; table = queue.poll()) {
            try {
                table.verifyMetadata();
                progress = new Progress(
                        table, tables.disk().open(SsTable.fileOf(table.number())), new CRC32C(), new long[1]);
                return progress;
            } catch (IOException e) {
                if (current.contains(table) && !DamagedTableException.isEnvironmentFailure(e)) {
                    damageHandler.report(table.number(), "SSTable " + table.number() + " cannot be read: " + e);
                }
            }
        }
        return null;
    }
}
