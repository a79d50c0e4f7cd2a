package io.murmur.cli;

import io.murmur.cli.admin.AcceptLossCommand;
import io.murmur.cli.admin.BackupCommand;
import io.murmur.cli.admin.CacheCommand;
import io.murmur.cli.admin.ExportCommand;
import io.murmur.cli.admin.ImportCommand;
import io.murmur.cli.admin.MigrateCommand;
import io.murmur.cli.admin.RepairCommand;
import io.murmur.cli.admin.RingCommand;
import io.murmur.cli.admin.RolloutCommand;
import io.murmur.cli.admin.StatusCommand;
import io.murmur.cli.admin.TopCommand;
import io.murmur.cli.admin.UpgradeCommand;
import io.murmur.cli.admin.UserCommand;
import io.murmur.cli.common.PrintableWriter;
import io.murmur.cli.common.Subcommand;
import io.murmur.cli.demo.DemoCommand;
import io.murmur.cli.demo.DevCommand;
import io.murmur.cli.shell.ShellCommand;
import java.io.PrintWriter;
import java.security.Security;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.UsageMessageSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.UnmatchedArgumentException;

/**
 * Entry point of the {@code murmur} command line.
 *
 * <p>Exit codes: 0 success; 1 the command failed; 2 invalid usage, or a node that needs its operator; 3 the node
 * halted, and a restart may help; 4 another {@code backup follow} took over.
 */
@Command(
        name = "murmur",
        description = "A leaderless, quorum-replicated, durable cache.",
        customSynopsis = "murmur [-hV] COMMAND",
        commandListHeading = "",
        footer = {
            "",
            "After installing:",
            "  train        Train the JVM once, so that nodes warm up faster.",
            "",
            "Also available in a source checkout:",
            "  simulate     Simulate clusters under faults, one run per random seed.",
            "  bench        Benchmark three local nodes, optionally against Redis.",
            "",
            "Try ./murmur demo first. Run ./murmur COMMAND --help for details."
        })
public final class Main extends Subcommand {

    /**
     * How long the JVM caches DNS results. A restarted container often gets a new IP address, and with the JVM's
     * default, other nodes could not reach it for 30 s.
     */
    private static final String DNS_TTL_SECONDS = "1";

    private static final List<Section> SECTIONS = List.of(
            new Section(
                    "Run nodes", List.of(DemoCommand.class, DevCommand.class, NodeCommand.class, ConfigCommand.class)),
            new Section(
                    "Read and write",
                    List.of(
                            GetCommand.class,
                            PutCommand.class,
                            DeleteCommand.class,
                            KeysCommand.class,
                            ShellCommand.class,
                            ChangesCommand.class)),
            new Section(
                    "Operate a cluster",
                    List.of(
                            StatusCommand.class,
                            TopCommand.class,
                            CacheCommand.class,
                            RingCommand.class,
                            RepairCommand.class,
                            AcceptLossCommand.class,
                            UpgradeCommand.class,
                            RolloutCommand.class)),
            new Section("Secure a cluster", List.of(InitCommand.class, UserCommand.class)),
            new Section(
                    "Back up and move data",
                    List.of(BackupCommand.class, MigrateCommand.class, ImportCommand.class, ExportCommand.class)));

    /** The commands under one heading of the help. */
    private record Section(String heading, List<Class<?>> commands) {}

    public static void main(String[] arguments) {
        // These steps open every JAR, which --help and --version do not need.
        if (arguments.length > 0 && !arguments[0].startsWith("-")) {
            shortenDnsCacheTtl();
            configureLogging();
            disableLeakDetection();
        }
        Optional<String> undecoded = UndecodedInput.find(arguments, System.getenv());
        if (undecoded.isPresent()) {
            System.err.println("murmur: " + undecoded.get());
            System.exit(2);
        }
        System.exit(commandLine(arguments).setOut(new StandardOutput()).execute(arguments));
    }

    /**
     * Selects Murmur's Logback configuration unless the class path has another. Call before anything is logged. The
     * file is not in Logback's default location, where it would override the logging of applications that embed a node.
     */
    static void configureLogging() {
        if (Stream.of("logback.xml", "logback-test.xml")
                .allMatch(name -> ClassLoader.getSystemResource(name) == null)) {
            System.getProperties().putIfAbsent("logback.configurationFile", "io/murmur/cli/logback.xml");
        }
    }

    /**
     * Disables Netty's leak detection, which records stack traces for one buffer in 128, unless the user configured it.
     * Call before Netty is used.
     */
    static void disableLeakDetection() {
        System.getProperties().putIfAbsent("io.netty.leakDetection.level", "disabled");
    }

    /** Shortens the JVM's DNS cache TTL, unless the user configured it. Has no effect after the first DNS lookup. */
    private static void shortenDnsCacheTtl() {
        if (Security.getProperty("networkaddress.cache.ttl") == null) {
            Security.setProperty("networkaddress.cache.ttl", DNS_TTL_SECONDS);
            Security.setProperty("networkaddress.cache.negative.ttl", DNS_TTL_SECONDS);
        }
    }

    /**
     * Runs a command in this process.
     *
     * @return the exit code
     */
    public static int run(PrintWriter out, PrintWriter err, String... arguments) {
        return commandLine(arguments).setOut(out).setErr(err).execute(arguments);
    }

    /** Creates the command line with all subcommands. */
    public static CommandLine commandLine() {
        return commandLine("help");
    }

    /** Creates the command line with only the subcommands that the arguments need, because each delays the start. */
    public static CommandLine commandLine(String... arguments) {
        CommandLine commandLine = new CommandLine(new Main());
        commandLine.getHelpSectionMap().put(UsageMessageSpec.SECTION_KEY_COMMAND_LIST, help -> commandList());
        if (arguments.length > 0 && !arguments[0].startsWith("-")) {
            List<Class<?>> all = SECTIONS.stream()
                    .flatMap(section -> section.commands().stream())
                    .toList();
            all.stream()
                    .filter(type -> type.getAnnotation(Command.class).name().equals(arguments[0]))
                    .findFirst()
                    .ifPresentOrElse(commandLine::addSubcommand, () -> {
                        all.forEach(commandLine::addSubcommand);
                        commandLine.addSubcommand(CommandLine.HelpCommand.class);
                    });
        }
        // A key or value such as @alice is not the name of a file of arguments.
        commandLine.setExpandAtFiles(false);
        commandLine.setParameterExceptionHandler(Main::reportUsageError);
        return commandLine.setExecutionExceptionHandler((failure, command, parsed) -> {
            PrintWriter err = new PrintableWriter(command.getErr());
            err.println(
                    command.getCommandName() + ": " + (failure.getMessage() == null ? failure : failure.getMessage()));
            err.flush();
            return 1;
        });
    }

    /** Formats the sections of the help from the annotations, without inspecting any command's options. */
    private static String commandList() {
        StringBuilder list = new StringBuilder();
        for (Section section : SECTIONS) {
            list.append("%n%s:%n".formatted(section.heading()));
            for (Class<?> type : section.commands()) {
                Command command = type.getAnnotation(Command.class);
                list.append("  %-12s %s%n".formatted(command.name(), command.description()[0]));
            }
        }
        return list.toString();
    }

    private static int reportUsageError(ParameterException failure, String[] arguments) {
        PrintWriter err = new PrintableWriter(failure.getCommandLine().getErr());
        String command = failure.getCommandLine().getCommandSpec().qualifiedName();
        // Hides the login in a URL, because picocli repeats the arguments that it rejects.
        err.println(String.valueOf(failure.getMessage()).replaceAll("://[^/@ ]*:.*@", "://...@"));
        UnmatchedArgumentException.printSuggestions(failure, err);
        err.println("Run '" + command + " --help' for the usage.");
        err.flush();
        return 2;
    }

    @Override
    public Integer call() {
        command().usage(command().getOut());
        return 2;
    }
}
