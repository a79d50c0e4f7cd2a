package io.murmur.datatypes.operation;

import io.murmur.datatypes.page.RunResult;
import io.murmur.datatypes.page.TransactionRun;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.NameFormat;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientReply.Elements.KeyEffect;
import io.murmur.protocol.ClientReply.Result;
import io.murmur.protocol.ClientRequest.Commit;
import io.murmur.protocol.ClientRequest.Step;
import io.murmur.protocol.Failure;
import io.murmur.protocol.wire.CommitCodec;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The function of the transaction that runs a {@link Commit}. It applies the steps to a {@link StagedKey} for each key,
 * and stores the changes only if every step has its expected result.
 *
 * <p>A run ends early when a page is missing, and after a few milliseconds of work. The next run continues with the
 * same step, and repeats earlier steps only for keys whose values have changed. A run with a different
 * {@link TransactionRun#wallMillis} repeats all steps, because fields may have expired while the keys were not locked.
 * Runs never overlap.
 */
final class CommitTask implements CommitCoordinator.Task {
    private static final int NO_STEP = -1;

    private final Commit commit;
    private final @Nullable CompletionRecord record;
    private final StagedKey.Environment environment;
    private final Runnable releasePages;
    private final List<StepsOfKey> keys;
    private final KeyEffect[] effects;

    /** The index of the key at which the last run ended early. */
    private int nextKey;

    /** The {@link TransactionRun#wallMillis} at which the steps were applied to the staged keys. */
    private long stagedMillis;

    /** The total size of the changed values of the keys whose steps have all been applied. */
    private long sealedBytes;

    private long sliceCost;

    /**
     * Creates the function.
     *
     * @param record the commit's completion record, or null to only check the expected results and change nothing
     * @param releasePages releases the pages that the runs have read so far
     */
    CommitTask(
            Commit commit,
            @Nullable CompletionRecord record,
            StagedKey.Environment environment,
            Runnable releasePages) {
        this.commit = commit;
        this.record = record;
        this.environment = environment;
        this.releasePages = releasePages;
        this.effects = new KeyEffect[commit.steps().size()];
        Map<Key, StepsOfKey> byKey = new LinkedHashMap<>();
        for (int step = 0; step < effects.length; step++) {
            byKey.computeIfAbsent(commit.steps().get(step).request().key(), StepsOfKey::new)
                    .steps
                    .add(step);
        }
        this.keys = List.copyOf(byKey.values());
    }

    @Override
    public List<Key> keys() {
        List<Key> all = new ArrayList<>(keys.size() + 1);
        keys.forEach(each -> all.add(each.key));
        if (record != null) {
            all.add(record.key());
        }
        return all;
    }

    @Override
    public Result run(TransactionRun run) {
        Result earlier = record == null ? null : record.earlierResult(run);
        if (earlier != null) {
            return earlier;
        }
        if (run.wallMillis() != stagedMillis) {
            discardStagedKeys();
            stagedMillis = run.wallMillis();
        }
        int conflict = applySteps(run);
        Result result = conflict == NO_STEP ? finish(run) : abort(run, conflict);
        discardStagedKeys();
        return result;
    }

    private void discardStagedKeys() {
        keys.forEach(StepsOfKey::discard);
        nextKey = 0;
    }

    /** Returns a step that has an unexpected result, or {@link #NO_STEP} after applying all. */
    private int applySteps(TransactionRun run) {
        sliceCost = 0;
        for (int left = keys.size(); left > 0; left--) {
            int conflict = keys.get(nextKey).apply(run);
            if (conflict != NO_STEP) {
                return conflict;
            }
            nextKey = (nextKey + 1) % keys.size();
        }
        return NO_STEP;
    }

    private Result finish(TransactionRun run) {
        if (record == null) {
            return new ClientReply.Committed(List.of());
        }
        for (StepsOfKey each : keys) {
            if (each.rejection != null) {
                // A retry must record its outcome, so it reports a conflict instead. The client then runs the
                // transaction again, and gets the rejection.
                return isRetry() ? abort(run, each.steps.getFirst()) : new ClientReply.Failed(each.rejection);
            }
        }
        keys.forEach(each -> Objects.requireNonNull(each.staged).writeTo(run));
        record.storeCommit(run);
        return new ClientReply.Committed(List.of(effects));
    }

    /**
     * Returns a conflict. If the commit is a retry, also records the conflict. Otherwise a delayed earlier attempt
     * could commit after the client has run its function again.
     */
    private Result abort(TransactionRun run, int step) {
        if (record != null && isRetry()) {
            record.storeConflict(run, step);
        }
        return new ClientReply.Conflict(step);
    }

    private boolean isRetry() {
        return Objects.requireNonNull(commit.origin()).isRetry();
    }

    /** The steps of one key, and how far they have been applied. */
    private final class StepsOfKey {
        private final Key key;
        private final List<Integer> steps = new ArrayList<>(2);
        private @Nullable StagedKey staged;
        private int appliedCount;
        private int bytes;

        /** The failure of the first blind write that was rejected. */
        private @Nullable Failure rejection;

        StepsOfKey(Key key) {
            this.key = key;
        }

        void discard() {
            staged = null;
            appliedCount = 0;
            rejection = null;
            setBytes(0);
        }

        private void setBytes(int newBytes) {
            sealedBytes += newBytes - bytes;
            bytes = newBytes;
        }

        /** Applies the remaining steps. Returns the first that has an unexpected result, or {@link #NO_STEP}. */
        int apply(TransactionRun run) {
            Cell.Live cell = Cell.visible(run.get(key), run.wallMillis());
            if (staged == null || !staged.isBasedOn(cell)) {
                discard();
                staged = new StagedKey(key, cell, environment);
            }
            for (; appliedCount < steps.size(); appliedCount++) {
                if (sliceCost > StagedKey.MAX_SLICE_COST) {
                    releasePages.run();
                    throw new RunResult.NeedWorker().toException();
                }
                int index = steps.get(appliedCount);
                Step step = commit.steps().get(index);
                StagedKey.Applied applied = staged.apply(step.request(), run.wallMillis());
                sliceCost += applied.cost();
                effects[index] = applied.effect();
                if (step.expected() != null) {
                    if (!Arrays.equals(step.expected(), CommitCodec.fingerprint(step.request(), applied.result()))) {
                        return index;
                    }
                } else if (rejection == null && applied.result() instanceof ClientReply.Failed failed) {
                    rejection = failed.failure() instanceof Failure.BadRequest(String detail)
                            ? new Failure.BadRequest("the transaction had no effect, because it cannot change "
                                    + NameFormat.of(key) + ": " + detail)
                            : failed.failure();
                }
            }
            // Check after each key, because small steps can change whole pages. One check after the last key would not
            // bound the memory.
            setBytes(staged.seal());
            TransactionRun.checkWrittenBytes(sealedBytes);
            return NO_STEP;
        }
    }
}
