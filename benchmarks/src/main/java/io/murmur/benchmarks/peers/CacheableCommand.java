package io.murmur.benchmarks.peers;

import io.murmur.benchmarks.ResultOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Hits of Spring's {@code @Cacheable} by Murmur, Hazelcast, Redisson and Caffeine, in turns. */
@Command(
        name = "cacheable",
        mixinStandardHelpOptions = true,
        sortOptions = false,
        description = {
            "Cache a method of a Spring application by Murmur, Hazelcast, Redisson with one Redis, and Caffeine, one after the other and all again; report hits a second"
                    + " and how long they take, without near caches and with them.",
            "Needs redis-server on the path, and what \"mvn -Ppeers -DskipTests package\" fetches."
        })
public final class CacheableCommand implements Callable<Integer> {

    private static final PeerModule MODULE = new PeerModule("cacheable");

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Option(
            names = "--seconds",
            defaultValue = "10",
            description = "for which each cache is measured (default: ${DEFAULT-VALUE})")
    private int seconds;

    @Option(
            names = "--warmup",
            paramLabel = "SECONDS",
            defaultValue = "30",
            description = "before that, while four JVMs compile (default: ${DEFAULT-VALUE})")
    private int warmUpSeconds;

    @Option(
            names = "--caches",
            paramLabel = "NAME",
            split = ",",
            defaultValue = "murmur,hazelcast,redisson,murmur-near,hazelcast-near,caffeine",
            description = "also murmur-near-10s, with a bound of 10 s and not 1 s (default: ${DEFAULT-VALUE})")
    private List<String> caches = List.of();

    @Option(names = "--keys", defaultValue = "1000", description = "that are asked for (default: ${DEFAULT-VALUE})")
    private int keys;

    @Mixin
    private ResultOptions results = new ResultOptions();

    @Override
    public Integer call() throws IOException, InterruptedException {
        String absence = MODULE.absence().orElse(null);
        if (absence != null) {
            spec.commandLine().getErr().println("the comparison cannot be made: " + absence);
            return 2;
        }
        return new ProcessBuilder(List.of(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "--enable-native-access=ALL-UNNAMED",
                        "-Xmx2g",
                        "-cp",
                        MODULE.classPath(),
                        "io.murmur.benchmarks.peers.cacheable.CacheableComparison",
                        results.folder().toString(),
                        Integer.toString(seconds),
                        Integer.toString(keys),
                        Integer.toString(warmUpSeconds),
                        String.join(",", caches)))
                .inheritIO()
                .start()
                .waitFor();
    }
}
