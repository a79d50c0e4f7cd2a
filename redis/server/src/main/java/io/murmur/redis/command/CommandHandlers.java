package io.murmur.redis.command;

import static io.murmur.model.Checks.checkState;

import io.murmur.redis.session.Command;
import io.murmur.redis.session.CommandTable;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/** Binds handlers to the rows of the {@link CommandTable}. Not thread-safe. */
public final class CommandHandlers {

    private final Map<String, Command> bound = new HashMap<>();

    public CommandHandlers() {
        for (Command row : CommandTable.rows()) {
            if (row.requiresSubcommand()) {
                // It needs no handler, because a request without a subcommand fails the arity check.
                bound.put(row.name(), row);
            }
        }
    }

    /** Adds the handlers of each group. */
    public void addAll(List<CommandGroup> groups) {
        groups.forEach(group -> group.register(this));
    }

    /**
     * Sets the handler of a command.
     *
     * @throws IllegalArgumentException if the command has no row, or already has a handler
     */
    public void add(String name, Command.Handler handler) {
        if (bound.putIfAbsent(name, CommandTable.get(name).withHandler(handler)) != null) {
            throw new IllegalArgumentException("second handler for " + name);
        }
    }

    /** Sets the handler that {@code wrapper} creates around {@code handler}, such as one that starts a transaction. */
    public void add(String name, Command.Handler handler, Function<Command, Command.Handler> wrapper) {
        add(name, wrapper.apply(CommandTable.get(name).withHandler(handler)));
    }

    /**
     * Checks that each row has a handler.
     *
     * @throws IllegalStateException if one has none
     */
    public void checkComplete() {
        for (Command row : CommandTable.rows()) {
            checkState(bound.containsKey(row.name()), "no handler for %s", row.name());
        }
    }

    /** Returns the commands that have a handler or need none. */
    public List<Command> commands() {
        return List.copyOf(bound.values());
    }
}
