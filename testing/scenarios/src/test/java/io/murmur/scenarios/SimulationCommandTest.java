package io.murmur.scenarios;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.scenarios.SimulationCommand.Selection;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Verifies the options of {@code ./murmur simulate}, and that every {@code --bug} offered to users fails. */
class SimulationCommandTest {

    private static final Path ROOT = Path.of("../..");
    private static final Pattern COMMAND = Pattern.compile("murmur simulate ([^`#\\n]*)");
    private static final Pattern NAME = Pattern.compile("\\b([A-Z]+(?:_[A-Z]+)+)\\b");

    /** Returns the arguments of each command with {@code --bug} that the documents or the help offer. */
    static Stream<String> offeredMutants() throws IOException {
        List<String> commands = new ArrayList<>();
        try (Stream<Path> top = Files.list(ROOT);
                Stream<Path> docs = Files.walk(ROOT.resolve("docs"))) {
            for (Path page : Stream.concat(top, docs)
                    .filter(file -> file.toString().endsWith(".md"))
                    .toList()) {
                commands.addAll(commandsIn(Files.readAllLines(page)));
            }
        }
        assertThat(commands).anyMatch(command -> command.matches("--\\w+ \\d+ --bug \\w+"));

        String help = String.join(
                " ",
                new SimulationCommand()
                        .commandLine()
                        .getCommandSpec()
                        .findOption("--bug")
                        .description());
        assertThat(help).contains(StorageMutants.SKIP_FSYNC.name());
        matches(NAME, help).forEach(name -> commands.add("--bug " + name));
        return commands.stream().distinct();
    }

    /** In a table whose last column lists values of {@code --bug}, each one also applies to the command of its row. */
    private static List<String> commandsIn(List<String> lines) {
        List<String> commands = new ArrayList<>();
        boolean isInTable = false;
        for (String line : lines) {
            List<String> inLine = matches(COMMAND, line);
            inLine.stream().filter(command -> command.contains("--bug")).forEach(commands::add);
            isInTable = line.startsWith("|") && (isInTable || line.endsWith("`--bug` |"));
            if (isInTable) {
                for (String name : matches(NAME, line.substring(line.lastIndexOf('|', line.length() - 2)))) {
                    commands.add("--bug " + name);
                    inLine.forEach(command -> commands.add(command + " --bug " + name));
                }
            }
        }
        return commands;
    }

    /** {@link MutantsTest} verifies that the stored seed fails, so a command that includes this seed fails too. */
    @ParameterizedTest
    @MethodSource("offeredMutants")
    void offeredMutantRunsItsKillingSeed(String arguments) {
        Selection selection = select(arguments);

        List<String> seeds = selection.seeds();
        long last = Long.parseLong(seeds.getLast());
        long first =
                seeds.size() == 1 ? 1 : seeds.getFirst().equals("replay") ? last : Long.parseLong(seeds.getFirst());
        assertThat(selection.scenario()).isEqualTo(selection.mutant().scenario());
        assertThat(KillingSeeds.load().get(selection.mutant().name())).isBetween(first, last);
    }

    @Test
    void killedMutantExitsWithStatusOne() {
        assertThat(new SimulationCommand().commandLine().execute("--bug", "ACCEPT_FOREIGN_CLUSTER"))
                .isOne();
    }

    @Test
    void mutantWithoutSeedNamesItsTest() {
        assertThatThrownBy(() -> select("--changes --bug SKIP_CLEANUP 200"))
                .hasMessageContaining("-Dtest='" + RingChangeMutants.SKIP_CLEANUP.test());
    }

    @ParameterizedTest
    @EnumSource
    void optionsSelectScenario(Scenario scenario) {
        assertThat(select(scenario.options() + " 1").scenario()).isEqualTo(scenario);
    }

    @Test
    void rejectsOptionsThatDoNotCombine() {
        assertThatThrownBy(() -> select("--locks --cuts 1")).hasMessageContaining("No scenario has these options");
    }

    private static Selection select(String arguments) {
        SimulationCommand command = new SimulationCommand();
        command.commandLine().parseArgs(arguments.strip().split(" +"));
        return command.selection();
    }

    private static List<String> matches(Pattern pattern, String text) {
        return pattern.matcher(text).results().map(it -> it.group(1).strip()).toList();
    }
}
