package io.murmur.node.memory;

import java.lang.management.ManagementFactory;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Requests a concurrent garbage collection after SSTables have been deleted, at most once a minute. A deleted file keeps
 * its disk space while it is memory-mapped, and only the collector unmaps it: MapDB's {@code cleanerHackEnable} fails for
 * read-only files. Young collections do not suffice, and they suppress G1's periodic collection.
 */
public final class MappedFileReleaser {

    private final LongSupplier deletedFiles;
    private long releasedFiles;

    private MappedFileReleaser(LongSupplier deletedFiles) {
        this.deletedFiles = deletedFiles;
    }

    /**
     * Starts on a daemon thread. Does nothing without {@link HeapTrimmer#JVM_OPTION}.
     *
     * @param deletedFiles returns the number of SSTables deleted so far
     */
    public static void start(LongSupplier deletedFiles) {
        if (ManagementFactory.getRuntimeMXBean().getInputArguments().contains(HeapTrimmer.JVM_OPTION)) {
            var unused = Executors.newSingleThreadScheduledExecutor(Thread.ofPlatform()
                            .name("mapped-file-releaser")
                            .daemon()
                            .factory())
                    .scheduleWithFixedDelay(new MappedFileReleaser(deletedFiles)::release, 1, 1, TimeUnit.MINUTES);
        }
    }

    private void release() {
        long deleted = deletedFiles.getAsLong();
        if (deleted != releasedFiles) {
            releasedFiles = deleted;
            System.gc();
        }
    }
}
