package io.murmur.redis.session;

import java.util.Locale;
import java.util.Set;

/** The kind of Redis server that a port presents. Clients detect it, and choose how to route commands from it. */
public enum ServerMode {
    /** A standalone server with all keys. */
    STANDALONE,
    /** A master of a Redis Cluster, which reports only the keys of its own slots. */
    CLUSTER,
    /** A Sentinel, which has no keys. */
    SENTINEL;

    private static final Set<String> SENTINEL_COMMANDS = Set.of(
            "acl auth client command hello info ping psubscribe punsubscribe quit role sentinel subscribe unsubscribe"
                    .split(" "));

    /** Returns whether a server of this kind knows a command or subcommand. */
    public boolean knows(Command command) {
        String name = command.topLevelName();
        return this == SENTINEL ? SENTINEL_COMMANDS.contains(name) : !name.equals("sentinel");
    }

    /** Returns whether the port serves cluster clients. */
    public boolean isCluster() {
        return this == CLUSTER;
    }

    /** Returns the mode that {@code HELLO} and {@code INFO} report. */
    public String text() {
        return name().toLowerCase(Locale.ROOT);
    }
}
