package io.murmur.antientropy;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.spi.BulkWrites;
import java.util.ArrayList;
import java.util.List;

/** Holds bulk writes in memory, where a crash loses them, until they are flushed or fill a batch. */
final class FakeBulkWrites implements BulkWrites {

    static final int BATCH_SIZE = 64;

    private final RepairWriter.DurableWriter writer;
    private final List<Runnable> held = new ArrayList<>();
    private final List<Runnable> waiting = new ArrayList<>();
    private int inFlight;

    FakeBulkWrites(RepairWriter.DurableWriter writer) {
        this.writer = writer;
    }

    @Override
    public void write(Key key, Cell cell, Listener listener) {
        held.add(() -> writer.write(key, cell, outcome -> {
            listener.onWritten(key, cell, outcome);
            if (--inFlight == 0) {
                runAll(waiting);
            }
        }));
    }

    @Override
    public void whenReady(Runnable task) {
        if (held.size() >= BATCH_SIZE) {
            flush();
        }
        task.run();
    }

    @Override
    public void flush() {
        inFlight += held.size();
        runAll(held);
    }

    @Override
    public void afterWrites(int firstSlot, int lastSlot, Runnable task) {
        flush();
        if (inFlight == 0) {
            task.run();
        } else {
            waiting.add(task);
        }
    }

    private static void runAll(List<Runnable> tasks) {
        List<Runnable> due = List.copyOf(tasks);
        tasks.clear();
        due.forEach(Runnable::run);
    }
}
