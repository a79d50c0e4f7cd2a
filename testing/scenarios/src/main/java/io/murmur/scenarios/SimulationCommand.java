package io.murmur.scenarios;

import io.murmur.simulation.SeedRunner;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * Implements {@code ./murmur simulate}: runs a range of seeds, or replays one and prints its transcript. Exits with
 * status 1 if a seed fails.
 */
@Command(
        name = "murmur simulate",
        mixinStandardHelpOptions = true,
        sortOptions = false,
        description = {
            "Simulates one cluster per seed, injects faults and checks the invariants.",
            "",
            "  murmur simulate 1000         seeds 1 to 1000",
            "  murmur simulate 5000 6000    seeds 5000 to 6000",
            "  murmur simulate replay 17    seed 17, with a transcript of all messages",
            "",
            "With --healing replicas must converge through hinted handoff only, or anti-entropy only.",
            "With --atomic histories must be linearizable. The ring changes in every fifth seed (--changes: in all).",
            "With --locks leases must not overlap, fencing tokens must increase, and limiters must keep their limit.",
            "With --queues each message must be stored once, and stay until its last delivery is acknowledged.",
            "With --cuts one node is isolated repeatedly. All nodes must serve one second after each cut ends.",
            "With --transactions transfers across slots must keep their sum and be strictly serializable.",
            "With --collections paged lists must be linearizable, and no page may be missing or orphaned.",
            "With --tags no read may find an entry whose tag was invalidated.",
            "With --regions operations at LOCAL_SERIAL must be linearizable, even if the regions are cut apart.",
            "With --identity nodes must reject another cluster with the same name, and a copied data directory.",
            "With --upgrade nodes are upgraded and rolled back, and the upgrade is finalized, while the ring changes.",
            "With --bounded caches hold only a few entries and evict the rest. Combines with --atomic.",
            "With --kept clients cache values until they receive an invalidation.",
            "With --followed consumers must see every change. Combines with --atomic, --bounded, --cuts and --healing.",
            "With --changes nodes join, leave, move, fail permanently, and are removed or replaced.",
            ""
        })
final class SimulationCommand implements Callable<Integer> {

    @Parameters(
            arity = "1..2",
            paramLabel = "SEED",
            description = "The seeds to run: LAST, FIRST LAST, or replay SEED.")
    private List<String> arguments = new ArrayList<>();

    @Option(
            names = "--bug",
            paramLabel = "BUG",
            description = "Inject a mutant (a deliberate bug): ${COMPLETION-CANDIDATES}. Default: ${DEFAULT-VALUE}.")
    private Mutant mutant = Mutant.NONE;

    @Option(names = "--changes", description = "Change the ring membership during the run.")
    private boolean changes;

    @Option(names = "--atomic", description = "Run atomic operations on a few contended keys.")
    private boolean atomic;

    @Option(
            names = "--locks",
            description = "Use locks, semaphores and rate limiters; the ring changes in every third seed.")
    private boolean locks;

    @Option(names = "--queues", description = "Use a queue view; the ring changes in every third seed.")
    private boolean queues;

    @Option(names = "--cuts", description = "Isolate one node repeatedly and check the recovery time.")
    private boolean cuts;

    @Option(names = "--replicas", description = "Raise and lower replication factors; each seed selects a workload.")
    private boolean replicas;

    @Option(names = "--tags", description = "Invalidate entries by tag; the ring changes in every fifth seed.")
    private boolean tags;

    @Option(
            names = "--transactions",
            description = "Run transactions across slots, also during ring changes and upgrades.")
    private boolean transactions;

    @Option(names = "--collections", description = "Use tiny pages, also during ring changes, upgrades and eviction.")
    private boolean collections;

    @Option(names = "--regions", description = "Run atomic operations in one of two regions.")
    private boolean regions;

    @Option(
            names = "--healing",
            paramLabel = "BY",
            description = "Repair a node after downtime: HINTS_ALONE (hinted handoff) or ROUNDS_ALONE (anti-entropy).")
    private @Nullable SimulationProfile healing;

    @Option(names = "--identity", description = "Run two clusters and a copied data directory (membership only).")
    private boolean identity;

    @Option(names = "--upgrade", description = "Run two cluster versions during a rolling upgrade.")
    private boolean upgrade;

    @Option(names = "--bounded", description = "Use size-limited caches; the ring changes in every fifth seed.")
    private boolean bounded;

    @Option(names = "--kept", description = "Use client-side caching; the ring changes in every fifth seed.")
    private boolean clientCaching;

    @Option(names = "--followed", description = "Consume the change feed; the ring changes in every fifth seed.")
    private boolean changeFeed;

    @Override
    public Integer call() {
        if (changeFeed && (changes || clientCaching)) {
            System.err.println(
                    "--followed cannot be combined with --changes or --kept; it changes the ring in every fifth seed");
            return CommandLine.ExitCode.USAGE;
        }
        int failed = seeds().execute(arguments.toArray(String[]::new));
        return failed == 0 ? 0 : 1;
    }

    private SeedRunner seeds() {
        String command = "./murmur simulate" + (changes ? " --changes" : "")
                + (atomic ? " --atomic" : "")
                + (locks ? " --locks" : "") + (queues ? " --queues" : "")
                + (cuts ? " --cuts" : "") + (replicas ? " --replicas" : "")
                + (transactions ? " --transactions" : "") + (tags ? " --tags" : "")
                + (collections ? " --collections" : "")
                + (regions ? " --regions" : "") + (identity ? " --identity" : "")
                + (upgrade ? " --upgrade" : "") + (bounded ? " --bounded" : "")
                + (clientCaching ? " --kept" : "")
                + (changeFeed ? " --followed" : "")
                + (healing == null ? "" : " --healing " + healing)
                + (mutant == Mutant.NONE ? "" : " --bug " + mutant);
        if (identity) {
            return new SeedRunner(command, Mutant.Scenario.IDENTITY.with(mutant), System.out);
        }
        if (replicas) {
            return new SeedRunner(command, SimulationProfile.replicas(mutant), System.out);
        }
        if (upgrade) {
            return new SeedRunner(command, SimulationProfile.upgrade(mutant), System.out);
        }
        if (queues) {
            return new SeedRunner(command, SimulationProfile.queues(mutant), System.out);
        }
        if (locks) {
            return new SeedRunner(command, SimulationProfile.locks(mutant), System.out);
        }
        if (regions) {
            return new SeedRunner(command, SimulationProfile.regions(mutant), System.out);
        }
        if (transactions) {
            return new SeedRunner(command, SimulationProfile.transactions(mutant), System.out);
        }
        if (collections) {
            return new SeedRunner(command, SimulationProfile.collections(mutant), System.out);
        }
        if (tags) {
            return new SeedRunner(command, SimulationProfile.tags(mutant), System.out);
        }
        if (healing != null) {
            return new SeedRunner(command, healing.healing(mutant, changeFeed), System.out);
        }
        if (cuts) {
            return new SeedRunner(command, SimulationProfile.cuts(mutant, changeFeed), System.out);
        }
        if (changeFeed) {
            return new SeedRunner(command, SimulationProfile.changeFeed(mutant, atomic, bounded), System.out);
        }
        if (bounded) {
            return new SeedRunner(
                    command,
                    atomic ? SimulationProfile.atomicBounded(mutant) : SimulationProfile.bounded(mutant),
                    System.out);
        }
        if (clientCaching) {
            return new SeedRunner(command, SimulationProfile.clientCaching(mutant), System.out);
        }

        if (!atomic && !changes) {
            return new SeedRunner(command, mutant.applied(), System.out);
        }
        SeedRunner.Scenario scenario = atomic
                ? changes ? SimulationProfile.atomicChanges(mutant) : SimulationProfile.atomic(mutant)
                : SimulationProfile.changes(mutant);
        return new SeedRunner(command, scenario, System.out);
    }

    public static void main(String[] arguments) {
        System.exit(new CommandLine(new SimulationCommand())
                .setCaseInsensitiveEnumValuesAllowed(true)
                .execute(arguments));
    }
}
