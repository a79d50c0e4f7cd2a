package io.murmur.benchmarks.common;

import java.io.File;
import java.nio.file.Path;
import java.util.List;

/**
 * A built checkout of Murmur, and its name in the results.
 *
 * @param shape {@code nodes=N} and node settings, which override those of {@link ClusterOptions}
 */
public record Build(String name, Path home, List<String> shape) {

    public static final String CURRENT = "Murmur";
    public static final String BASELINE = "baseline";

    public Build(String name, Path home) {
        this(name, home, List.of());
    }

    /** Returns the current build in another shape, which is a comma-separated list of settings. */
    public static Build inShape(String shape) {
        return new Build(shape, current().home(), List.of(shape.split(",", -1)));
    }

    /** Returns the build that runs the benchmark. */
    public static Build current() {
        return new Build(CURRENT, Path.of(System.getProperty("murmur.home", ".")));
    }

    public boolean isCurrent() {
        return name.equals(CURRENT);
    }

    /** Returns a class path that runs this process' benchmark classes with the build's Java client. */
    public String classPath() {
        return String.join(
                File.pathSeparator,
                home.resolve("cli/target/murmur-cli.jar").toString(),
                home.resolve("node/target/murmur-node.jar").toString(),
                System.getProperty("java.class.path"));
    }

    /** Returns the build's {@code murmur} script. */
    public Path launcher() {
        return home.resolve("murmur").toAbsolutePath();
    }
}
