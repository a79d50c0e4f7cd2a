package io.murmur.storage.sstable;

import io.murmur.cluster.Storage.StorageFault;
import io.murmur.storage.runtime.BackgroundJobs;
import io.murmur.storage.runtime.StoreThreads;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * Runs one shard's blocking SSTable reads on the read threads, and delivers their results on the shard's thread. Counts
 * the reads in flight for backpressure, and reports damaged tables. Confined to the shard's thread.
 */
public final class SsTableReads {

    private static final int MAX_IN_FLIGHT = 4096;
    private static final int READS_PER_NOTIFICATION = 1024;

    private final int shard;
    private final SsTableSet tables;
    private final StoreThreads threads;
    private final BackgroundJobs jobs;
    private final DamageHandler damage;
    private int inFlight;
    private long lostTables;
    private long started;
    private Runnable onManyReads = () -> {};

    /** A blocking read of the live SSTables. */
    @FunctionalInterface
    public interface Read<T> {
        T from(SsTableSet tables) throws IOException;
    }

    public SsTableReads(int shard, SsTableSet tables, StoreThreads threads, BackgroundJobs jobs, DamageHandler damage) {
        this.shard = shard;
        this.tables = tables;
        this.threads = threads;
        this.jobs = jobs;
        this.damage = damage;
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

    /** Records that cells have been removed, with a damaged SSTable or by cleanup. */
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
        if (!jobs.tryStart()) {
            onFailure.accept(StorageFault.STOPPED, "the storage has been closed");
            return;
        }
        inFlight++;
        if (++started % READS_PER_NOTIFICATION == 0) {
            onManyReads.run();
        }
        threads.reads().execute(() -> {
            Runnable completion;
            try {
                T result = read.from(tables);
                completion = () -> {
                    inFlight--;
                    onResult.accept(result);
                };
            } catch (IOException e) {
                completion = failed(e, onFailure);
            } catch (UncheckedIOException e) {
                completion = failed(Objects.requireNonNull(e.getCause()), onFailure);
            } finally {
                jobs.finish();
            }
            threads.runOnShard(shard, completion);
        });
    }

    /** Reports damage on the read thread, and returns the task that completes the read on the shard's thread. */
    private Runnable failed(IOException failure, BiConsumer<StorageFault, String> onFailure) {
        String detail = "could not read an SSTable: " + failure.getMessage();
        if (failure instanceof DamagedTableException damaged) {
            damage.report(damaged.number(), detail);
        }
        return () -> {
            inFlight--;
            onFailure.accept(DamagedTableException.faultOf(failure), detail);
        };
    }
}
