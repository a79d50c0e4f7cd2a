package io.murmur.benchmarks.peers;

import io.murmur.benchmarks.common.ResultOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options of {@code bench cacheable}. */
public final class CacheableOptions {

    private static final PeerModule MODULE = new PeerModule("cacheable");
    private static final String LIBRARIES = "benchmarks/peers/cacheable/target/lib";
    private static final String OPERATIONS = "string, record, lock, contended-lock, queue, transaction";
    private static final String CACHES =
            "murmur, murmur-one, murmur-near, hazelcast, hazelcast-near, redisson, redisson-fsync, caffeine";

    @Option(
            names = "--caches",
            paramLabel = "NAME",
            split = ",",
            defaultValue = "murmur,hazelcast,redisson",
            description = "any of " + CACHES + " (default: ${DEFAULT-VALUE})")
    private List<String> caches = List.of();

    @Option(
            names = "--baseline",
            paramLabel = "FOLDER",
            description = "also measure the hits and locks of another checkout")
    private @Nullable Path baseline;

    @Option(
            names = "--operations",
            paramLabel = "NAME",
            split = ",",
            defaultValue = "string,record,lock",
            description = "any of " + OPERATIONS + "; the first two are @Cacheable hits (default: ${DEFAULT-VALUE})")
    private List<String> operations = List.of();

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

    @Option(
            names = "--warmup",
            paramLabel = "SECONDS",
            defaultValue = "30",
            description = "warm-up time per cache and operation (default: ${DEFAULT-VALUE})")
    private int warmUpSeconds;

    @Option(names = "--rounds", defaultValue = "5", description = "measurements per row (default: ${DEFAULT-VALUE})")
    private int rounds;

    @Option(names = "--seconds", defaultValue = "2", description = "time per measurement (default: ${DEFAULT-VALUE})")
    private int seconds;

    @Mixin
    private ResultOptions results = new ResultOptions();

    /** Throws if an option is invalid or a build is missing. */
    void validate() throws IOException {
        if (seconds < 1 || warmUpSeconds < 1 || rounds < 1 || keys < 2 || Collections.min(threads) < 1) {
            throw new IOException(
                    "--seconds, --warmup, --rounds and --threads must be at least 1, and --keys at least 2");
        }
        checkChoice("--caches", caches, CACHES);
        checkChoice("--operations", operations, OPERATIONS);
        checkChoice("--thread-kind", List.of(threadKind), "platform, virtual");
        String problem = MODULE.setupProblem().orElse(null);
        if (problem != null) {
            throw new IOException("cannot run the benchmark: " + problem);
        }
        if (baseline != null && !Files.isDirectory(baseline.resolve(LIBRARIES))) {
            throw new IOException("run \"mvn -Ppeers -DskipTests package\" in " + baseline + " first");
        }
    }

    private static void checkChoice(String option, List<String> values, String choices) throws IOException {
        if (!List.of(choices.split(", ")).containsAll(values)) {
            throw new IOException(option + " takes " + choices + ", not " + String.join(",", values));
        }
    }

    /** Returns the caches to compare, including {@code baseline} if another checkout is given. */
    public List<String> caches() {
        return baseline == null
                ? caches
                : Stream.concat(caches.stream(), Stream.of("baseline")).toList();
    }

    /** Returns the class path of a cache's processes. The baseline runs this build's benchmark on its own libraries. */
    public String classPath(String cache) {
        return baseline != null && cache.equals("baseline")
                ? MODULE.classPath(baseline.resolve(LIBRARIES))
                : MODULE.classPath();
    }

    /** Returns the checkout whose launcher starts the nodes of a Murmur cache. */
    public Path checkout(String cache) {
        return baseline != null && cache.equals("baseline")
                ? baseline
                : PeerModule.benchmarks().resolve("..");
    }

    public List<String> operations() {
        return operations;
    }

    public int keys() {
        return keys;
    }

    public List<Integer> threads() {
        return threads;
    }

    public String threadKind() {
        return threadKind;
    }

    public int warmUpSeconds() {
        return warmUpSeconds;
    }

    public int rounds() {
        return rounds;
    }

    public int seconds() {
        return seconds;
    }

    public Path resultFolder() {
        return results.folder();
    }
}
