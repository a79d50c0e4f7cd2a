package io.murmur.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import picocli.CommandLine;

/** Checks the {@code --help} of every command. */
class HelpTest {

    static Stream<String> commands() {
        return names(Main.commandLine());
    }

    private static Stream<String> names(CommandLine command) {
        return Stream.concat(
                Stream.of(command.getCommandSpec().qualifiedName()),
                command.getSubcommands().values().stream().flatMap(HelpTest::names));
    }

    @ParameterizedTest
    @MethodSource("commands")
    void printsUsageWithoutWarnings(String command) {
        String[] arguments = Stream.of((command + " --help").split(" ")).skip(1).toArray(String[]::new);
        StringWriter out = new StringWriter();
        ByteArrayOutputStream warnings = new ByteArrayOutputStream();
        PrintStream original = System.err;
        PrintStream captured = new PrintStream(warnings, true, UTF_8);
        System.setErr(captured);
        try {
            assertThat(Main.commandLine(arguments).setOut(new PrintWriter(out)).execute(arguments))
                    .isZero();
        } finally {
            System.setErr(original);
        }

        assertThat(warnings.toString(UTF_8)).doesNotContain("picocli");
        assertThat(out.toString()).contains("Usage: " + command).doesNotContain("%%", "%n", "${", "default: null");
    }
}
