package io.murmur.scenarios.redis;

import io.murmur.redis.backend.DataBackend;
import io.murmur.redis.session.ServerMode;

/** The hooks through which a mutant changes a node's Redis server. The default methods change nothing. */
public interface RedisMutation {

    /** Returns the mode in which the node serves a connection to the port of the given mode. */
    default ServerMode mutateServerMode(ServerMode mode) {
        return mode;
    }

    /** Returns the backend through which commands read and write keys. */
    default DataBackend mutateDataBackend(DataBackend data) {
        return data;
    }

    /** Returns whether the server receives its input through a {@link CommandPacer}. */
    default boolean pacesCommands() {
        return false;
    }
}
