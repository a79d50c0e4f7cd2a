package io.murmur.migration.verify;

import com.google.common.collect.Lists;
import com.google.common.collect.Sets;
import io.murmur.migration.cluster.MurmurTarget;
import io.murmur.migration.data.DatabaseKey;
import io.murmur.migration.data.Follower;
import io.murmur.migration.data.RedisKeyState;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/**
 * Compares the origin and the replica of a migration while the follower keeps running, and prints the differences.
 *
 * <p>Keys are first read from both sides directly. A mismatch may only be lag, so those keys are compared again through
 * {@link Follower#inspect}. Lag can also cancel a difference, for example in a counter, so a match is final only if the
 * key does not change until the next drain. Memory use does not depend on the number of keys. Not thread-safe, except
 * for {@link #changed}.
 */
public final class Verifier {
    /** Limits the values in memory even if Redis does not reveal their sizes. */
    private static final int BATCH_KEYS = 250;

    private static final int MAX_UNCONFIRMED_KEYS = 100_000;
    private static final int MAX_INSPECTIONS = 3;
    private static final int MAX_PRINTED_KEYS = 1_000;
    private static final Duration PROGRESS_INTERVAL = Duration.ofSeconds(10);

    private final MigrationSide origin;
    private final MigrationSide replica;
    private final FollowerAccess follower;
    private final Consumer<String> out;

    /** The keys that mismatched, and wait for an exact comparison. */
    private final Set<DatabaseKey> suspects = new LinkedHashSet<>();

    /** The keys whose match is not final yet, and whether each has changed since its comparison started. */
    private final Map<DatabaseKey, Boolean> unconfirmed = new ConcurrentHashMap<>();

    private boolean repairs;
    private long clockOffsetMillis;
    private long printedNanos;
    private long keys;
    private long differences;
    private long notCompared;

    /**
     * Creates a verifier for one verification or cut-over.
     *
     * @param out receives lines for the operator
     */
    public Verifier(MigrationSide origin, MigrationSide replica, FollowerAccess follower, Consumer<String> out) {
        this.origin = origin;
        this.replica = replica;
        this.follower = follower;
        this.out = out;
    }

    /** Records that the follower has changed a key. {@link #verify} needs a call for each change while it runs. */
    public void changed(DatabaseKey key) {
        unconfirmed.replace(key, true);
    }

    /**
     * Compares everything, and prints a summary. Returns true if all keys were compared and were equal.
     *
     * @param repair whether the keys that differ are copied again
     */
    public boolean verify(boolean repair) throws IOException, InterruptedException {
        repairs = repair;
        follower.run(Follower::drain);
        compareAll(true, key -> {
            if (++notCompared <= MAX_PRINTED_KEYS) {
                out.accept("not compared: " + key + " keeps changing");
            }
        });
        out.accept(summary());
        return differences == 0 && notCompared == 0;
    }

    /** Returns the number of keys and function libraries that differ. */
    public long differences() {
        return differences;
    }

    /** Returns a line with the result so far. */
    public String summary() {
        return "verified " + keys + " keys: "
                + (differences + notCompared == 0
                        ? "no differences"
                        : differences + " differ, " + notCompared + " not compared")
                + (Math.max(differences, notCompared) > MAX_PRINTED_KEYS
                        ? " (the first " + MAX_PRINTED_KEYS + " are listed)"
                        : "");
    }

    /**
     * Compares all keys of both sides, and the function libraries. The caller must later compare the keys that change
     * from now on.
     *
     * @param onChanging receives the keys that could not be compared, because they keep changing
     */
    public void compareAll(Consumer<DatabaseKey> onChanging) throws IOException, InterruptedException {
        compareAll(false, onChanging);
    }

    private void compareAll(boolean confirmsMatches, Consumer<DatabaseKey> onChanging)
            throws IOException, InterruptedException {
        clockOffsetMillis = Math.max(
                origin.metadata().clockOffsetMillis(), replica.metadata().clockOffsetMillis());
        printedNanos = System.nanoTime();
        origin.dataset().scan(scanned -> {
            keys += scanned.size();
            if (confirmsMatches) {
                scanned.forEach(key -> unconfirmed.put(key, false));
            }
            suspect(compareValues(scanned).keySet(), onChanging);
            if (unconfirmed.size() >= MAX_UNCONFIRMED_KEYS) {
                confirmMatches(onChanging);
            }
            printProgress("verifying: " + keys + " keys so far");
        });
        if (confirmsMatches) {
            confirmMatches(onChanging);
        }
        replica.dataset().scan(scanned -> {
            suspect(origin.metadata().missing(scanned), onChanging);
            printProgress("verifying: looking for keys that exist only in " + replica.name());
        });
        inspectSuspects(onChanging);
        compareLibraries();
    }

    private void confirmMatches(Consumer<DatabaseKey> onChanging) throws IOException, InterruptedException {
        follower.run(Follower::drain);
        unconfirmed.values().removeIf(hasChanged -> !hasChanged);
        suspect(List.copyOf(unconfirmed.keySet()), onChanging);
    }

    private void printProgress(String line) throws InterruptedException {
        if (Thread.interrupted()) {
            throw new InterruptedException();
        }
        if (System.nanoTime() - printedNanos >= PROGRESS_INTERVAL.toNanos()) {
            printedNanos = System.nanoTime();
            out.accept(line);
        }
    }

    private void suspect(Collection<DatabaseKey> mismatched, Consumer<DatabaseKey> onChanging)
            throws IOException, InterruptedException {
        for (DatabaseKey key : mismatched) {
            unconfirmed.remove(key);
            if (suspects.add(key) && suspects.size() == BATCH_KEYS) {
                inspectSuspects(onChanging);
            }
        }
    }

    private void inspectSuspects(Consumer<DatabaseKey> onChanging) throws IOException, InterruptedException {
        for (int i = 0; i < MAX_INSPECTIONS && !suspects.isEmpty(); i++) {
            // Printing can block, so it is not done on the follower's thread.
            Map<DatabaseKey, String> found = new LinkedHashMap<>();
            follower.run(paused -> paused.inspect(List.copyOf(suspects), states -> {
                found.putAll(mismatches(states));
                if (repairs) {
                    replica.dataset()
                            .write(states.stream()
                                    .filter(state -> found.containsKey(state.key()))
                                    .toList());
                }
                states.forEach(state -> suspects.remove(state.key()));
            }));
            found.forEach((key, difference) -> report(key, difference + (repairs ? "; copied again" : "")));
        }
        suspects.forEach(onChanging);
        suspects.clear();
    }

    /** Reads keys from the replica, and describes those that do not have the expected states. */
    private Map<DatabaseKey, String> mismatches(List<RedisKeyState> expected) throws IOException, InterruptedException {
        List<RedisKeyState> actual =
                replica.dataset().read(expected.stream().map(RedisKeyState::key).toList());
        StateComparison comparison = new StateComparison(
                origin.name(),
                replica.name(),
                System.currentTimeMillis() + clockOffsetMillis + MurmurTarget.CLOCK_DRIFT_MILLIS);
        Map<DatabaseKey, String> mismatches = new LinkedHashMap<>();
        for (int i = 0; i < expected.size(); i++) {
            String difference = comparison.difference(expected.get(i), actual.get(i));
            if (difference != null) {
                mismatches.put(expected.get(i).key(), difference);
            }
        }
        return mismatches;
    }

    /**
     * Compares keys that may still change, large values only by their summaries.
     *
     * @return the keys that mismatch, perhaps only because of lag
     */
    public List<DatabaseKey> compareQuickly(List<DatabaseKey> changed) throws IOException, InterruptedException {
        Map<DatabaseKey, String> large = origin.metadata().summarizeLarge(changed);
        List<DatabaseKey> mismatched = unequalSummaries(large);
        mismatched.addAll(compareValues(
                        changed.stream().filter(key -> !large.containsKey(key)).toList())
                .keySet());
        return mismatched;
    }

    /** Compares keys while neither side changes. Reads large values only if their summaries differ. */
    public void compareAtRest(List<DatabaseKey> changed) throws IOException, InterruptedException {
        compareValues(compareQuickly(changed)).forEach(this::report);
    }

    private List<DatabaseKey> unequalSummaries(Map<DatabaseKey, String> expected) throws IOException {
        List<DatabaseKey> large = new ArrayList<>(expected.keySet());
        Map<DatabaseKey, String> actual = replica.metadata().summarizeLarge(large);
        large.removeIf(key -> Objects.equals(expected.get(key), actual.get(key)));
        return large;
    }

    private Map<DatabaseKey, String> compareValues(List<DatabaseKey> compared)
            throws IOException, InterruptedException {
        Map<DatabaseKey, String> mismatches = new LinkedHashMap<>();
        for (List<DatabaseKey> batch : Lists.partition(compared, BATCH_KEYS)) {
            origin.dataset().readInBatches(batch, states -> mismatches.putAll(mismatches(states)));
        }
        return mismatches;
    }

    /**
     * Compares the libraries that do not change meanwhile. All caches of a cluster share its libraries, so an
     * additional one is mentioned, but is no difference.
     */
    private void compareLibraries() throws IOException, InterruptedException {
        Map<String, String> before = origin.metadata().libraries();
        if (!Objects.equals(before, replica.metadata().libraries())) {
            follower.run(Follower::drain);
        }
        Map<String, String> actual = replica.metadata().libraries();
        Map<String, String> after = origin.metadata().libraries();
        if (before == null || actual == null || after == null) {
            out.accept("note: function libraries were not compared, because FUNCTION LIST is not permitted");
            return;
        }
        before.forEach((name, code) -> {
            if (code.equals(after.get(name)) && !code.equals(actual.get(name))) {
                report(
                        "function library '" + name + "'",
                        actual.containsKey(name) ? "the code differs" : "it exists only in " + origin.name());
            }
        });
        Sets.difference(actual.keySet(), after.keySet())
                .forEach(name -> out.accept("note: function library '" + name + "' exists only in " + replica.name()));
    }

    private void report(Object subject, String difference) {
        if (++differences <= MAX_PRINTED_KEYS) {
            out.accept("differs: " + subject + ": " + difference);
        }
    }
}
