package io.murmur.storage.slot;

import io.murmur.model.Invariants;
import io.murmur.model.Slots;
import io.murmur.spi.Disk;
import io.murmur.spi.Fatal;
import io.murmur.spi.PurgeBoundaries;
import io.murmur.spi.RepairWatermarks;
import io.murmur.storage.file.ChecksummedFile;
import io.murmur.storage.file.ProgressFile;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Persists each slot's purge boundary (invariant 5), its repair watermark, and whether the slot has lost data and awaits a
 * rebuild (invariant 8). The body of its {@link ChecksummedFile} is, in bytes:
 *
 * <pre>
 *   for each run of equal slots: slot count 4, purge boundary 8, repair watermark 8, damaged flag 1
 *   loss count 4
 *   for each loss: first slot 4, last slot 4, description (modified UTF-8)
 * </pre>
 *
 * <p>Changes are batched, and take effect once written. Only damage and watermarks take effect
 * immediately. Thread-safe. {@link #write} performs blocking I/O.
 */
public final class SlotMetadata implements RepairWatermarks {

    private static final Logger LOG = LoggerFactory.getLogger(SlotMetadata.class);
    private static final String NAME = "slots/slotMetadata";
    private static final long MAGIC = 0x4D75_726D_536C_6F32L;
    private static final String REMEDY = ", so the purge boundaries and pending rebuilds are unknown;"
            + " restore the latest " + NAME + ", or start this node with an empty data directory";

    /** Also the lock for writing. Acquire it before the lock on {@code this}. */
    private final ChecksummedFile file;

    /** The requested boundaries, which may not be durable yet. */
    private final long[] purgeBoundaries = new long[Slots.COUNT];

    private final long[] durablePurgeBoundaries = new long[Slots.COUNT];
    private final long[] watermarks = new long[Slots.COUNT];

    /** The number of changes up to the last one that has lowered a watermark. */
    private long changesUpToLowering;

    private final BitSet damaged = new BitSet();
    /** Slots damaged after a rebuild of them or their neighbours may have started. They need another rebuild. */
    private final BitSet damagedAgain = new BitSet();

    /** Per slot, the number of damaged SSTables that are still live, or whose removal the shard has not processed. */
    private final int[] pendingQuarantines = new int[Slots.COUNT];

    private final AtomicIntegerArray rejected = new AtomicIntegerArray(Slots.COUNT);
    /** Whether any slot was ever damaged. While false, requests skip the array lookup and its CPU cache miss. */
    private volatile boolean wasAnyRejected;

    private List<Loss> losses = List.of();
    private List<Runnable> whenWritten = new ArrayList<>();
    private Runnable onSet = () -> {};
    private long changes;
    private long writtenChanges;

    /** A data loss in a range of slots, and its cause. */
    private record Loss(int firstSlot, int lastSlot, String cause) {}

    private SlotMetadata(Disk disk, Fatal fatal, ProgressFile progress) {
        this.file = new ChecksummedFile(
                disk, fatal, NAME, "the slot metadata file", progress.versionOf(ProgressFile.Metadata.SLOTS));
    }

    /**
     * Reads the metadata file, or creates it. If the file is damaged, so are all slots.
     *
     * @param mustExist whether the store has been opened before, so that a missing file is an error
     * @throws IOException if the file is unreadable, outdated or unexpectedly missing
     */
    public static SlotMetadata open(Disk disk, Fatal fatal, ProgressFile progress, boolean mustExist)
            throws IOException {
        SlotMetadata slotMetadata = new SlotMetadata(disk, fatal, progress);
        if (slotMetadata.file.exists()) {
            slotMetadata.read();
        } else if (mustExist) {
            throw new IOException("the slot metadata file is missing" + REMEDY);
        } else {
            slotMetadata.changes++;
            slotMetadata.write();
        }
        return slotMetadata;
    }

    private void read() throws IOException {
        ChecksummedFile.Content content = file.readIfIntact(REMEDY);
        if (content == null || content.magic() != MAGIC) {
            LOG.error("{} is damaged; rebuilding the data, because the purge boundaries are unknown", NAME);
            markDamaged(0, Slots.COUNT - 1, NAME + " was damaged");
            write();
            return;
        }
        byte[] body = new byte[content.body().remaining()];
        content.body().get(body);
        DataInputStream in = new DataInputStream(new ByteArrayInputStream(body));
        for (int slot = 0; slot < Slots.COUNT; ) {
            int end = slot + in.readInt();
            long purgeBoundary = in.readLong();
            Arrays.fill(watermarks, slot, end, in.readLong());
            boolean isDamaged = in.readBoolean();
            for (; slot < end; slot++) {
                purgeBoundaries[slot] = purgeBoundary;
                durablePurgeBoundaries[slot] = purgeBoundary;
                if (isDamaged) {
                    damaged.set(slot);
                    reject(slot);
                }
            }
        }
        List<Loss> read = new ArrayList<>();
        for (int left = in.readInt(); left > 0; left--) {
            read.add(new Loss(in.readInt(), in.readInt(), in.readUTF()));
        }
        losses = List.copyOf(read);
    }

    private synchronized byte[] body() throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        DataOutputStream out = new DataOutputStream(bytes);
        // Run-length encoded, since the slots of a partition usually have the same state.
        int end;
        for (int slot = 0; slot < Slots.COUNT; slot = end) {
            end = endOfRun(slot);
            out.writeInt(end - slot);
            out.writeLong(purgeBoundaries[slot]);
            out.writeLong(watermarks[slot]);
            out.writeBoolean(damaged.get(slot));
        }
        out.writeInt(losses.size());
        for (Loss loss : losses) {
            out.writeInt(loss.firstSlot);
            out.writeInt(loss.lastSlot);
            out.writeUTF(loss.cause);
        }
        return bytes.toByteArray();
    }

    /** Returns the first later slot whose state differs from that of {@code slot}, or {@link Slots#COUNT}. */
    private int endOfRun(int slot) {
        int end = slot + 1;
        while (end < Slots.COUNT
                && purgeBoundaries[end] == purgeBoundaries[slot]
                && watermarks[end] == watermarks[slot]
                && damaged.get(end) == damaged.get(slot)) {
            end++;
        }
        return end;
    }

    // ---- writing

    /** Makes all pending changes durable, and runs their callbacks. After an exception, the next call retries them. */
    public void write() throws IOException {
        synchronized (file) {
            byte @Nullable [] body;
            long[] written;
            long upTo;
            List<Runnable> callbacks;
            synchronized (this) {
                body = changes == writtenChanges ? null : body();
                written = purgeBoundaries.clone();
                upTo = changes;
                callbacks = whenWritten;
                whenWritten = new ArrayList<>();
            }
            if (body != null) {
                try {
                    file.prepare(MAGIC, body);
                } catch (IOException e) {
                    synchronized (this) {
                        whenWritten.addAll(0, callbacks);
                    }
                    throw e;
                }
                file.commit();
            }
            synchronized (this) {
                System.arraycopy(written, 0, durablePurgeBoundaries, 0, written.length);
                writtenChanges = upTo;
            }
            callbacks.forEach(Runnable::run);
        }
    }

    /** Runs a callback after the next successful {@link #write}. */
    public synchronized void afterWrite(Runnable onDurable) {
        whenWritten.add(onDurable);
    }

    // ---- purge boundaries

    /** Returns a slot's durable purge boundary, unless damage has reset it. */
    public synchronized long purgeBoundary(int slot) {
        return Math.min(purgeBoundaries[slot], durablePurgeBoundaries[slot]);
    }

    /** Returns whether any slot has a purge boundary, which may not be durable yet. */
    public synchronized boolean hasPurgeBoundaries() {
        return Arrays.stream(purgeBoundaries).anyMatch(boundary -> boundary > PurgeBoundaries.NONE);
    }

    /** Requests higher purge boundaries, which take effect at the next {@link #write}. Skips damaged slots. */
    public synchronized void raise(
            int firstSlot, int lastSlot, IntPredicate slotFilter, long wallMillis, Runnable onDurable) {
        for (int slot = firstSlot; slot <= lastSlot; slot++) {
            if (slotFilter.test(slot) && purgeBoundaries[slot] < wallMillis && !damaged.get(slot)) {
                purgeBoundaries[slot] = wallMillis;
                changes++;
            }
        }
        whenWritten.add(onDurable);
    }

    // ---- repair watermarks

    @Override
    public synchronized long of(int slot) {
        return watermarks[slot];
    }

    @Override
    public synchronized long highest() {
        return Arrays.stream(watermarks).max().orElseThrow();
    }

    @Override
    public synchronized void lower(int slot, long wallMillis) {
        if (wallMillis < watermarks[slot]) {
            watermarks[slot] = wallMillis;
            changesUpToLowering = ++changes;
            if (wallMillis == 0) {
                onSet.run();
            }
        }
    }

    @Override
    public synchronized void raise(int firstSlot, int lastSlot, long wallMillis) {
        for (int slot = firstSlot; slot <= lastSlot; slot++) {
            if (watermarks[slot] < wallMillis && !damaged.get(slot)) {
                watermarks[slot] = wallMillis;
                changes++;
            }
        }
        onSet.run();
    }

    /** Sets the task that schedules a {@link #write} after watermarks have been raised or reset. It must not block. */
    public synchronized void onWatermarksSet(Runnable task) {
        onSet = task;
    }

    /** Makes lowered watermarks durable. Call it before a flush, after which the commit log no longer has the cells. */
    public void writeIfLowered() throws IOException {
        synchronized (this) {
            if (changesUpToLowering <= writtenChanges) {
                return;
            }
        }
        write();
    }

    // ---- damage

    /** Returns whether requests for the slot must be rejected. */
    public boolean isDamaged(int slot) {
        return wasAnyRejected && rejected.get(slot) != 0;
    }

    /** Returns false if no slot has been damaged since the start. */
    public boolean wasEverDamaged() {
        return wasAnyRejected;
    }

    private void reject(int slot) {
        wasAnyRejected = true;
        rejected.set(slot, 1);
    }

    /** Marks slots as damaged immediately. The next {@link #write} makes this durable. */
    public synchronized void markDamaged(int firstSlot, int lastSlot, String cause) {
        for (int slot = firstSlot; slot <= lastSlot; slot++) {
            damagedAgain.set(slot);
            damaged.set(slot);
            reject(slot);
            // A rebuild must accept cells of any age from the other replicas.
            purgeBoundaries[slot] = PurgeBoundaries.NONE;
            watermarks[slot] = 0;
        }
        List<Loss> copy = new ArrayList<>(losses);
        copy.add(new Loss(firstSlot, lastSlot, cause));
        losses = List.copyOf(copy);
        changes++;
    }

    /**
     * Like {@link #markDamaged}, for an SSTable that is still live. No rebuild can complete until it is removed,
     * because its readable cells would be mistaken for safely stored data.
     */
    public synchronized void markDamagedByLiveSsTable(int firstSlot, int lastSlot, String cause) {
        for (int slot = firstSlot; slot <= lastSlot; slot++) {
            pendingQuarantines[slot]++;
        }
        markDamaged(firstSlot, lastSlot, cause);
    }

    /** Records that a damaged SSTable has been removed. The caller then requests a rebuild. */
    public synchronized void onQuarantined(int firstSlot, int lastSlot, IntPredicate slotFilter) {
        for (int slot = firstSlot; slot <= lastSlot; slot++) {
            if (slotFilter.test(slot)) {
                Invariants.checkNotNegative(--pendingQuarantines[slot], "damaged SSTables of a slot");
            }
        }
    }

    /** Records that no rebuild has started yet, so that one rebuild covers all earlier losses. */
    public synchronized void resetRebuildState() {
        damagedAgain.clear();
    }

    /**
     * Marks slots as rebuilt, except those damaged after the rebuild may have started.
     *
     * @return false, without changing anything, if a damaged SSTable of these slots is still live
     */
    public synchronized boolean markRebuilt(int firstSlot, int lastSlot, IntPredicate slotFilter, Runnable onDurable) {
        for (int slot = firstSlot; slot <= lastSlot; slot++) {
            if (slotFilter.test(slot) && pendingQuarantines[slot] > 0) {
                return false;
            }
        }
        for (int slot = firstSlot; slot <= lastSlot; slot++) {
            if (slotFilter.test(slot) && damaged.get(slot)) {
                if (damagedAgain.get(slot)) {
                    damagedAgain.clear(slot);
                } else {
                    damaged.clear(slot);
                    changes++;
                }
            }
        }
        losses = losses.stream().filter(loss -> isUnresolved(loss)).toList();
        whenWritten.add(onDurable);
        return true;
    }

    private boolean isUnresolved(Loss loss) {
        int next = damaged.nextSetBit(loss.firstSlot);
        return next >= 0 && next <= loss.lastSlot;
    }

    /**
     * Resumes serving the rebuilt slots in the range. Call it once their state is durable.
     *
     * @return whether any selected slot is still damaged
     */
    public synchronized boolean resumeServing(int firstSlot, int lastSlot, IntPredicate slotFilter) {
        boolean hasDamagedSlots = false;
        for (int slot = firstSlot; slot <= lastSlot; slot++) {
            if (slotFilter.test(slot) && !damaged.get(slot)) {
                rejected.set(slot, 0);
            } else if (slotFilter.test(slot)) {
                hasDamagedSlots = true;
            }
        }
        return hasDamagedSlots;
    }

    /** Returns one message for each data loss that has not been rebuilt yet. */
    public synchronized List<String> damageMessages() {
        return losses.isEmpty()
                ? List.of()
                : losses.stream().map(SlotMetadata::describe).toList();
    }

    /** Returns a message that explains why a slot is damaged. */
    public synchronized String damageMessage(int slot) {
        return losses.stream()
                .filter(loss -> loss.firstSlot <= slot && slot <= loss.lastSlot)
                .map(SlotMetadata::describe)
                .findFirst()
                .orElse("slot " + slot + " is damaged");
    }

    private static String describe(Loss loss) {
        String slots = loss.firstSlot == 0 && loss.lastSlot == Slots.COUNT - 1
                ? "all slots are"
                : "slots " + loss.firstSlot + " to " + loss.lastSlot + " are";
        return loss.cause + "; " + slots + " being rebuilt from the other replicas";
    }
}
