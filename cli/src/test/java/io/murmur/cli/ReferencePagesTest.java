package io.murmur.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.fixtures.Await;
import io.murmur.fixtures.RespClient;
import io.murmur.node.Http;
import io.murmur.node.Node;
import io.murmur.node.TestCluster;
import io.murmur.node.config.Setting;
import io.murmur.redis.session.Command;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/** Checks that the generated pages in docs/reference match the code. {@code -Dreference.update=true} rewrites them. */
class ReferencePagesTest {

    private static final String UPDATE_COMMAND =
            "mvn test -pl cli -am -Dtest=ReferencePagesTest -Dreference.update=true";
    private static final int HELP_WIDTH = 100;
    private static final Pattern METRIC = Pattern.compile("(?m)^# HELP (\\S+) (.+)\\n# TYPE \\1 (\\w+)$");

    /** One metric from each group that is exported only after its first sample. */
    private static final List<String> LAZY_METRICS = List.of(
            "murmur_cache_entries", "murmur_data_keys", "murmur_resp_command_seconds", "murmur_resp_errors_total");

    @Test
    void configurationPageMatchesSettings() throws IOException {
        StringBuilder page = new StringBuilder("""
                ```sh
                ./murmur node --set http.port=8102
                MURMUR_HTTP_PORT=8102 ./murmur node
                ./murmur node --config murmur.yaml    # contains "http.port: 8102"
                ```

                Options override environment variables, which override the file. Sizes use `B`, `KiB`, `MiB` or
                `GiB`. Durations use `ms`, `s`, `m`, `h` or `d`. Settings marked *fixed* are
                [cluster-wide](../guides/running-nodes.md#cluster-wide-settings) and cannot be changed later.

                The file has one YAML document. Each value is used as written, so `zone: 1.10` and `region: no` need no
                quotes. Aliases and merge keys work. Save this file, like the users file and files with passwords,
                tokens or keys, as UTF-8, or as UTF-16 with a byte order mark.

                | Setting | Default | Description | Environment variable |
                |---|---|---|---|
                """);
        for (Setting setting : Setting.values()) {
            page.append(row(
                    code(setting.key()) + (setting.isFixed() ? " (fixed)" : ""),
                    setting.defaultValue().isEmpty() ? "" : code(setting.defaultValue()),
                    escape(setting.description()),
                    code(setting.environmentVariable())));
        }
        assertPage("configuration.md", "Configuration reference", page.toString());
    }

    @Test
    void cliPageMatchesHelp() throws IOException {
        // The real default is java.io.tmpdir, which depends on the machine.
        Properties defaults = new Properties();
        defaults.setProperty("temp-folder", "/tmp");
        CommandLine root = Main.commandLine()
                .setDefaultValueProvider(new CommandLine.PropertiesDefaultProvider(defaults))
                .setUsageHelpAutoWidth(false)
                .setUsageHelpWidth(HELP_WIDTH);

        StringBuilder page = new StringBuilder("This page shows the `--help` output of each command.\n");
        appendHelp(root, page);
        assertPage("cli.md", "Command-line reference", page.toString());
    }

    @Test
    @EnabledOnOs(value = OS.LINUX, disabledReason = "some process metrics are read from /proc")
    void metricsPageMatchesScrape(@TempDir Path directory) throws Exception {
        StringBuilder page = new StringBuilder("""
                ```sh
                curl http://127.0.0.1:8101/metrics
                ```

                Each node exports its metrics in the Prometheus text format. Metrics by cache, Redis command or
                error code appear after their first sample. Some `process_*` metrics are available only on Linux.

                | Name | Type | Description |
                |---|---|---|
                """);
        METRIC.matcher(scrapeAllMetrics(directory))
                .results()
                .map(metric -> row(code(metric.group(1)), metric.group(3), escape(metric.group(2))))
                .sorted()
                .forEachOrdered(line -> page.append(line));

        assertThat(page.toString()).contains(LAZY_METRICS);
        assertPage("metrics.md", "Metrics reference", page.toString());
    }

    @Test
    void redisCommandListMatchesCommands(@TempDir Path directory) throws Exception {
        StringBuilder page = new StringBuilder("""
                This page lists every command with its group and summary in `COMMAND DOCS`. See
                [Redis command compatibility](redis-commands.md) for guarantees and differences from Redis.
                """);
        try (TestCluster cluster = TestCluster.started(directory, "a")) {
            Objects.requireNonNull(cluster.node("a").resp()).commands().allWithSubcommands().stream()
                    .filter(command ->
                            !command.requiresSubcommand() && !command.name().endsWith("|help"))
                    .sorted(Comparator.comparing(Command::name))
                    .collect(Collectors.groupingBy(
                            Command::group,
                            TreeMap::new,
                            Collectors.mapping(
                                    command -> row(
                                            code(command.name()
                                                    .replace('|', ' ')
                                                    .toUpperCase(Locale.ROOT)),
                                            escape(command.summary())),
                                    Collectors.joining())))
                    .forEach((group, rows) ->
                            page.append("\n## " + code(group) + "\n\n| Command | Description |\n|---|---|\n" + rows));
        }

        assertPage("redis-command-list.md", "Redis command list", page.toString());
    }

    private static String scrapeAllMetrics(Path directory) throws Exception {
        Map<String, String> settings = Map.of("replicas", "1", "caches", "default:max-bytes=64MiB");
        try (TestCluster cluster = TestCluster.started(directory, settings, "a");
                RespClient client = new RespClient(cluster.node("a").respPort())) {
            assertThat(client.run("SET key text")).isEqualTo("OK");
            assertThat(client.run("GET key")).isEqualTo("\"text\"");
            assertThat(client.run("INCR key")).startsWith("(error) ERR");
            Node node = cluster.node("a");
            Await.until("all metrics are exported", () -> {
                String scrape = Http.get(node, "/metrics").body();
                return LAZY_METRICS.stream().allMatch(scrape::contains);
            });
            return Http.get(node, "/metrics").body();
        }
    }

    private static void appendHelp(CommandLine command, StringBuilder page) {
        String help = command.getUsageMessage(CommandLine.Help.Ansi.OFF)
                .lines()
                .map(String::stripTrailing)
                .collect(Collectors.joining("\n"));
        page.append("\n## ").append(command.getCommandSpec().qualifiedName());
        page.append("\n\n```text\n").append(help.strip()).append("\n```\n");
        command.getSubcommands().values().forEach(subcommand -> appendHelp(subcommand, page));
    }

    private static String row(String... cells) {
        return "| " + String.join(" | ", cells) + " |\n";
    }

    private static String code(String text) {
        return "`" + text + "`";
    }

    private static String escape(String text) {
        return text.replace("|", "\\|").replace("<", "&lt;");
    }

    private static void assertPage(String name, String title, String body) throws IOException {
        Path file = Path.of("..", "docs", "reference", name);
        String expected = "# " + title + "\n\n<!-- Generated by: " + UPDATE_COMMAND + " -->\n\n" + body;
        if (Boolean.getBoolean("reference.update")) {
            Files.writeString(file, expected);
        }
        assertThat(Files.readString(file))
                .as("docs/reference/%s is out of date; run: %s", name, UPDATE_COMMAND)
                .isEqualToNormalizingNewlines(expected);
    }
}
