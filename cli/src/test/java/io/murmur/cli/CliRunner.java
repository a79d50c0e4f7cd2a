package io.murmur.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;

/** Runs a command in this JVM. */
final class CliRunner {

    private CliRunner() {}

    /** Runs a line of words that are separated by spaces, checks its exit code, and returns both of its outputs. */
    static String run(int exitCode, String line) {
        StringWriter output = new StringWriter();
        PrintWriter writer = new PrintWriter(output, true);
        assertThat(Main.run(writer, writer, line.split(" ")))
                .as("%s: %s", line, output)
                .isEqualTo(exitCode);
        return output.toString();
    }

    /** Returns the token in the output of a command with {@code --generate-token}. */
    static String token(String output) {
        return output.lines()
                .filter(line -> line.matches("[\\w-]{43}"))
                .findFirst()
                .orElseThrow();
    }
}
