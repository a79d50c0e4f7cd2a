package io.murmur.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.fixtures.Await;
import io.murmur.fixtures.Processes;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs each shell block of "Getting started" in bash, and compares its output with the text block that follows it. Only
 * the ports and the class path differ from the page.
 */
@Tag("slow")
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class TutorialTest {
    private static final Path PAGE = Path.of("../docs/getting-started.md");
    private static final Pattern STEP = Pattern.compile("(?s)```sh\n(.*?)```\n(?:\n```text\n(.*?)```)?");

    private final int basePort = NodeProcesses.reservePorts(3);
    private final int respPort = basePort + 2000;
    private final Path folder;

    TutorialTest(@TempDir(cleanup = CleanupMode.ON_SUCCESS) Path folder) {
        this.folder = folder;
    }

    @Test
    void commandsPrintWhatThePageShows() throws Exception {
        List<MatchResult> steps =
                STEP.matcher(withLocalPorts(Files.readString(PAGE))).results().toList();
        assertThat(steps).hasSizeGreaterThan(1).allMatch(step -> step.group(2) != null, "shows its output");
        writeLauncher();

        ProcessBuilder first = bash(
                "exec " + steps.getFirst().group(1).strip() + " --base-port=" + basePort + " --resp-port=" + respPort);
        first.environment().put("MURMUR_STORAGE_FREE_DISK_FLOOR", "0");
        // The nodes would find the tests' logging configuration. Each JVM announces this variable on standard error.
        first.environment().put("JDK_JAVA_OPTIONS", "-Dlogback.configurationFile=io/murmur/cli/logback.xml");
        Process dev = Processes.start(first.redirectErrorStream(false));
        try {
            String shown = steps.getFirst().group(2);
            assertSameOutput(
                    dev.inputReader().lines().limit(shown.lines().count()).collect(Collectors.joining("\n")), shown);
            for (MatchResult step : steps.subList(1, steps.size())) {
                assertSameOutput(run(step.group(1)), step.group(2));
            }
            assertThat(folder.resolve(".murmur/dev/a.log")).content().contains(" [a] INFO ");
            assertOnlyRequestedRepairsLogThatNothingDiffered();
            assertImpossibleActionsFail();
        } finally {
            Processes.kill(dev);
        }
        assertThat(CliRunner.run(1, "dev --data=" + folder.resolve(".murmur/dev") + " stop a"))
                .contains("no cluster is ready");
    }

    private void assertOnlyRequestedRepairsLogThatNothingDiffered() throws IOException {
        String results = "grep -ho 'keys fixed.*' .murmur/dev/*.log";
        assertThat(run(results).lines()).isNotEmpty().allMatch(line -> line.endsWith("1 on c"));

        String http = " --http 127.0.0.1:" + (basePort + 1000);
        // Node a is ready before both other nodes have reconnected to it, and a repair is incomplete until then.
        PrintWriter ignored = new PrintWriter(Writer.nullWriter());
        Await.until(
                "a repair reaches all replicas",
                () -> Main.run(ignored, ignored, ("repair --key greeting" + http).split(" ")) == 0);

        assertThat(run(results).lines()).containsOnlyOnce("keys fixed: 0 on a, 0 on b, 0 on c");
    }

    private void assertImpossibleActionsFail() {
        String dev = "dev --data=" + folder.resolve(".murmur/dev");
        assertThat(CliRunner.run(1, dev + " start b")).contains("Cannot start b: it is already running");
        CliRunner.run(0, dev + " stop b");
        for (String action : List.of("stop", "isolate", "reconnect")) {
            assertThat(CliRunner.run(1, dev + " " + action + " b")).contains("it is not running");
        }
    }

    /** Ignores the padding of columns, the end of the long error, and what differs between runs. */
    private static void assertSameOutput(String actual, String shown) {
        assertThat(normalize(actual)).as(actual).isEqualTo(normalize(shown));
    }

    private static String normalize(String output) {
        String replicas = "(\\s+\"name\" : \"[abc]\",){3}";
        return Pattern.compile(replicas)
                .matcher(output)
                .replaceAll(names -> names.group().lines().sorted().collect(Collectors.joining("\n")))
                .replaceAll("; restore the nodes.*", "; ...")
                .replaceAll("(?m)/ +\\d+$", "/ PROCESS")
                .replaceAll("compared \\d+", "compared N")
                .replaceAll(" +", " ")
                .strip();
    }

    private String withLocalPorts(String page) {
        return Pattern.compile("\\b(710[123]|810[123]|6379|638[01])\\b")
                .matcher(page)
                .replaceAll(match -> {
                    int port = Integer.parseInt(match.group());
                    return String.valueOf(port < 7000 ? respPort + port - 6379 : basePort + port - 7101);
                });
    }

    /** Writes a {@code murmur} that runs this build as if its output were a terminal. */
    private void writeLauncher() throws IOException {
        String java = NodeProcesses.java(NodeProcesses.SMALL_JVM, Main.class, List.of()).command().stream()
                .skip(1)
                .collect(Collectors.joining("' '", "'", "'"));
        Path launcher = Files.writeString(
                folder.resolve("murmur"), """
                #!/usr/bin/env bash
                [ "$1" != jdk ] || exec echo '%s'
                exec '%s' --enable-native-access=ALL-UNNAMED -Dmurmur.terminal=true %s "$@"
                """.formatted(System.getProperty("java.home"), Processes.JAVA, java));
        Files.setPosixFilePermissions(launcher, PosixFilePermissions.fromString("rwx------"));
    }

    private String run(String block) throws IOException {
        return Processes.run(bash(block));
    }

    private ProcessBuilder bash(String block) throws IOException {
        String script = block.replace("cli/target/lib/*", System.getProperty("java.class.path"));
        Path file = Files.writeString(Files.createTempFile(folder, "step", ".sh"), script);
        return new ProcessBuilder("bash", file.toString())
                .directory(folder.toFile())
                .redirectErrorStream(true);
    }
}
