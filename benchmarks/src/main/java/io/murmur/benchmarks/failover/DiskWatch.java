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
 * Watch of the one disk that all nodes share here: it syncs a byte again and again, and adds up the syncs that take very long. While the disk stands still no node can
 * acknowledge anything. Some virtual machines stop it whenever they give the memory of an ended process back to their host.
 */
final class DiskWatch {
    private static final long EVERY_NANOS = TimeUnit.MILLISECONDS.toNanos(10);
    private static final long STANDSTILL_NANOS = TimeUnit.MILLISECONDS.toNanos(80);

    private final Thread thread;
    private volatile boolean stopped;
    private long stoodStillNanos;
    private long syncBeganNanos;
    private boolean isSyncing;

    /** Begins to watch the disk of a folder. */
    DiskWatch(Path folder) {
        thread = Thread.ofPlatform().daemon().name("disk-watch").start(() -> run(folder.resolve("disk-watch")));
    }

    private void run(Path path) {
        try (FileChannel file = FileChannel.open(path, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
            while (!stopped) {
                file.write(ByteBuffer.allocate(1), 0);
                note(true);
                file.force(false);
                note(false);
                LockSupport.parkNanos(EVERY_NANOS);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } finally {
            note(false);
        }
    }

    private synchronized void note(boolean begins) {
        long now = System.nanoTime();
        stoodStillNanos = stoodStillNanos(now);
        syncBeganNanos = now;
        isSyncing = begins;
    }

    /** Returns for how long the disk has stood still by now, all times together. From any thread. */
    synchronized long stoodStillNanos(long nowNanos) {
        long syncNanos = isSyncing ? nowNanos - syncBeganNanos : 0;
        return stoodStillNanos + (syncNanos >= STANDSTILL_NANOS ? syncNanos : 0);
    }

    void stop() throws InterruptedException {
        stopped = true;
        thread.join();
    }
}
