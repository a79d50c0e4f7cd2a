package io.murmur.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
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

    @Test
    void listsAllCommandsWithoutInspectingThem() {
        CommandLine root = Main.commandLine("--help");
        String help = root.getUsageMessage();

        assertThat(root.getSubcommands()).isEmpty();
        assertThat(Main.commandLine("node").getSubcommands()).containsOnlyKeys("node");
        assertThat(Main.commandLine().getSubcommands().keySet())
                .allMatch(name -> name.equals("help") || help.contains("\n  " + name + " "));
        assertThat(help.lines()).isNotEmpty().allMatch(line -> line.length() <= 80);
    }

    @ParameterizedTest
    @CsvSource({
        "ring laeve d, ring --help",
        "migrate chek redis://old, migrate --help",
        "ring --http a:1 abort, ring --help"
    })
    void usageErrorNamesTheHelpOfItsCommand(String typed, String expected) {
        StringWriter output = new StringWriter();
        PrintWriter writer = new PrintWriter(output);

        assertThat(Main.run(writer, writer, typed.split(" "))).isEqualTo(2);
        assertThat(output.toString()).contains("'murmur " + expected + "'");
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
