package io.murmur.storage.slot;

import io.murmur.storage.runtime.BackgroundJobs;
import io.murmur.storage.runtime.StoreThreads;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes {@link SlotMetadata} in the background. Changes made during a write go into the next one. Retries every second
 * after a failure such as a full disk. Thread-safe.
 */
public final class SlotMetadataWriter {

    private static final Logger LOG = LoggerFactory.getLogger(SlotMetadataWriter.class);
    private static final Duration RETRY_DELAY = Duration.ofSeconds(1);

    private final SlotMetadata slotMetadata;
    private final StoreThreads threads;
    private final BackgroundJobs jobs;
    private final AtomicBoolean isScheduled = new AtomicBoolean();

    public SlotMetadataWriter(SlotMetadata slotMetadata, StoreThreads threads, BackgroundJobs jobs) {
        this.slotMetadata = slotMetadata;
        this.threads = threads;
        this.jobs = jobs;
    }

    public void writeSoon() {
        if (isScheduled.compareAndSet(false, true)) {
            start();
        }
    }

    private void start() {
        if (jobs.tryStart()) {
            threads.background().execute(this::write);
        }
    }

    private void write() {
        isScheduled.set(false);
        try {
            slotMetadata.write();
        } catch (IOException e) {
            LOG.warn("could not write the slot metadata file; retrying in 1 s: {}", e.toString());
            if (isScheduled.compareAndSet(false, true)) {
                threads.runOnShard(0, () -> threads.timers().after(RETRY_DELAY, this::start));
            }
        } finally {
            jobs.finish();
        }
    }
}
