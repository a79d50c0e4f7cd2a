package io.murmur.scenarios;

import io.murmur.simulation.Seeds;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code ./murmur simulate}: runs seeds of the simulator, or replays one with its transcript. Ends with 1 when a seed failed. */
@Command(
        name = "murmur simulate",
        mixinStandardHelpOptions = true,
        sortOptions = false,
        description = {
            "Runs whole clusters under faults in one thread, one cluster for each seed, and checks every" + " promise.",
            "",
            "  murmur simulate 1000         seeds 1 to 1000",
            "  murmur simulate 5000 6000    seeds 5000 to 6000",
            "  murmur simulate replay 17    seed 17, with who sent what to whom",
            "",
            "With --healing owners become equal by hints alone, or by comparing what they hold alone.",
            "With --atomic there are atomic operations, whose histories must be linearizable; the ring changes in"
                    + " every",
            "fifth seed, and with --changes in all.",
            "With --cuts one node is cut off again and again, and every node must serve a second after each cut.",
            "With --identity there are two clusters of one name, and a copy of a node's data folder.",
            "With --bounded caches have a budget of few values, and evict the others; also together with --atomic.",
            "With --kept clients keep what they have read until they are told that it has changed.",
            "With --followed clients follow all changes, and must miss none; also with --atomic, --bounded, --cuts and --healing.",
            "With --changes the ring changes as well: nodes join, leave, move, are lost, removed and replaced.",
            ""
        })
final class SimulationCommand implements Callable<Integer> {

    @Parameters(
            arity = "1..2",
            paramLabel = "SEED",
            description = "The last seed; the first and the last; or 'replay' and one.")
    private List<String> arguments = new ArrayList<>();

    @Option(
            names = "--bug",
            paramLabel = "BUG",
            description = "Plant a bug, to see it caught: ${COMPLETION-CANDIDATES}. Default: ${DEFAULT-VALUE}.")
    private PlantedBug bug = PlantedBug.NONE;

    @Option(names = "--changes", description = "Let the ring change, as those bugs need that are about it.")
    private boolean changes;

    @Option(names = "--atomic", description = "Let clients do atomic operations on few keys.")
    private boolean atomic;

    @Option(names = "--cuts", description = "Cut one node off again and again; all serve a second after each cut.")
    private boolean cuts;

    @Option(
            names = "--healing",
            paramLabel = "BY",
            description = "One node is away and must be brought up to date: HINTS_ALONE or ROUNDS_ALONE.")
    private @Nullable Memory healing;

    @Option(names = "--identity", description = "Two clusters and a copied data folder, without any data.")
    private boolean identity;

    @Option(names = "--bounded", description = "Caches that evict; the ring changes in every fifth seed.")
    private boolean bounded;

    @Option(names = "--kept", description = "Clients keep what they read; the ring changes in every fifth seed.")
    private boolean kept;

    @Option(names = "--followed", description = "Clients follow all changes; the ring changes in every fifth seed.")
    private boolean followed;

    @Override
    public Integer call() {
        if (followed && (changes || kept)) {
            System.err.println(
                    "--followed goes with neither --changes nor --kept; the ring changes in every fifth seed");
            return CommandLine.ExitCode.USAGE;
        }
        int failed = seeds().execute(arguments.toArray(String[]::new));
        return failed == 0 ? 0 : 1;
    }

    private Seeds seeds() {
        String command = "./murmur simulate" + (changes ? " --changes" : "")
                + (atomic ? " --atomic" : "")
                + (cuts ? " --cuts" : "")
                + (identity ? " --identity" : "")
                + (bounded ? " --bounded" : "")
                + (kept ? " --kept" : "")
                + (followed ? " --followed" : "")
                + (healing == null ? "" : " --healing " + healing)
                + (bug == PlantedBug.NONE ? "" : " --bug " + bug);
        if (identity) {
            return new Seeds(command, PlantedBug.Scenario.IDENTITY.with(bug), System.out);
        }
        if (healing != null) {
            return new Seeds(command, healing.healing(bug, followed), System.out);
        }
        if (cuts) {
            return new Seeds(command, Memory.cuts(bug, followed), System.out);
        }
        if (followed) {
            return new Seeds(command, Memory.followed(bug, atomic, bounded), System.out);
        }
        if (bounded) {
            return new Seeds(command, atomic ? Memory.atomicBounded(bug) : Memory.bounded(bug), System.out);
        }
        if (kept) {
            return new Seeds(command, Memory.kept(bug), System.out);
        }

        if (!atomic && !changes) {
            return new Seeds(command, bug.applied(), System.out);
        }
        Seeds.Scenario asked = atomic ? changes ? Memory.atomicChanges(bug) : Memory.atomic(bug) : Memory.changes(bug);
        return new Seeds(command, asked, System.out);
    }

    public static void main(String[] arguments) {
        System.exit(new CommandLine(new SimulationCommand())
                .setCaseInsensitiveEnumValuesAllowed(true)
                .execute(arguments));
    }
}
