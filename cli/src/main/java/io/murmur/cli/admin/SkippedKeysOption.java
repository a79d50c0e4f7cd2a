package io.murmur.cli.admin;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.murmur.migration.data.KeyFilter;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import picocli.CommandLine;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

/** The option {@code --skip-keys} of the commands that copy keys from or to Redis. */
final class SkippedKeysOption {

    @Option(
            names = "--skip-keys",
            paramLabel = "GLOB",
            description = "omit the keys that match this pattern, as in KEYS; may be repeated")
    private List<String> patterns = new ArrayList<>();

    Set<String> patterns() {
        return Set.copyOf(patterns);
    }

    /** Returns the filter for the patterns, or throws {@link ParameterException} if one is invalid. */
    KeyFilter filter(CommandLine command) {
        try {
            return new KeyFilter(
                    patterns.stream().map(glob -> glob.getBytes(UTF_8)).toList(), Set.of());
        } catch (IllegalArgumentException e) {
            throw new ParameterException(command, "--skip-keys: " + e.getMessage(), e);
        }
    }
}
