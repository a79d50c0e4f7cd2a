package io.murmur.engine.size;

import io.murmur.model.KeyKind;
import io.murmur.model.SampleRate;
import io.murmur.model.SlotSet;
import io.murmur.model.Slots;
import io.murmur.quorum.common.QuorumEnvironment;
import io.murmur.spi.Storage;
import io.murmur.spi.scan.SteppedScan;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Reads a shard's cells in the background to fill samples, and resumes after a failure. Confined to the shard's thread. */
final class SizeScan {

    private static final Duration STEP_PAUSE = Duration.ofMillis(1);
    static final Duration RETRY_DELAY = Duration.ofSeconds(1);
    private static final int STEP_ENTRIES = 512;
    private static final int STEP_BYTES = 1 << 20;

    /** The entries per step of {@link Storage#scanSample}. There are fewer, because each may cause a read. */
    private static final int SAMPLE_STEP_ENTRIES = 64;

    /** The number of steps after which the result can be extrapolated. */
    private static final int REPRESENTATIVE_STEPS = 48;

    /** After a scan, the next one waits this many times the part of the scan's duration above {@link #SHORT_NANOS}. */
    private static final int PAUSE_FACTOR = 20;

    private static final long SHORT_NANOS = Duration.ofSeconds(1).toNanos();

    private final QuorumEnvironment environment;
    private final @Nullable Target target;
    private final Consumer<Storage.KeyedCell> visitor;
    private final SteppedScan steps;
    private final CompletableFuture<@Nullable Void> representative = new CompletableFuture<>();
    private final long startNanos;
    private long repeatableNanos;
    private int stepCount;
    private int slot;
    private boolean readsCandidates;
    private boolean isRunning = true;

    /** The sample of the only cache that a scan reads. */
    interface Target {
        String name();

        /** Returns the sample's rate, which does not become denser during a scan. */
        SampleRate rate();

        /** Reads the key of an entry of {@link Storage#scanSample} if it may belong in the sample. */
        void readCandidate(Storage.KeyedCell entry, Runnable onDone);
    }

    /** Creates a scan of one cache, or of all caches if {@code target} is null. */
    SizeScan(QuorumEnvironment environment, @Nullable Target target, Consumer<Storage.KeyedCell> visitor) {
        this.environment = environment;
        this.target = target;
        this.visitor = visitor;
        this.steps = new SteppedScan(environment.storage()::scan, this::pause, STEP_ENTRIES, STEP_BYTES);
        this.startNanos = environment.clock().monotonicNanos();
    }

    /** Starts the scan of some slots of this shard. */
    void start(SlotSet slots) {
        Consumer<SteppedScan.Result> onEnd = result -> {
            if (isRunning && result instanceof SteppedScan.Result.Refused) {
                environment.timers().after(RETRY_DELAY, () -> start(slots.from(slot)));
                representative.complete(null);
            } else {
                stop();
            }
        };
        if (slots.isEmpty()) {
            stop();
        } else if (target == null) {
            steps.runForUserCaches(slots.first(), slots.last(), this::visit, onEnd);
        } else {
            steps.runFor(target.name(), KeyKind.ENTRY, pagesOf(target, slots), null, () -> true, this::visit, onEnd);
        }
    }

    /**
     * Returns the source of a cache's cells for the scan. If the storage has an index for the sample's rate, the source
     * lists only the indexed keys, and returns each batch after {@link Target#readCandidate} has read them.
     */
    private SteppedScan.Pages pagesOf(Target cache, SlotSet slots) {
        Storage storage = environment.storage();
        return (after, limit, callback) -> {
            readsCandidates = cache.rate().isIndexed();
            if (!readsCandidates) {
                storage.scanCache(cache.name(), slots, after, limit, callback);
                return;
            }
            storage.scanSample(
                    cache.name(), cache.rate(), slots, after, Math.min(limit, SAMPLE_STEP_ENTRIES), outcome -> {
                        List<Storage.KeyedCell> candidates =
                                outcome instanceof Storage.ScanOutcome.CellPage page ? page.entries() : List.of();
                        readEach(cache, candidates.iterator(), () -> callback.accept(outcome));
                    });
        };
    }

    private void readEach(Target cache, Iterator<Storage.KeyedCell> candidates, Runnable onDone) {
        if (isRunning && candidates.hasNext()) {
            cache.readCandidate(candidates.next(), () -> readEach(cache, candidates, onDone));
        } else {
            onDone.run();
        }
    }

    private boolean visit(Storage.KeyedCell entry) {
        slot = entry.key().slot();
        if (isRunning && !readsCandidates) {
            visitor.accept(entry);
        }
        return isRunning;
    }

    private void pause(Runnable nextStep) {
        environment.timers().after(STEP_PAUSE, nextStep);
        if (++stepCount == REPRESENTATIVE_STEPS) {
            representative.complete(null);
        }
    }

    void stop() {
        long now = environment.clock().monotonicNanos();
        repeatableNanos = now + PAUSE_FACTOR * (now - startNanos - SHORT_NANOS);
        isRunning = false;
        representative.complete(null);
    }

    boolean isRunning() {
        return isRunning;
    }

    /**
     * Returns whether this scan ended long enough ago that repeated scans take only a small share of the shard's time.
     */
    boolean mayBeRepeated() {
        return !isRunning && environment.clock().monotonicNanos() - repeatableNanos >= 0;
    }

    /** Returns the first slot that has not been read completely. */
    int position() {
        return isRunning ? slot : Slots.COUNT;
    }

    /** Returns a future that completes when the scan has ended or failed, or has read enough for an extrapolation. */
    CompletableFuture<?> whenRepresentative() {
        return representative;
    }
}
