package io.murmur.benchmarks.peers;

import com.google.common.base.Joiner;
import io.murmur.benchmarks.common.ResultOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Compares Spring {@code @Cacheable} hits with Murmur, Hazelcast, Redisson and Caffeine. */
@Command(
        name = "cacheable",
        mixinStandardHelpOptions = true,
        sortOptions = false,
        description = {
            "Compare @Cacheable hits with Hazelcast, Redisson and Caffeine, with and without near caches.",
            "Needs redis-server on the path, and a build with \"mvn -Ppeers -DskipTests package\"."
        })
public final class CacheableCommand implements Callable<Integer> {

    private static final PeerModule MODULE = new PeerModule("cacheable");

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Option(names = "--seconds", defaultValue = "2", description = "time per measurement (default: ${DEFAULT-VALUE})")
    private int seconds;

    @Option(
            names = "--warmup",
            paramLabel = "SECONDS",
            defaultValue = "30",
            description = "warm-up time per cache (default: ${DEFAULT-VALUE})")
    private int warmUpSeconds;

    @Option(
            names = "--caches",
            paramLabel = "NAME",
            split = ",",
            defaultValue = "murmur,hazelcast,redisson,murmur-near,hazelcast-near,caffeine",
            description = "caches to compare; murmur-one reads at ONE (default: ${DEFAULT-VALUE})")
    private List<String> caches = List.of();

    @Option(names = "--keys", defaultValue = "1000", description = "number of keys (default: ${DEFAULT-VALUE})")
    private int keys;

    @Option(
            names = "--threads",
            split = ",",
            defaultValue = "8",
            description = "thread counts to measure (default: ${DEFAULT-VALUE})")
    private List<Integer> threads = List.of();

    @Option(
            names = "--thread-kind",
            defaultValue = "platform",
            description = "platform, or virtual as with spring.threads.virtual.enabled (default: ${DEFAULT-VALUE})")
    private String threadKind = "platform";

    @Option(names = "--turns", defaultValue = "5", description = "measurements per row (default: ${DEFAULT-VALUE})")
    private int turns;

    @Mixin
    private ResultOptions results = new ResultOptions();

    @Override
    public Integer call() throws IOException, InterruptedException {
        if (seconds < 1 || turns < 1 || keys < 1 || Collections.min(threads) < 1) {
            throw new IOException("--seconds, --turns, --keys and --threads must be at least 1");
        }
        if (!List.of("platform", "virtual").contains(threadKind)) {
            throw new IOException("--thread-kind must be platform or virtual, not " + threadKind);
        }
        String problem = MODULE.setupProblem().orElse(null);
        if (problem != null) {
            spec.commandLine().getErr().println("cannot run the benchmark: " + problem);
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
                        "--caches",
                        String.join(",", caches),
                        "--threads",
                        Joiner.on(',').join(threads),
                        "--thread-kind",
                        threadKind,
                        "--keys",
                        Integer.toString(keys),
                        "--warmup",
                        Integer.toString(warmUpSeconds),
                        "--turns",
                        Integer.toString(turns),
                        "--seconds",
                        Integer.toString(seconds)))
                .inheritIO()
                .start()
                .waitFor();
    }
}
