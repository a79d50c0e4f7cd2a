package io.murmur.benchmarks;

import io.murmur.benchmarks.disk.DiskCommand;
import io.murmur.benchmarks.failover.FailoverCommand;
import io.murmur.benchmarks.features.CostCommand;
import io.murmur.benchmarks.features.FeaturesCommand;
import io.murmur.benchmarks.growth.GrowthCommand;
import io.murmur.benchmarks.hitratio.HitRatioCommand;
import io.murmur.benchmarks.jmh.JmhCommand;
import io.murmur.benchmarks.memory.MemoryCommand;
import io.murmur.benchmarks.peers.PeersCommand;
import io.murmur.benchmarks.peers.ScaleCommand;
import io.murmur.benchmarks.warmup.WarmUpCommand;
import io.murmur.benchmarks.zones.ZonesCommand;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/** Runs {@code ./murmur bench SUBCOMMAND}. */
@Command(
        name = "bench",
        mixinStandardHelpOptions = true,
        description = "Run a benchmark. See docs/benchmarks.md.",
        subcommands = {
            FeaturesCommand.class,
            CostCommand.class,
            WarmUpCommand.class,
            ZonesCommand.class,
            PeersCommand.class,
            FailoverCommand.class,
            MemoryCommand.class,
            DiskCommand.class,
            GrowthCommand.class,
            ScaleCommand.class,
            HitRatioCommand.class,
            JmhCommand.class
        })
public final class Main {

    private Main() {}

    /** Exits with 0 on success, 1 if the benchmark missed its target, and 2 if it could not run. */
    public static void main(String[] arguments) {
        System.exit(new CommandLine(new Main())
                .setCaseInsensitiveEnumValuesAllowed(true)
                .setExecutionExceptionHandler((failure, command, parsed) -> {
                    command.getErr().println("murmur bench: " + failure.getMessage());
                    return 2;
                })
                .execute(arguments));
    }
}
