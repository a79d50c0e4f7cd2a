package io.murmur.redis.session;

import io.murmur.redis.resp.CommandException;
import java.util.Locale;

/** The order in which the pipelined commands of a connection take effect. */
public enum CommandOrder {
    /** All commands take effect in the order sent, as in a standalone Redis server. */
    FULL,
    /** Commands on keys of the same hash slot take effect in the order sent, as in Redis Cluster. */
    SLOT;

    /**
     * Returns the order with this name, in any case.
     *
     * @throws CommandException if there is none
     */
    public static CommandOrder parse(String name) {
        boolean isFull = name.equalsIgnoreCase("full");
        CommandException.check(isFull || name.equalsIgnoreCase("slot"), "ERR the order must be full or slot");
        return isFull ? FULL : SLOT;
    }

    /** Returns the name in lower case. */
    public String text() {
        return name().toLowerCase(Locale.ROOT);
    }
}
