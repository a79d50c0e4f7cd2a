package io.murmur.scenarios.gossip;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/**
 * Implements {@code ./murmur simulate gossip}: simulates only the gossip protocol for large clusters and prints a table
 * of measurements. Propagation times are the worst of ten trials.
 *
 * <p>The arguments are {@code --seed N} (default 1), {@code --hours N} for which false convictions are counted (default
 * 1), and the cluster sizes (default 100). 100 nodes take half a minute. 1,000 nodes take an hour or more and 14 GiB of
 * heap.
 */
public final class GossipScale {

    private static final int TRIALS = 10;
    /** The minimum cluster size, which ensures that the trials raise the epoch and crash on different nodes. */
    private static final int MIN_NODES = 4 * TRIALS;

    private static final long PAUSE_MILLIS = 2000;
    private static final double SECONDS_BETWEEN_PAUSES = 60;
    private static final Duration TIMEOUT = Duration.ofMinutes(10);
    private static final Duration MINUTE = Duration.ofMinutes(1);

    private final long seed;
    private final Duration observationTime;

    private GossipScale(long seed, Duration observationTime) {
        this.seed = seed;
        this.observationTime = observationTime;
    }

    public static void main(String[] arguments) throws Exception {
        long seed = 1;
        long hours = 1;
        List<Integer> sizes = new ArrayList<>();
        try {
            for (int i = 0; i < arguments.length; i++) {
                switch (arguments[i]) {
                    case "--seed" -> seed = Long.parseLong(arguments[++i]);
                    case "--hours" -> hours = Long.parseLong(arguments[++i]);
                    default -> sizes.add(Integer.valueOf(arguments[i]));
                }
            }
        } catch (NumberFormatException | ArrayIndexOutOfBoundsException e) {
            exitWithUsage();
        }
        if (sizes.stream().anyMatch(nodes -> nodes < MIN_NODES)) {
            exitWithUsage();
        }
        GossipScale scale = new GossipScale(seed, Duration.ofHours(hours));
        for (int nodes : sizes.isEmpty() ? List.of(100) : sizes) {
            scale.print(nodes);
        }
    }

    private static void exitWithUsage() {
        System.err.println("./murmur simulate gossip [--seed N] [--hours N] [NODES...], each of NODES at least "
                + MIN_NODES + "; default: 100");
        System.exit(2);
    }

    private void print(int nodes) throws Exception {
        System.out.printf(Locale.ROOT, "%d nodes, seed %d%n", nodes, seed);
        try (ExecutorService threads = Executors.newFixedThreadPool(2)) {
            List<Callable<String>> measurements =
                    List.of(() -> measureFalseConvictions(nodes, 0.01), () -> measureFalseConvictions(nodes, 0.05));
            List<Future<String>> rows =
                    measurements.stream().map(threads::submit).toList();
            System.out.print(measurePropagation(nodes));
            for (Future<String> row : rows) {
                System.out.print(row.get());
            }
        }
    }

    /** Measures propagation times and traffic at 1 % message loss, and returns the table rows. */
    private String measurePropagation(int nodes) {
        GossipSimulation cluster =
                new GossipSimulation(seed, GossipConditions.withoutFaults(nodes).withLoss(0.01));
        cluster.startAll();
        double discoverySeconds = cluster.secondsUntil(cluster::allSeeEachOtherAlive, TIMEOUT);
        cluster.run(MINUTE);
        long bytes = cluster.bytes();
        long messages = cluster.messages();
        cluster.run(MINUTE);
        double seconds = MINUTE.toSeconds();
        double bytesEach = (cluster.bytes() - bytes) / seconds / nodes;
        double messagesEach = (cluster.messages() - messages) / seconds / nodes;

        double[] epochs = new double[TRIALS];
        double[] crashes = new double[TRIALS];
        for (int i = 0; i < TRIALS; i++) {
            long epoch = 2L + i;
            cluster.gossiper(nodes - 1 - i).ringEpoch(epoch);
            epochs[i] = cluster.secondsUntil(() -> cluster.allHaveRing(epoch), TIMEOUT);
            int victim = nodes / 2 + i;
            cluster.crash(victim);
            crashes[i] = cluster.secondsUntil(() -> cluster.allSeeLiveness(victim, false), TIMEOUT);
            cluster.run(Duration.ofSeconds(20));
        }
        return row("seconds until all nodes have discovered each other", discoverySeconds)
                + row(
                        "seconds until a new epoch has reached all nodes",
                        Arrays.stream(epochs).max().orElseThrow())
                + row(
                        "seconds until all nodes have detected a crash",
                        Arrays.stream(crashes).max().orElseThrow())
                + row("bytes sent per node per second", bytesEach)
                + row("messages sent per node per second", messagesEach);
    }

    /** Counts how often live nodes are marked dead while each node pauses for two seconds about once per minute. */
    private String measureFalseConvictions(int nodes, double loss) {
        GossipSimulation cluster = new GossipSimulation(
                seed,
                GossipConditions.withoutFaults(nodes).withLoss(loss).withPauses(PAUSE_MILLIS, SECONDS_BETWEEN_PAUSES));
        cluster.startAll();
        cluster.secondsUntil(cluster::allSeeEachOtherAlive, TIMEOUT);
        cluster.run(MINUTE);
        long convictions = cluster.falseConvictions();
        long suspicions = cluster.suspicions();
        cluster.run(observationTime);
        String conditions =
                String.format(Locale.ROOT, " in %d h, %.0f %% loss, 2 s pauses", observationTime.toHours(), 100 * loss);
        return row("false convictions" + conditions, (double) cluster.falseConvictions() - convictions)
                + row("suspicions per node" + conditions, (double) (cluster.suspicions() - suspicions) / nodes);
    }

    private static String row(String label, double value) {
        return String.format(Locale.ROOT, "  %-60s %10.1f%n", label, value);
    }
}
