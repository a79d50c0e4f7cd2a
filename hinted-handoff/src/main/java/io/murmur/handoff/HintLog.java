package io.murmur.handoff;

import io.murmur.handoff.HintQueue.Comparison;
import io.murmur.model.Cell;
import io.murmur.model.NodeId;
import io.murmur.spi.Disk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages the hint files for one target, on the shard's thread. Appends use group commit and are acknowledged once
 * durable (invariant 1). A file is deleted when none of its hints is needed any more.
 */
final class HintLog {

    private static final Logger LOG = LoggerFactory.getLogger(HintLog.class);

    private final HintContext context;
    private final NodeId target;
    private final HintQueue queue;
    private final HintSegmentWriter writer;
    private final Map<String, HintSegment> segments = new LinkedHashMap<>();
    private final Deque<Unindexed> unindexed = new ArrayDeque<>();
    private List<Append> waiting = new ArrayList<>();
    private List<String> toDelete = new ArrayList<>();
    private boolean isStarted;
    private boolean isWriting;
    private boolean isIndexing;
    private @Nullable Runnable onClosed;
    private long bytes;

    /** A hint waiting to be written. */
    private record Append(HintFormat.Payload payload, int cellHash, byte[] hint, Consumer<Boolean> callback) {

        int bytes() {
            return HintFormat.recordBytes(hint.length);
        }
    }

    /**
     * The last hints of a file found at startup, which did not fit in the index. The node may have had more memory when
     * it stored them. They hold one reference to the segment.
     *
     * @param from the byte offset of the first of these hints
     */
    private record Unindexed(HintSegment segment, int from, int count, long durableBytes) {}

    HintLog(HintContext context, NodeId target) {
        this.context = context;
        this.target = target;
        this.queue = new HintQueue(context.usage(), context.counters(), this::deleteIfUnused, this::markForRepair);
        this.writer =
                new HintSegmentWriter(context.environment(), context.settings(), target, context.lastFileNumber());
    }

    HintQueue queue() {
        return queue;
    }

    /** Returns the number of hints to deliver, including those that are not in the queue yet. */
    int size() {
        return queue.size() + unindexed.stream().mapToInt(Unindexed::count).sum();
    }

    /** Returns the total size of the files, including pending writes. */
    long bytes() {
        return bytes;
    }

    boolean isIdle() {
        return segments.isEmpty() && !isWriting && waiting.isEmpty() && toDelete.isEmpty();
    }

    /** Registers a file found at startup. Called on the replay thread, before {@link #start}. */
    void recovered(String name, long size, List<HintFormat.ParsedRecord> hints, long durableBytes) {
        HintSegment segment = new HintSegment(name);
        segments.put(name, segment);
        grow(segment, size);
        index(segment, hints, durableBytes);
    }

    /** Queues hints until the index is full. One batch always fits, so that no target blocks the delivery to another. */
    private void index(HintSegment segment, List<HintFormat.ParsedRecord> hints, long durableBytes) {
        HintSettings settings = context.settings();
        for (int i = 0; i < hints.size(); i++) {
            HintFormat.ParsedRecord recovered = hints.get(i);
            if (context.usage().isIndexFull(settings.bounds())
                    && queue.bytes() >= settings.delivery().maxBatchBytes()) {
                segment.retain();
                unindexed.add(new Unindexed(segment, recovered.from(), hints.size() - i, durableBytes));
                return;
            }
            HintFormat.Payload payload = recovered.payload();
            if (payload != null) {
                boolean isDurable = recovered.end() <= durableBytes;
                if (!isDurable) {
                    segment.pin();
                }
                queue.add(new Hint(
                        payload,
                        segment,
                        recovered.from(),
                        recovered.end() - recovered.from(),
                        isDurable,
                        payload.cell().hashCode()));
            }
        }
    }

    /** Reads further hints that did not fit in the index at startup, once the queue is nearly empty. */
    void refillQueue() {
        Unindexed next = unindexed.peek();
        if (next == null
                || isIndexing
                || queue.bytes() >= context.settings().delivery().maxBatchBytes()) {
            return;
        }
        isIndexing = true;
        HintSegment segment = next.segment();
        context.environment().blocking().execute(() -> {
            List<HintFormat.ParsedRecord> hints =
                    HintReplay.reread(context.environment().disk(), segment.name(), next.from());
            context.environment().shard().execute(() -> {
                isIndexing = false;
                unindexed.remove();
                if (hints == null) {
                    unindexed.add(next);
                    return;
                }
                if (hints.size() < next.count()) {
                    context.recordDamagedFile(target);
                }
                index(segment, hints, next.durableBytes());
                segment.release();
                deleteIfUnused(segment);
            });
        });
    }

    /** Ends the replay phase and starts deleting unneeded files. */
    void start() {
        isStarted = true;
        List.copyOf(segments.values()).forEach(this::deleteIfUnused);
    }

    private void grow(HintSegment segment, long deltaBytes) {
        segment.grow(deltaBytes);
        bytes += deltaBytes;
        context.usage().addFileBytes(deltaBytes);
    }

    // ---- writing

    /**
     * Appends a hint.
     *
     * @param cellHash the cell's hash code, passed in because it is expensive to compute
     * @param callback called with true once the hint is durable, or with false if it was dropped and its partition
     *     marked for repair
     */
    void append(HintFormat.Payload payload, int cellHash, byte[] hint, Consumer<Boolean> callback) {
        Append append = new Append(payload, cellHash, hint, callback);
        waiting.add(append);
        bytes += append.bytes();
        context.usage().reserve(append.bytes());
        flush();
    }

    private void flush() {
        if (isWriting) {
            return;
        }
        List<Append> batch = waiting;
        List<String> unneeded = toDelete;
        if (batch.isEmpty() && unneeded.isEmpty()) {
            close();
            return;
        }
        isWriting = true;
        waiting = new ArrayList<>();
        toDelete = new ArrayList<>();
        List<byte[]> hints = batch.stream().map(Append::hint).toList();
        context.environment().blocking().execute(() -> {
            unneeded.forEach(writer::delete);
            HintSegmentWriter.@Nullable SegmentWriteResult outcome = hints.isEmpty() ? null : writer.write(hints);
            context.environment().shard().execute(() -> onFlushed(batch, outcome));
        });
    }

    private void onFlushed(List<Append> batch, HintSegmentWriter.@Nullable SegmentWriteResult outcome) {
        isWriting = false;
        switch (outcome) {
            case null -> {}
            case HintSegmentWriter.SegmentWriteResult.Written written -> written(batch, written);
            case HintSegmentWriter.SegmentWriteResult.NotWritten failure -> notWritten(batch, failure);
            // The outcome is unknown and the node is stopping, so run no callbacks.
            case HintSegmentWriter.SegmentWriteResult.Stopped ignored -> {}
        }
        flush();
    }

    private void written(List<Append> batch, HintSegmentWriter.SegmentWriteResult.Written written) {
        HintSegment segment = segments.computeIfAbsent(written.name(), HintSegment::new);
        segment.open();
        updateDiskFull(false, "");
        List<Comparison> comparisons = new ArrayList<>(batch.size());
        for (int i = 0; i < batch.size(); i++) {
            Append append = batch.get(i);
            releaseReservation(append);
            grow(segment, append.bytes());
            comparisons.add(queue.add(new Hint(
                    append.payload(), segment, written.positions()[i], append.bytes(), true, append.cellHash())));
        }
        if (!written.isOpen()) {
            segment.close();
        }
        deleteIfUnused(segment);
        for (int i = 0; i < batch.size(); i++) {
            Append append = batch.get(i);
            if (comparisons.get(i) == Comparison.AMBIGUOUS) {
                drop(append, DropReason.AMBIGUOUS);
            } else {
                context.counters().increment(HintCounter.STORED);
                append.callback().accept(true);
            }
        }
    }

    private void notWritten(List<Append> batch, HintSegmentWriter.SegmentWriteResult.NotWritten failure) {
        updateDiskFull(true, failure.reason());
        if (failure.abandoned() != null) {
            abandoned(failure.abandoned());
        }
        batch.forEach(this::releaseReservation);
        for (Append append : batch) {
            drop(append, DropReason.DISK_IS_FULL);
        }
    }

    private void abandoned(String name) {
        HintSegment segment = segments.get(name);
        if (segment == null) {
            // The file was created for this batch, so it has no hints and is not tracked.
            toDelete.add(name);
        } else {
            segment.close();
            deleteIfUnused(segment);
        }
    }

    private void releaseReservation(Append append) {
        bytes -= append.bytes();
        context.usage().unreserve(append.bytes());
    }

    private void drop(Append append, DropReason reason) {
        context.recordDrop(context.partitionOf(append.payload().key()), reason);
        append.callback().accept(false);
    }

    private void markForRepair(Hint hint) {
        context.toRepair().add(context.partitionOf(hint.key()));
    }

    private void updateDiskFull(boolean isFull, String reason) {
        if (context.usage().updateDiskFull(isFull)) {

            if (isFull) {
                LOG.warn("dropping new hints until the disk has free space: {}", reason);
            } else {
                LOG.info("storing hints again");
            }
        }
    }

    // ---- deleting

    /** Deletes a segment if it is closed and none of its hints is needed. */
    private void deleteIfUnused(HintSegment segment) {
        if (isStarted && segment.tryRetire()) {
            grow(segment, -segment.bytes());
            segments.remove(segment.name());
            toDelete.add(segment.name());
            // Deferred, because the caller that released the hint is still using it.
            context.environment().shard().execute(this::flush);
        }
    }

    /** Closes and deletes the active segment as well, if no hints remain. */
    void deleteFilesIfEmpty() {
        if (queue.isEmpty() && !isWriting && waiting.isEmpty()) {
            for (HintSegment segment : List.copyOf(segments.values())) {
                segment.close();
                deleteIfUnused(segment);
            }
        }
    }

    /** Closes the log after all pending writes have finished. */
    void close(Runnable callback) {
        onClosed = callback;
        flush();
    }

    private void close() {
        Runnable callback = onClosed;
        if (callback != null) {
            onClosed = null;
            context.environment().blocking().execute(() -> {
                writer.close();
                context.environment().shard().execute(callback);
            });
        }
    }

    // ---- reading

    /**
     * Reads the cells of the given hints from disk, asynchronously.
     *
     * @param callback called with one cell per hint; an element is null if its hint is unreadable
     */
    void read(List<Hint> hints, Consumer<List<@Nullable Cell>> callback) {
        Disk disk = context.environment().disk();
        context.environment().blocking().execute(() -> {
            List<@Nullable Cell> cells = new ArrayList<>(hints.size());
            int from = 0;
            while (from < hints.size()) {
                int to = from + 1;
                while (to < hints.size()
                        && hints.get(to).segment() == hints.get(from).segment()) {
                    to++;
                }
                read(disk, hints.subList(from, to), cells);
                from = to;
            }
            context.environment().shard().execute(() -> callback.accept(cells));
        });
    }

    private static void read(Disk disk, List<Hint> segmentHints, List<@Nullable Cell> cells) {
        HintFormat.Name name =
                HintFormat.Name.parse(segmentHints.get(0).segment().name());
        int before = cells.size();
        if (name != null) {
            try (Disk.Source source = disk.open(name.text())) {
                for (Hint hint : segmentHints) {
                    cells.add(read(source, hint, name.number()));
                }
            } catch (IOException e) {
                LOG.error("hint file {} cannot be read: {}", name.text(), e.toString());
            }
        }
        while (cells.size() < before + segmentHints.size()) {
            cells.add(null);
        }
    }

    private static @Nullable Cell read(Disk.Source source, Hint hint, long number) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(hint.length());
        source.read(hint.position(), bytes);
        HintFormat.ParsedRecord recovered = HintFormat.recordAt(bytes.array(), 0, number);
        HintFormat.Payload payload = recovered == null ? null : recovered.payload();
        return payload != null && payload.key().equals(hint.key()) ? payload.cell() : null;
    }
}
