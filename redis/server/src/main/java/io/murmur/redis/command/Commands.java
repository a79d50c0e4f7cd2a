package io.murmur.redis.command;

import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.session.Command;
import io.murmur.redis.session.ServerMode;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.Collections;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The registry of all supported Redis commands. Immutable and thread-safe. */
public final class Commands {

    private final Map<String, Command> byName = new TreeMap<>();

    /** Hash table of top-level commands, with linear probing and a load factor below 0.5. */
    private final @Nullable Command[] table;

    /** Indexes commands and subcommands, which must have distinct names. */
    public Commands(Collection<Command> commands) {
        commands.forEach(command -> byName.put(command.name(), command));
        this.table = new @Nullable Command[Integer.highestOneBit(byName.size() + 1) * 4];
        for (Command command : all()) {
            int index = hash(command.name().getBytes(StandardCharsets.US_ASCII)) & (table.length - 1);
            while (table[index] != null) {
                index = (index + 1) & (table.length - 1);
            }
            table[index] = command;
        }
    }

    /** Returns the commands that a server of the given kind knows. */
    public Commands knownIn(ServerMode mode) {
        return new Commands(byName.values().stream().filter(mode::knows).toList());
    }

    /** Computes a case-insensitive hash of a command name. */
    private static int hash(byte[] name) {
        int hash = 0;
        for (byte letter : name) {
            hash = 31 * hash + (letter | 0x20);
        }
        return hash ^ (hash >>> 15);
    }

    /** Returns the command with a lowercase name such as {@code get} or {@code config|get}, or null if unknown. */
    public @Nullable Command named(String name) {
        return byName.get(name);
    }

    /** Returns the top-level commands, sorted by name. */
    public Collection<Command> all() {
        return byName.values().stream()
                .filter(command -> command.name().indexOf('|') < 0)
                .toList();
    }

    /** Returns all commands and subcommands, sorted by name. */
    public Collection<Command> allWithSubcommands() {
        return Collections.unmodifiableCollection(byName.values());
    }

    private @Nullable Command findTopLevel(CommandRequest request) {
        int index = hash(request.argument(0)) & (table.length - 1);
        while (true) {
            Command command = table[index];
            if (command == null || request.is(0, command.name())) {
                return command;
            }
            index = (index + 1) & (table.length - 1);
        }
    }

    /**
     * Resolves a request to its command or subcommand, and checks the arity.
     *
     * @throws CommandException if the command is unknown or the number of arguments is wrong
     */
    public Command of(CommandRequest request) {
        Command command = named(request);
        checkArity(command, request);
        return command;
    }

    /**
     * Checks that a request matches the command's arity.
     *
     * @throws CommandException if the number of arguments is wrong
     */
    public static void checkArity(Command command, CommandRequest request) {
        if (!command.acceptsArgumentCount(request.size())) {
            throw CommandException.arity(command.name());
        }
    }

    /**
     * Resolves a request like {@link #of}, but does not check the arity.
     *
     * @throws CommandException if the command is unknown
     */
    public Command named(CommandRequest request) {
        Command command = findTopLevel(request);
        if (command == null) {
            throw new CommandException(unknownCommandError(request));
        }
        if (command.isContainer() && request.size() > 1) {
            Command subcommand =
                    byName.get(command.name() + "|" + request.text(1).toLowerCase(Locale.ROOT));
            if (subcommand == null) {
                throw new CommandException("ERR unknown subcommand '" + request.truncated(1) + "'. Try "
                        + command.name().toUpperCase(Locale.ROOT) + " HELP.");
            }
            return subcommand;
        }
        return command;
    }

    private static String unknownCommandError(CommandRequest request) {
        String reason = UnsupportedCommands.reason(request.name());
        if (reason != null) {
            return "ERR unknown command '" + request.name() + "': " + reason;
        }
        StringBuilder error = new StringBuilder("ERR unknown command '")
                .append(request.truncated(0))
                .append("', with args beginning with: ");
        int end = error.length() + CommandRequest.MAX_ECHOED_BYTES;
        for (int index = 1; index < request.size() && error.length() < end; index++) {
            String shown = request.truncated(index);
            error.append('\'')
                    .append(shown, 0, Math.min(shown.length(), Math.max(0, end - error.length())))
                    .append("' ");
        }
        return error.toString();
    }
}
