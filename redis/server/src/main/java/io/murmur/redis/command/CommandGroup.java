package io.murmur.node.redis;

import java.util.List;

/** Commands that belong together. */
public interface CommandGroup {

    CommandFamily family();

    List<Command> commands();
}
