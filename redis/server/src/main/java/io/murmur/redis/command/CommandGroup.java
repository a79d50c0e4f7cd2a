package io.murmur.redis.command;

import io.murmur.redis.session.Command;
import java.util.List;

/** Commands that belong together. */
public interface CommandGroup {

    CommandFamily family();

    List<Command> commands();
}
