package io.murmur.benchmarks.drills;

import io.murmur.benchmarks.ClusterOptions;
import io.murmur.benchmarks.ResultOptions;
import io.murmur.benchmarks.Results;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Command that plays single incidents, and holds what callers see against a target: {@code ./murmur bench drills}. */
@Command(
        name = "drills",
        mixinStandardHelpOptions = true,
        sortOptions = false,
        description = {
            "Play single incidents on three nodes, each with a new cluster, and hold what callers see against a target.",
            "",
            "  slow-answers  values of 8 MiB, one counter of 200 connections, FLUSHALL",
            "  large-values  48 clients write 8 MiB each to nodes that have 1 GiB",
            "  order         Spring Data Redis reads behind an eviction; beside a Redis",
            "  flapping      one node is cut off five times for 10 s",
            "  near-cache    a near cache is read while nodes are cut off",
            "  all-killed    all nodes are killed at the same moment, again and again",
            "  full-disk     the disk of one node is full, and then those of all",
            "",
            "Needs Linux, root and redis-server. Exit code 0: all targets are met."
        },
        footer = {"", "Examples:", "  ./murmur bench drills", "  ./murmur bench drills all-killed --kills 10"})
public final class DrillsCommand implements Callable<Integer> {

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Parameters(paramLabel = "DRILL", description = "which ones (default: all)")
    private List<String> names = List.of();

    @Option(names = "--kills", defaultValue = "100", description = "of all-killed (default: ${DEFAULT-VALUE})")
    private int kills;

    @Option(
            names = "--keys",
            defaultValue = "10000000",
            description = "that FLUSHALL meets (default: ${DEFAULT-VALUE})")
    private int keys;

    @Mixin
    private ClusterOptions cluster = new ClusterOptions();

    @Mixin
    private ResultOptions results = new ResultOptions();

    private interface Play {
        void of(Drill drill) throws IOException, InterruptedException;
    }

    private Map<String, Play> plays() {
        Map<String, Play> plays = new LinkedHashMap<>();
        plays.put("slow-answers", drill -> SlowAnswers.play(drill, keys));
        plays.put("large-values", LargeValues::play);
        plays.put("order", OrderOfArrival::play);
        plays.put("flapping", Flapping::play);
        plays.put("near-cache", NearCacheCut::play);
        plays.put("all-killed", drill -> AllKilled.play(drill, kills));
        plays.put("full-disk", FullDisk::play);
        return plays;
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        Map<String, Play> plays = plays();
        if (kills < 1 || keys < 1 || !plays.keySet().containsAll(names)) {
            throw new IOException(
                    "--kills and --keys are at least 1, and the drills are " + String.join(", ", plays.keySet()));
        }
        if (!names.isEmpty()) {
            plays.keySet().retainAll(names);
        }
        Results page = new Results(
                spec.commandLine().getOut(),
                "Drills",
                String.join(" ", spec.commandLine().getParseResult().originalArgs()),
                cluster.words());
        page.header("drill", "what", "measured", "target", "met");
        boolean allAreMet = true;
        for (Map.Entry<String, Play> play : plays.entrySet()) {
            Drill drill = new Drill(play.getKey(), cluster, page);
            play.getValue().of(drill);
            allAreMet &= drill.isMet();
        }
        page.write(results.folder(), names.isEmpty() ? "drills" : "drills-" + String.join("-", names));
        return allAreMet ? 0 : 1;
    }
}
