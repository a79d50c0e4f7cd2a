package io.murmur.benchmarks.common;

import java.nio.file.Path;
import picocli.CommandLine.Option;

/** The command-line option for the directory of a benchmark's result files. */
public final class ResultOptions {

    @Option(
            names = "--results",
            paramLabel = "FOLDER",
            defaultValue = "benchmarks/results",
            description = "directory for the result files (default: ${DEFAULT-VALUE})")
    private Path folder = Path.of("benchmarks", "results");

    public Path folder() {
        return folder;
    }
}
