package io.murmur.datatypes.operation;

import io.murmur.datatypes.page.AtomicExecutor;
import io.murmur.datatypes.page.PageStore;
import io.murmur.model.Cell;
import io.murmur.model.Clock;
import io.murmur.model.Key;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientReply.Result;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.ClientRequest.Preview;
import io.murmur.protocol.Failure;
import io.murmur.quorum.call.CallLimits;
import io.murmur.quorum.common.QuorumSettings;
import io.murmur.spi.Loop;
import io.murmur.spi.Timers.Timer;
import io.murmur.spi.atomic.CasOutcome;
import io.murmur.spi.timing.WaitRecorder;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Serves the {@link Preview} requests for the keys of one shard. A preview returns the result that an operation has
 * after the uncommitted writes of a Java client's transaction.
 *
 * <p>The coordinator keeps the {@link StagedKey} of a long transaction, called a <em>copy</em>, between requests, so
 * that each request applies only the new operations. Losing a copy is harmless, because the client then sends all its
 * writes again. A wrong result is harmless too, because the commit checks all results. Use this class only on the
 * shard's event loop.
 */
public final class PreviewCoordinator {
    private static final Duration MAX_IDLE_TIME = Duration.ofSeconds(10);

    /** The memory of a copy besides its values. */
    private static final int COPY_OVERHEAD_BYTES = 512;

    private static final Result COPY_LOST = new ClientReply.Conflict(0);

    private record CopyId(long id, Key key) {}

    private record Copy(StagedKey staged, int writes, long bytes, Timer expiry) {}

    private final Loop loop;
    private final Clock clock;
    private final QuorumSettings settings;
    private final CallLimits limits;
    private final PageStore store;
    private final ViewCoordinator.Reader reader;
    private final long maxBytes;

    /** The copies that no request is using, least recently used first. */
    private final SequencedMap<CopyId, Copy> copies = new LinkedHashMap<>();

    private long bytes;

    /**
     * Creates the coordinator.
     *
     * @param maxBytes the memory for copies, which only the most recently used one may exceed
     */
    public PreviewCoordinator(
            Loop loop,
            Clock clock,
            QuorumSettings settings,
            CallLimits limits,
            PageStore store,
            ViewCoordinator.Reader reader,
            long maxBytes) {
        this.loop = loop;
        this.clock = clock;
        this.settings = settings;
        this.limits = limits;
        this.store = store;
        this.reader = reader;
        this.maxBytes = maxBytes;
    }

    /**
     * Runs a preview, and calls {@code reply} once.
     *
     * @param locked the key's {@linkplain CommitCoordinator#lockedCell locked cell}, or null to read the key; reading a
     *     locked key could wait for the client's own lock
     * @param sinceNanos the arrival time of the request, on the monotonic clock
     */
    public void coordinate(
            Preview preview, @Nullable Cell locked, long sinceNanos, WaitRecorder waits, Consumer<Result> reply) {
        Copy copy = remove(new CopyId(preview.copyId(), preview.key()));
        if (preview.omittedWrites() == 0 && locked != null) {
            new PendingPreview(preview, Cell.visible(locked, clock.wallMillis()), null, waits, reply).resume();
        } else if (preview.omittedWrites() == 0) {
            ClientRequest.Get get = new ClientRequest.Get(
                    preview.id(), preview.epoch(), preview.deadlineNanos(), preview.key(), preview.level());
            reader.get(get, sinceNanos, waits, response -> {
                Result result = ((ClientReply.One) response).result();
                if (result instanceof ClientReply.Value value) {
                    new PendingPreview(preview, value.cell(), null, waits, reply).resume();
                } else {
                    reply.accept(result);
                }
            });
        } else if (copy != null && copy.writes() == preview.omittedWrites()) {
            new PendingPreview(preview, copy.staged().base(), copy.staged(), waits, reply).resume();
        } else {
            reply.accept(COPY_LOST);
        }
    }

    private @Nullable Copy remove(CopyId id) {
        Copy copy = copies.remove(id);
        if (copy != null) {
            copy.expiry().cancel();
            bytes -= copy.bytes();
        }
        return copy;
    }

    private void keep(CopyId id, StagedKey staged, int writes) {
        remove(id);
        // Replace the executor, because it retains the whole last request, which the copy's weight does not include.
        staged.continueIn(new StagedKey.Environment(settings, limits, store.newOperation(loop), clock.wallMillis()));
        long weight = COPY_OVERHEAD_BYTES + staged.weightBytes();
        while (!copies.isEmpty() && bytes + weight > maxBytes) {
            remove(copies.firstEntry().getKey());
        }
        copies.put(id, new Copy(staged, writes, weight, loop.timers().after(MAX_IDLE_TIME, () -> remove(id))));
        bytes += weight;
    }

    /** One preview in flight. It pauses to fetch pages, and after a few milliseconds of work. */
    private final class PendingPreview {
        private final Preview preview;
        private final Consumer<Result> reply;
        private final AtomicExecutor executor;
        private final StagedKey.Environment environment;
        private StagedKey staged;
        private int appliedCount;

        PendingPreview(
                Preview preview,
                Cell.@Nullable Live base,
                @Nullable StagedKey kept,
                WaitRecorder waits,
                Consumer<Result> reply) {
            this.preview = preview;
            this.reply = reply;
            this.executor = store.newOperation(loop, waits);
            this.environment = new StagedKey.Environment(settings, limits, executor, clock.wallMillis());
            this.staged = kept == null ? new StagedKey(preview.key(), base, environment) : kept;
            staged.continueIn(environment);
        }

        void resume() {
            executor.read(preview.key(), staged.base(), preview.deadlineNanos(), this::applySome, outcome -> {
                switch (outcome) {
                    case CasOutcome.Failed<Optional<Result>> failed ->
                        reply.accept(new ClientReply.Failed(failed.failure()));
                    case CasOutcome.Done<Optional<Result>> done ->
                        done.result().ifPresentOrElse(reply, () -> loop.timers().after(Duration.ZERO, this::resume));
                }
            });
        }

        /**
         * Applies the preview's requests for a few milliseconds. Returns the last one's result, or nothing if requests
         * remain.
         *
         * @param cell the value from which the copy was made, or the key's current value if a page of that value has
         *     been deleted
         */
        private Optional<Result> applySome(Cell.@Nullable Live cell) {
            if (preview.deadlineNanos() - clock.monotonicNanos() < 0) {
                return Optional.of(new ClientReply.Failed(Failure.Timeout.of(Failure.Timeout.Cause.EXECUTION)));
            }
            if (!staged.isBasedOn(cell)) {
                if (preview.omittedWrites() > 0) {
                    return Optional.of(COPY_LOST);
                }
                staged = new StagedKey(preview.key(), cell, environment);
                appliedCount = 0;
            }
            for (long cost = 0; cost <= StagedKey.MAX_SLICE_COST; ) {
                StagedKey.Applied applied = staged.apply(preview.requests().get(appliedCount), clock.wallMillis());
                cost += applied.cost();
                if (++appliedCount == preview.requests().size()) {
                    keepCopy();
                    return Optional.of(applied.result());
                }
            }
            return Optional.empty();
        }

        private void keepCopy() {
            long writes = preview.omittedWrites()
                    + preview.requests().stream()
                            .filter(ClientRequest.OneKey::isWrite)
                            .count();
            if (preview.copyId() != 0 && writes > 0) {
                keep(new CopyId(preview.copyId(), preview.key()), staged, (int) writes);
            }
        }
    }
}
