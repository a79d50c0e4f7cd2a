package io.murmur.cache.size;

import io.murmur.cluster.Storage;
import io.murmur.cluster.scan.SteppedScan;
import io.murmur.model.SlotSet;
import io.murmur.model.Slots;
import io.murmur.quorum.common.QuorumEnvironment;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Reads a shard's cells in the background to fill samples, and resumes after a failure. Confined to the shard's thread. */
final class SizeScan {

    private static final Duration STEP_PAUSE = Duration.ofMillis(1);
    static final Duration RETRY_DELAY = Duration.ofSeconds(1);
    private static final int STEP_ENTRIES = 512;
    private static final int STEP_BYTES = 1 << 20;

    /** The number of steps after which the result can be extrapolated. */
    private static final int REPRESENTATIVE_STEPS = 48;

    /** A scan may be repeated after this multiple of the time that it took beyond {@link #SHORT_NANOS}. */
    private static final int PAUSE_FACTOR = 20;

    private static final long SHORT_NANOS = Duration.ofSeconds(1).toNanos();

    private final QuorumEnvironment environment;
    private final @Nullable String cache;
    private final Consumer<Storage.KeyedCell> visitor;
    private final SteppedScan steps;
    private final CompletableFuture<@Nullable Void> representative = new CompletableFuture<>();
    private final long startNanos;
    private long repeatableNanos;
    private int stepCount;
    private int slot;
    private boolean isRunning = true;

    /** Creates a scan of one cache, or of all caches if {@code cache} is null. */
    SizeScan(QuorumEnvironment environment, @Nullable String cache, Consumer<Storage.KeyedCell> visitor) {
        this.environment = environment;
        this.cache = cache;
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
        } else if (cache == null) {
            steps.runForUserCaches(slots.first(), slots.last(), this::visit, onEnd);
        } else {
            steps.runForCache(environment.storage(), cache, slots, null, this::visit, onEnd);
        }
    }

    private boolean visit(Storage.KeyedCell entry) {
        slot = entry.key().slot();
        if (isRunning && (cache == null || cache.equals(entry.key().cache()))) {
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

    /** Returns whether another such scan would keep their share of the shard's time small. */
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
