package io.murmur.redis.command;

import io.murmur.redis.session.Command;
import java.util.List;

/** Implements a set of related Redis commands. */
@FunctionalInterface
public interface CommandGroup {

    List<Command> commands();
}
