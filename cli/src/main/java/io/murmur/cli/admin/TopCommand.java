package io.murmur.cli.admin;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.murmur.cli.common.PrintableWriter;
import io.murmur.model.Key;
import io.murmur.node.inspect.KeyNames;
import java.io.IOException;
import java.util.List;
import org.jline.terminal.Size;
import org.jline.terminal.Terminal;
import org.jline.terminal.TerminalBuilder;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Implements {@code murmur top}: shows the hot keys, the space, the slow requests and the queues of the cluster. */
@Command(
        name = "top",
        description = {
            "Show hot keys, large keys, slow requests, queues and locks.",
            "",
            "Covers the whole cluster.",
            "Refreshes until Ctrl-C, or prints once if the output is not a terminal. With security on, it needs the"
                    + " monitor permission, and shows only the names of keys that the user may read."
        },
        footer = {
            "",
            "Examples:",
            "  ./murmur top",
            "  ./murmur top --once --rows 20",
            "  ./murmur top --key user:17 --cache sessions"
        })
public final class TopCommand extends AdminCommand {

    private static final String CURSOR_HOME = "\033[H";
    private static final String ERASE_LINE = "\033[K";
    private static final String ERASE_BELOW = "\033[J";

    @Option(names = "--once", description = "print once, even on a terminal")
    private boolean isOnce;

    @Option(names = "--json", description = "print the raw JSON responses once")
    private boolean isJson;

    @Option(names = "--rows", paramLabel = "N", description = "maximum length of each list (default: ${DEFAULT-VALUE})")
    private int rows = 10;

    @Option(
            names = "--interval",
            paramLabel = "SECONDS",
            description = "time between refreshes (default: ${DEFAULT-VALUE})")
    private int intervalSeconds = 2;

    @Option(
            names = "--key",
            paramLabel = "KEY",
            description = "show this key's type, size, expiry and replicas; write it as in the lists, with \\xNN for"
                    + " a byte and \\\\ for a backslash")
    private @Nullable String key;

    @Option(names = "--cache", paramLabel = "NAME", description = "the cache of --key (default: ${DEFAULT-VALUE})")
    private String cache = "default";

    @Override
    public Integer call() throws IOException, InterruptedException {
        checkUsage(rows >= 1 && intervalSeconds >= 1, "--rows and --interval must be at least 1");
        checkUsage(Key.isValidCache(cache), "invalid cache name '" + cache + "'");
        checkUsage(
                key != null || !command().getParseResult().hasMatchedOption("--cache"),
                "--cache needs --key; the lists always cover all caches");
        JsonNode answer = key == null ? askAll() : node().get(KeyNames.href(cache, KeyNames.parse(key)));
        PrintableWriter out = out();
        if (isJson) {
            out.println(answer.toPrettyString());
        } else if (key != null) {
            TopReport.keyDetails(answer).forEach(out::println);
        } else if (isOnce || !isTerminal()) {
            new TopReport(answer).lines(rows).forEach(out::println);
        } else {
            refreshForever(new TopReport(answer), out);
        }
        out.flush();
        return 0;
    }

    private ObjectNode askAll() throws IOException, InterruptedException {
        ObjectNode answers = AdminHttpClient.JSON.createObjectNode();
        answers.set("hotKeys", node().get("/inspect/hot-keys"));
        answers.set("reads", node().get("/inspect/reads"));
        answers.set("space", node().get("/inspect/space"));
        answers.set("slow", node().get("/requests/slow"));
        answers.set("queues", node().get("/inspect/queues"));
        answers.set("members", node().get("/cluster").path("nodes"));
        return answers;
    }

    /** Redraws the screen until the process is interrupted. Keeps the last report while the node does not respond. */
    private void refreshForever(TopReport first, PrintableWriter out) throws IOException, InterruptedException {
        try (Terminal terminal = TerminalBuilder.builder()
                .name("murmur")
                .provider("exec")
                .dumb(true)
                .build()) {
            TopReport report = first;
            String problem = null;
            while (true) {
                Size size = terminal.getSize();
                List<String> lines = report.screen(rows, size.getColumns(), size.getRows(), problem);
                out.control(CURSOR_HOME);
                for (String line : lines) {
                    out.print(line);
                    out.control(ERASE_LINE + "\n");
                }
                out.control(ERASE_BELOW);
                out.flush();
                Thread.sleep(intervalSeconds * 1000L);
                try {
                    report = new TopReport(askAll());
                    problem = null;
                } catch (IOException e) {
                    problem = "Not up to date: " + e.getMessage();
                }
            }
        }
    }
}
