package io.murmur.migration;

import io.murmur.migration.data.DatabaseKey;
import io.murmur.migration.data.Follower;
import io.murmur.migration.verify.MigrationSide;
import io.murmur.migration.verify.Verifier;
import io.murmur.model.Units;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Ends a migration with a short pause of writes. It verifies all keys while writes continue, and then, in shorter and
 * shorter rounds, the keys that changed meanwhile. Only the last round needs the pause.
 *
 * <p>The first pause is short and ends by itself. The cut-over is recorded as its very last step, so an earlier crash
 * leaves a migration that can be resumed, and no way back that could overwrite the origin. Not thread-safe.
 */
final class CutOver {
    private static final int MAX_CHANGED_KEYS_IN_MEMORY = 200_000;

    /** Another round would not noticeably shorten the pause after a round of this length. */
    private static final Duration SHORT_ROUND = Duration.ofMillis(200);

    /** The number of consecutive rounds, none clearly shorter than the shortest, after which the rounds end. */
    private static final int MAX_ROUNDS_WITHOUT_GAIN = 5;

    /** The writers of an origin that cannot be paused count as stopped after this time without a change. */
    private static final Duration QUIET_TIME = Duration.ofSeconds(1);

    /** Blocks the writes of the origin's clients. */
    interface Pause {
        /** Does the work that need not be part of the pause. */
        void prepare() throws IOException;

        /** Starts or extends the pause, which ends by itself after this time. */
        void pause(Duration time) throws IOException;

        void resume() throws IOException;
    }

    /** Stores in the state folder that the cut-over has happened. */
    interface Recorder {
        void record() throws IOException;
    }

    private final FollowerLoop loop;
    private final MigrationSide origin;
    private final Verifier verifier;
    private final Recorder recorder;
    private final LongSupplier nanoTime;
    private final Consumer<String> out;
    private final ChangedKeys changed;
    private int fullCopies;

    CutOver(
            FollowerLoop loop,
            MigrationSide origin,
            MigrationSide replica,
            Recorder recorder,
            Path tempFolder,
            LongSupplier nanoTime,
            Consumer<String> out) {
        this.loop = loop;
        this.origin = origin;
        this.verifier = new Verifier(origin, replica, loop, out);
        this.recorder = recorder;
        this.nanoTime = nanoTime;
        this.out = out;
        this.changed = new ChangedKeys(tempFolder, MAX_CHANGED_KEYS_IN_MEMORY);
    }

    /**
     * Cuts over by pausing the origin. After a failure, the origin accepts writes, and the follower continues.
     *
     * @param maxPause the time after which the cut-over is abandoned
     * @param keepPaused how long the origin stays paused after a success
     * @return for how long writes have been paused
     */
    Duration withPause(Pause pause, Duration maxPause, Duration keepPaused) throws IOException, InterruptedException {
        try (changed) {
            verifyAll();
            pause.prepare();
            Duration lastRound = shortenRounds();
            if (lastRound.compareTo(maxPause) > 0) {
                throw new IOException("verifying the latest changes takes " + Units.duration(lastRound)
                        + "; try again when there are fewer writes, or raise --max-pause");
            }
            out.accept("pausing the writes of " + origin.name());
            return pauseAndFinish(pause, maxPause, keepPaused);
        } finally {
            loop.stopListening();
        }
    }

    private Duration pauseAndFinish(Pause pause, Duration maxPause, Duration keepPaused)
            throws IOException, InterruptedException {
        long start = nanoTime.getAsLong();
        try {
            pause.pause(maxPause);
            loop.run(Follower::drain);
            requireWithin(maxPause, start);
            try {
                verifyLastChanges();
            } finally {
                // Once the pause has ended, differences are to be expected.
                requireWithin(maxPause, start);
            }
            if (Thread.interrupted()) {
                throw new InterruptedException();
            }
            // Waiting for the follower's thread may take long, so only that thread extends the pause.
            loop.finish(follower -> {
                requireEqual();
                requireWithin(maxPause, start);
                pause.pause(keepPaused);
                requireWithin(maxPause, start);
                finish(follower);
            });
            return since(start);
        } catch (IOException | InterruptedException | RuntimeException e) {
            resume(pause);
            throw e;
        }
    }

    /** Runs on the follower's thread. After a failure, a new follower continues. */
    private void finish(Follower follower) throws IOException, InterruptedException {
        try {
            follower.finish();
            recorder.record();
        } catch (IOException | RuntimeException e) {
            loop.reopen();
            throw e;
        }
    }

    private void resume(Pause pause) {
        Thread.interrupted();
        try {
            pause.resume();
            out.accept(origin.name() + " accepts writes again");
        } catch (IOException e) {
            out.accept("cannot resume " + origin.name() + ": " + e.getMessage()
                    + "; if its writes stay blocked, run CLIENT UNPAUSE on each master and replica");
        }
    }

    private void requireWithin(Duration maxPause, long startNanos) throws IOException {
        if (since(startNanos).compareTo(maxPause) >= 0) {
            throw new IOException("the pause exceeded " + Units.duration(maxPause)
                    + "; try again when there are fewer writes, or raise --max-pause");
        }
    }

    /**
     * Cuts over once the operator has stopped the origin's writers. After a failure, the follower continues.
     *
     * @param maxWait how long to wait for the writers to stop, after all keys are verified
     */
    void withoutPause(Duration maxWait) throws IOException, InterruptedException {
        try (changed) {
            verifyAll();
            String advice = "stop the applications that write to " + origin.name();
            out.accept(advice + " now; waiting for up to " + Units.duration(maxWait));
            long start = nanoTime.getAsLong();
            while (!verifyIfQuiet()) {
                if (since(start).compareTo(maxWait) >= 0) {
                    throw new IOException("changes keep arriving; " + advice + ", and try again");
                }
                compareChanged();
            }
            loop.finish(follower -> {
                requireEqual();
                finish(follower);
            });
        } finally {
            loop.stopListening();
        }
    }

    /** Verifies the last changes, and returns true, if no key is written shortly before or during that. */
    private boolean verifyIfQuiet() throws IOException, InterruptedException {
        Set<DatabaseKey> recent = ConcurrentHashMap.newKeySet();
        loop.listen(key -> {
            changed.add(key);
            recent.add(key);
        });
        long start = nanoTime.getAsLong();
        do {
            loop.run(Follower::drain);
        } while (since(start).compareTo(QUIET_TIME) < 0);
        if (!mayHaveExpired(recent)) {
            return false;
        }
        verifyLastChanges();
        loop.run(Follower::drain);
        return mayHaveExpired(recent);
    }

    private boolean mayHaveExpired(Set<DatabaseKey> changedKeys) throws IOException {
        List<DatabaseKey> keys = List.copyOf(changedKeys);
        return origin.metadata().missing(keys).size() == keys.size();
    }

    private void verifyAll() throws IOException, InterruptedException {
        loop.run(Follower::drain);
        fullCopies = loop.progress().fullCopies();
        loop.listen(changed::add);
        verifier.compareAll(changed::add);
        out.accept(verifier.summary());
        requireEqual();
    }

    /** Runs rounds until they are short or stop getting shorter, and returns the length of the last one. */
    private Duration shortenRounds() throws IOException, InterruptedException {
        long shortestNanos = Long.MAX_VALUE;
        for (int roundsWithoutGain = 0; ; ) {
            long start = nanoTime.getAsLong();
            loop.run(Follower::drain);
            long keys = compareChanged();
            Duration time = since(start);
            out.accept("verified " + keys + " changed keys in " + Units.duration(time));
            roundsWithoutGain = time.toNanos() < shortestNanos * 0.9 ? 0 : roundsWithoutGain + 1;
            shortestNanos = Math.min(shortestNanos, time.toNanos());
            if (time.compareTo(SHORT_ROUND) <= 0 || roundsWithoutGain == MAX_ROUNDS_WITHOUT_GAIN) {
                return time;
            }
        }
    }

    /** Compares the changed keys, leaves those that mismatch to the next round, and returns the number of keys. */
    private long compareChanged() throws IOException, InterruptedException {
        return changed.take(keys -> verifier.compareQuickly(keys).forEach(changed::add));
    }

    private void verifyLastChanges() throws IOException, InterruptedException {
        changed.take(verifier::compareAtRest);
        requireEqual();
    }

    private void requireEqual() throws IOException {
        if (loop.progress().fullCopies() != fullCopies) {
            throw new IOException("a new full copy has started; try again");
        }
        if (verifier.differences() > 0) {
            throw new IOException(verifier.differences()
                    + " keys or libraries differ; 'migrate verify --repair' copies the keys again");
        }
    }

    private Duration since(long startNanos) {
        return Duration.ofNanos(nanoTime.getAsLong() - startNanos);
    }
}
