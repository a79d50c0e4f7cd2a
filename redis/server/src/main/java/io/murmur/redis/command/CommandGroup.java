package io.murmur.redis.command;

/** Implements a set of related Redis commands. */
@FunctionalInterface
public interface CommandGroup {

    /** Adds the handler of each command in this group. */
    void register(CommandHandlers handlers);
}
