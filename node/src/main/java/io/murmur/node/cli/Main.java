package io.murmur.node.cli;

import io.murmur.node.cli.admin.AbortCommand;
import io.murmur.node.cli.admin.BackupCommand;
import io.murmur.node.cli.admin.CacheCommand;
import io.murmur.node.cli.admin.ImportCommand;
import io.murmur.node.cli.admin.LeaveCommand;
import io.murmur.node.cli.admin.MoveCommand;
import io.murmur.node.cli.admin.RemoveCommand;
import io.murmur.node.cli.admin.RepairCommand;
import io.murmur.node.cli.admin.ReplaceCommand;
import io.murmur.node.cli.admin.RingCommand;
import io.murmur.node.cli.admin.StatusCommand;
import io.murmur.node.cli.admin.WatchCommand;
import io.murmur.node.cli.shell.ShellCommand;
import io.murmur.node.demo.DemoCommand;
import java.io.PrintWriter;
import java.security.Security;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/**
 * The command line. Exit codes: 0 done, 1 the command failed, 2 it was wrong or could not start, 3 the node stopped by itself: for its disk, or
 * since it ran on a copy of another's data folder, 4 another {@code backup follow} has taken over.
 */
@Command(
        name = "murmur",
        mixinStandardHelpOptions = true,
        version = "murmur 0.1.0",
        description = "A leaderless, quorum-replicated, durable cache.",
        subcommands = {
            NodeCommand.class,
            GetCommand.class,
            PutCommand.class,
            DeleteCommand.class,
            ChangesCommand.class,
            ShellCommand.class,
            StatusCommand.class,
            RingCommand.class,
            CacheCommand.class,
            WatchCommand.class,
            RepairCommand.class,
            BackupCommand.class,
            ImportCommand.class,
            LeaveCommand.class,
            RemoveCommand.class,
            ReplaceCommand.class,
            MoveCommand.class,
            AbortCommand.class,
            ConfigCommand.class,
            UserCommand.class,
            DemoCommand.class,
            CommandLine.HelpCommand.class
        },
        footer = {
            "",
            "From a source tree also:",
            "  simulate  Whole clusters under faults, one for each seed.",
            "  bench     Load on three real processes, beside a Redis if wanted.",
            "",
            "./murmur demo shows all of it at work; ./murmur COMMAND --help tells more of each."
        })
public final class Main implements Callable<Integer> {

    /**
     * For how long the address of a name counts. A restarted container often has another one, and by default a JVM goes by the former for 30 s: so long other
     * nodes would not find it.
     */
    private static final String NAME_SECONDS = "1";

    @Spec
    private CommandSpec spec = CommandSpec.create();

    public static void main(String[] arguments) {
        lookNamesUpAnew();
        chooseLogFormat();
        lookForNoLeaks();
        System.exit(commandLine().execute(arguments));
    }

    /**
     * Has Logback go by Murmur's file, unless it finds another. To be called before anything is logged. That file is not where Logback looks by itself: it would
     * take over the logs of applications that start a node in their tests.
     */
    static void chooseLogFormat() {
        if (Stream.of("logback.xml", "logback-test.xml")
                .allMatch(name -> ClassLoader.getSystemResource(name) == null)) {
            System.getProperties().putIfAbsent("logback.configurationFile", "io/murmur/node/logback.xml");
        }
    }

    /** Keeps Netty from taking stack traces for one buffer in 128, unless the user asks for them. To be called before Netty is used. */
    static void lookForNoLeaks() {
        System.getProperties().putIfAbsent("io.netty.leakDetection.level", "disabled");
    }

    /** Has this process find out soon when a name gets another address. To be called before any name is looked up: later it has no effect. */
    public static void lookNamesUpAnew() {
        if (Security.getProperty("networkaddress.cache.ttl") == null) {
            Security.setProperty("networkaddress.cache.ttl", NAME_SECONDS);
            Security.setProperty("networkaddress.cache.negative.ttl", NAME_SECONDS);
        }
    }

    /** The whole command line, for other programs to run as well. */
    public static CommandLine commandLine() {
        return new CommandLine(new Main()).setExecutionExceptionHandler((failure, command, parsed) -> {
            PrintWriter err = command.getErr();
            err.println(
                    command.getCommandName() + ": " + (failure.getMessage() == null ? failure : failure.getMessage()));
            err.flush();
            return 1;
        });
    }

    @Override
    public Integer call() {
        spec.commandLine().usage(spec.commandLine().getOut());
        return 2;
    }
}
