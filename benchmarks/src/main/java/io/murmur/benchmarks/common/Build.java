package io.murmur.benchmarks.common;

import java.nio.file.Path;

/** A built checkout of Murmur, and its name in the results. */
public record Build(String name, Path home) {

    public static final String CURRENT = "Murmur";
    public static final String BASELINE = "baseline";

    /** Returns the build that runs the benchmark. */
    public static Build current() {
        return new Build(CURRENT, Path.of(System.getProperty("murmur.home", ".")));
    }

    public boolean isCurrent() {
        return name.equals(CURRENT);
    }

    /** Returns the build's {@code murmur} script. */
    public Path launcher() {
        return home.resolve("murmur").toAbsolutePath();
    }
}
