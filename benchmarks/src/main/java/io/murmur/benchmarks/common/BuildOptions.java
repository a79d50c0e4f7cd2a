package io.murmur.benchmarks.common;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;

/** The command-line option for another build to compare with. */
public final class BuildOptions {

    @Option(
            names = "--baseline",
            paramLabel = "FOLDER",
            converter = BaselineConverter.class,
            description = "another built checkout of Murmur to measure")
    private @Nullable Build baseline;

    static final class BaselineConverter implements ITypeConverter<Build> {
        @Override
        public Build convert(String folder) {
            Build build = new Build(Build.BASELINE, Path.of(folder));
            if (!Files.isExecutable(build.launcher())) {
                throw new TypeConversionException(
                        "there is no launcher 'murmur' in " + folder + "; give a built checkout");
            }
            return build;
        }
    }

    /** Returns the current build, followed by the baseline if there is one. */
    public List<Build> all() {
        return baseline == null ? List.of(Build.current()) : List.of(Build.current(), baseline);
    }

    public @Nullable Build baseline() {
        return baseline;
    }
}
