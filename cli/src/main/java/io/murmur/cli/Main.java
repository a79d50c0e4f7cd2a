package io.murmur.cli;

import io.murmur.cli.admin.AbortCommand;
import io.murmur.cli.admin.AcceptLossCommand;
import io.murmur.cli.admin.BackupCommand;
import io.murmur.cli.admin.CacheCommand;
import io.murmur.cli.admin.ExportCommand;
import io.murmur.cli.admin.ImportCommand;
import io.murmur.cli.admin.LeaveCommand;
import io.murmur.cli.admin.MigrateCommand;
import io.murmur.cli.admin.MoveCommand;
import io.murmur.cli.admin.RecoverCommand;
import io.murmur.cli.admin.RemoveCommand;
import io.murmur.cli.admin.RepairCommand;
import io.murmur.cli.admin.ReplaceCommand;
import io.murmur.cli.admin.ReplicasCommand;
import io.murmur.cli.admin.RingCommand;
import io.murmur.cli.admin.RolloutCommand;
import io.murmur.cli.admin.StatusCommand;
import io.murmur.cli.admin.TopCommand;
import io.murmur.cli.admin.UpgradeCommand;
import io.murmur.cli.admin.WatchCommand;
import io.murmur.cli.common.Subcommand;
import io.murmur.cli.demo.DemoCommand;
import io.murmur.cli.shell.ShellCommand;
import java.io.PrintWriter;
import java.security.Security;
import java.util.List;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.IParameterExceptionHandler;
import picocli.CommandLine.ParameterException;

/**
 * Entry point of the {@code murmur} command line.
 *
 * <p>Exit codes: 0 success; 1 the command failed; 2 invalid usage or startup failure; 3 the node halted because of a
 * disk failure, a copied data directory or a fence; 4 another {@code backup follow} took over.
 */
@Command(
        name = "murmur",
        description = "A leaderless, quorum-replicated, durable cache.",
        footer = {
            "",
            "Also available in a source checkout:",
            "  simulate  Simulate clusters under faults, one run per random seed.",
            "  bench     Benchmark three local nodes, optionally against Redis.",
            "",
            "Try ./murmur demo first. Run ./murmur COMMAND --help for details."
        })
public final class Main extends Subcommand {

    /**
     * How long the JVM caches DNS results. A restarted container often gets a new IP address, and with the JVM's
     * default, other nodes could not reach it for 30 s.
     */
    private static final String DNS_TTL_SECONDS = "1";

    private static final List<Class<?>> SUBCOMMANDS = List.of(
            NodeCommand.class,
            GetCommand.class,
            PutCommand.class,
            DeleteCommand.class,
            ChangesCommand.class,
            ShellCommand.class,
            StatusCommand.class,
            TopCommand.class,
            RingCommand.class,
            CacheCommand.class,
            WatchCommand.class,
            RepairCommand.class,
            BackupCommand.class,
            MigrateCommand.class,
            ImportCommand.class,
            ExportCommand.class,
            LeaveCommand.class,
            RemoveCommand.class,
            ReplaceCommand.class,
            RecoverCommand.class,
            AcceptLossCommand.class,
            MoveCommand.class,
            ReplicasCommand.class,
            AbortCommand.class,
            UpgradeCommand.class,
            ConfigCommand.class,
            UserCommand.class,
            RolloutCommand.class,
            DemoCommand.class,
            CommandLine.HelpCommand.class);

    public static void main(String[] arguments) {
        shortenDnsCacheTtl();
        configureLogging();
        disableLeakDetection();
        System.exit(commandLine(arguments).execute(arguments));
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
    public static void shortenDnsCacheTtl() {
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

    /**
     * Creates the command line. If the arguments start with a subcommand, the other subcommands are omitted, because
     * inspecting their options delays the start.
     */
    public static CommandLine commandLine(String... arguments) {
        CommandLine commandLine = new CommandLine(new Main());
        List<Class<?>> named = SUBCOMMANDS.stream()
                .filter(type -> type != CommandLine.HelpCommand.class)
                .filter(type -> arguments.length > 0
                        && type.getAnnotation(Command.class).name().equals(arguments[0]))
                .toList();
        (named.isEmpty() ? SUBCOMMANDS : named).forEach(commandLine::addSubcommand);
        IParameterExceptionHandler standard = commandLine.getParameterExceptionHandler();
        commandLine.setParameterExceptionHandler(
                (failure, words) -> standard.handleParseException(withoutPasswords(failure), words));
        return commandLine.setExecutionExceptionHandler((failure, command, parsed) -> {
            PrintWriter err = command.getErr();
            err.println(
                    command.getCommandName() + ": " + (failure.getMessage() == null ? failure : failure.getMessage()));
            err.flush();
            return 1;
        });
    }

    /** Hides the login in a URL, because picocli repeats the arguments that it rejects. */
    private static ParameterException withoutPasswords(ParameterException failure) {
        String message = String.valueOf(failure.getMessage());
        String masked = message.replaceAll("://[^/@ ]*:.*@", "://...@");
        return masked.equals(message) ? failure : new ParameterException(failure.getCommandLine(), masked);
    }

    @Override
    public Integer call() {
        command().usage(out());
        return 2;
    }
}
