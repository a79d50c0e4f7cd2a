package io.murmur.spi;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import java.util.function.Consumer;

/**
 * Stores writes for unreachable replicas and delivers them when the replicas recover (hinted handoff; Dynamo, section
 * 4.6).
 *
 * <p>Each shard has one instance. Methods and callbacks run on the shard's thread and never block.
 */
@FunctionalInterface
public interface Hints {

    /**
     * Stores a hint for the replica {@code target}.
     *
     * @param callback called once, unless the process exits first. Receives true when the hint is durable, or false if
     *     it was dropped because of a limit or a full disk, in which case the key's partition is already marked for
     *     repair
     */
    void store(NodeId target, Key key, Cell cell, Consumer<Boolean> callback);
}
