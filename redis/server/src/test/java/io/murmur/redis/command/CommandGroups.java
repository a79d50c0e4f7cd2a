package io.murmur.redis.command;

import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.session.Command;

/** Gives tests access to the handlers of one group. */
public final class CommandGroups {

    private CommandGroups() {}

    /** Returns the command of {@code group} that a request names. */
    public static Command resolve(CommandGroup group, CommandRequest request) {
        CommandHandlers handlers = new CommandHandlers();
        group.register(handlers);
        return new Commands(handlers.commands()).named(request);
    }
}
