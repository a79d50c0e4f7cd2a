package io.murmur.storage.sstable;

import io.murmur.model.Clock;
import io.murmur.spi.Storage.StorageFault;
import io.murmur.spi.Timers.Timer;
import io.murmur.storage.runtime.BackgroundJobs;
import io.murmur.storage.runtime.StoreThreads;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs one shard's blocking SSTable reads on the read threads, and delivers their results on the shard's thread. Counts
 * the reads in flight for backpressure, and reports damaged tables. Confined to the shard's thread.
 *
 * <p>Waking a thread costs more than a lookup in the page cache, so the lookups of one event-loop iteration form a
 * batch.
 */
public final class SsTableReads {

    private static final int MAX_IN_FLIGHT = 4096;
    private static final int READS_PER_NOTIFICATION = 1024;
    private static final int MAX_BATCH_SIZE = 64;

    /** A lookup that takes longer has probably waited for the disk. */
    private static final long SLOW_READ_NANOS = 50_000;

    /** The time for which a read that does not return may delay the rest of its batch. */
    private static final Duration MAX_STALL = Duration.ofMillis(2);

    private final int shard;
    private final SsTableSet tables;
    private final StoreThreads threads;
    private final BackgroundJobs jobs;
    private final DamageHandler damage;
    private final Clock clock;
    private final List<Job<?>> lookups = new ArrayList<>();
    private int inFlight;
    private long lostTables;
    private long started;
    private Runnable onManyReads = () -> {};

    /** A blocking read of the live SSTables. */
    @FunctionalInterface
    public interface Read<T> {
        T from(SsTableSet tables) throws IOException;
    }

    private record Job<T>(Read<T> read, Consumer<T> onResult, BiConsumer<StorageFault, String> onFailure) {}

    public SsTableReads(
            int shard,
            SsTableSet tables,
            StoreThreads threads,
            BackgroundJobs jobs,
            DamageHandler damage,
            Clock clock) {
        this.shard = shard;
        this.tables = tables;
        this.threads = threads;
        this.jobs = jobs;
        this.damage = damage;
        this.clock = clock;
    }

    /**
     * Returns whether requests that may need another read must be rejected.
     *
     * @param expected reads that are not in flight yet but must be counted
     */
    public boolean isFull(int expected) {
        return inFlight + expected >= MAX_IN_FLIGHT;
    }

    /** Registers a callback that runs after every {@value #READS_PER_NOTIFICATION} reads. */
    public void onManyReads(Runnable callback) {
        onManyReads = callback;
    }

    /** Describes the backlog, for the error message of a rejected request. */
    public String backlog() {
        return inFlight + " SSTable reads are pending";
    }

    /** Records that the SSTables have lost cells through damage or cleanup, or have gained some through bulk writes. */
    public void tableLost() {
        lostTables++;
    }

    /**
     * Returns the number of calls of {@link #tableLost}. A read must be repeated if this number changes while it
     * runs.
     */
    public long lostTables() {
        return lostTables;
    }

    /** Starts a read, even if {@link #isFull}. Exactly one of the callbacks is called, on the shard's thread. */
    public <T> void submit(Read<T> read, Consumer<T> onResult, BiConsumer<StorageFault, String> onFailure) {
        countStarted();
        new Batch(List.of(new Job<>(read, onResult, onFailure))).start();
    }

    /** Like {@link #submit}, for a read of one key. It starts with the other lookups of this event-loop iteration. */
    public <T> void submitLookup(Read<T> read, Consumer<T> onResult, BiConsumer<StorageFault, String> onFailure) {
        countStarted();
        lookups.add(new Job<>(read, onResult, onFailure));
        if (lookups.size() == 1) {
            threads.runOnShard(shard, this::startLookups);
        } else if (lookups.size() == MAX_BATCH_SIZE) {
            startLookups();
        }
    }

    private void countStarted() {
        inFlight++;
        if (++started % READS_PER_NOTIFICATION == 0) {
            onManyReads.run();
        }
    }

    private void startLookups() {
        if (!lookups.isEmpty()) {
            Batch batch = new Batch(List.copyOf(lookups));
            lookups.clear();
            batch.start();
        }
    }

    /** Performs a read on a read thread, and returns the task that completes it on the shard's thread. */
    private <T> Runnable perform(Job<T> job) {
        try {
            T result = job.read().from(tables);
            return () -> job.onResult().accept(result);
        } catch (IOException e) {
            return failed(e, job.onFailure());
        } catch (UncheckedIOException e) {
            return failed(Objects.requireNonNull(e.getCause()), job.onFailure());
        }
    }

    /** Reports damage on the read thread, and returns the task that completes the read on the shard's thread. */
    private Runnable failed(IOException failure, BiConsumer<StorageFault, String> onFailure) {
        String detail = "could not read an SSTable: " + failure.getMessage();
        if (failure instanceof DamagedTableException damaged) {
            damage.report(damaged.number(), detail);
        }
        return () -> onFailure.accept(DamagedTableException.faultOf(failure), detail);
    }

    /**
     * Reads that one worker performs in sequence, and whose results return to the shard together. Whenever a read is
     * slow or stalls, the finished results return early, and more workers share the remaining reads.
     */
    private final class Batch {
        private final List<Job<?>> reads;
        private final AtomicInteger nextRead = new AtomicInteger();
        private final AtomicInteger workers = new AtomicInteger();
        private final Queue<Runnable> completions = new ConcurrentLinkedQueue<>();
        private int completed;
        private @Nullable Timer stallCheck;

        Batch(List<Job<?>> reads) {
            this.reads = reads;
        }

        void start() {
            if (!tryAddWorker()) {
                inFlight -= reads.size();
                reads.forEach(job -> job.onFailure().accept(StorageFault.STOPPED, "the storage has been closed"));
            } else if (reads.size() > 1) {
                checkForStallAfter(MAX_STALL);
            }
        }

        private void checkForStallAfter(Duration delay) {
            stallCheck = threads.timersOf(shard).after(delay, () -> {
                if (hasWaitingReads()) {
                    checkForStallAfter(delay.multipliedBy(2));
                }
                // More workers would not help while the first is still waiting for a thread.
                if (nextRead.get() > 0) {
                    onSlowRead();
                }
            });
        }

        private boolean hasWaitingReads() {
            return nextRead.get() < reads.size();
        }

        private boolean tryAddWorker() {
            boolean isAdded = hasWaitingReads() && workers.incrementAndGet() <= reads.size() && jobs.tryStart();
            if (isAdded) {
                threads.reads().execute(this::work);
            }
            return isAdded;
        }

        /** Performs reads until none is waiting. Runs on a read thread. */
        private void work() {
            try {
                long startNanos = clock.monotonicNanos();
                for (int index = nextRead.getAndIncrement(); index < reads.size(); index = nextRead.getAndIncrement()) {
                    completions.add(perform(reads.get(index)));
                    long endNanos = clock.monotonicNanos();
                    if (hasWaitingReads() && endNanos - startNanos > SLOW_READ_NANOS) {
                        onSlowRead();
                        endNanos = clock.monotonicNanos();
                    }
                    startNanos = endNanos;
                }
            } finally {
                jobs.finish();
                deliver();
            }
        }

        /** Adds two workers, so that a cold disk has nine parallel reads in the third round. Thread-safe. */
        private void onSlowRead() {
            tryAddWorker();
            tryAddWorker();
            deliver();
        }

        /** Passes the finished results to the shard. Thread-safe. */
        private void deliver() {
            if (!completions.isEmpty()) {
                threads.runOnShard(shard, this::complete);
            }
        }

        private void complete() {
            try {
                for (Runnable completion = completions.poll(); completion != null; completion = completions.poll()) {
                    inFlight--;
                    if (++completed == reads.size() && stallCheck != null) {
                        stallCheck.cancel();
                    }
                    completion.run();
                }
            } finally {
                // A callback that throws must not leave the others waiting.
                deliver();
            }
        }
    }
}
