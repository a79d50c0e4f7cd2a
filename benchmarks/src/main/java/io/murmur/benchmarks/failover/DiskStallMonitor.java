package io.murmur.benchmarks.failover;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * Detects stalls of the disk that all nodes share, by timing repeated fsyncs. No node can acknowledge a write during a
 * stall. Some virtual machines stall the disk while they return a dead process's memory to the host.
 */
final class DiskStallMonitor {
    private static final long INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(10);
    private static final long MIN_STALL_NANOS = TimeUnit.MILLISECONDS.toNanos(80);

    private final Thread thread;
    private volatile boolean stopped;
    private long stalledNanos;
    private long syncStartNanos;
    private boolean isSyncing;

    DiskStallMonitor(Path folder) {
        thread = Thread.ofPlatform().daemon().name("disk-watch").start(() -> run(folder.resolve("disk-watch")));
    }

    private void run(Path path) {
        try (FileChannel file = FileChannel.open(path, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
            while (!stopped) {
                file.write(ByteBuffer.allocate(1), 0);
                setSyncing(true);
                file.force(false);
                setSyncing(false);
                LockSupport.parkNanos(INTERVAL_NANOS);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } finally {
            setSyncing(false);
        }
    }

    private synchronized void setSyncing(boolean syncing) {
        long now = System.nanoTime();
        stalledNanos = stalledNanos(now);
        syncStartNanos = now;
        isSyncing = syncing;
    }

    /** Returns the total stall time so far. Thread-safe. */
    synchronized long stalledNanos(long nowNanos) {
        long syncNanos = isSyncing ? nowNanos - syncStartNanos : 0;
        return stalledNanos + (syncNanos >= MIN_STALL_NANOS ? syncNanos : 0);
    }

    void stop() throws InterruptedException {
        stopped = true;
        thread.join();
    }
}
