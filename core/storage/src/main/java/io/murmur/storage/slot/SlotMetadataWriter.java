package io.murmur.storage.slot;

import io.murmur.storage.runtime.BackgroundJobs;
import io.murmur.storage.runtime.StoreThreads;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writer of the slots' metadata in the background: what is asked for while it is being written goes with the next time. On a full disk it tries again,
 * until there is room. From any thread.
 */
public final class SlotMetadataWriter {

    private static final Logger LOG = LoggerFactory.getLogger(SlotMetadataWriter.class);
    private static final Duration PAUSE = Duration.ofSeconds(1);

    private final SlotMetadata slotMetadata;
    private final StoreThreads threads;
    private final BackgroundJobs jobs;
    private final AtomicBoolean due = new AtomicBoolean();

    public SlotMetadataWriter(SlotMetadata slotMetadata, StoreThreads threads, BackgroundJobs jobs) {
        this.slotMetadata = slotMetadata;
        this.threads = threads;
        this.jobs = jobs;
    }

    public void writeSoon() {
        if (due.compareAndSet(false, true)) {
            begin();
        }
    }

    private void begin() {
        if (jobs.begin()) {
            threads.background().execute(this::write);
        }
    }

    private void write() {
        due.set(false);
        try {
            slotMetadata.write();
        } catch (IOException e) {
            LOG.warn("the metadata of the slots could not be written, and will be again: {}", e.toString());
            if (due.compareAndSet(false, true)) {
                threads.toShard(0, () -> threads.timers().after(PAUSE, this::begin));
            }
        } finally {
            jobs.end();
        }
    }
}
