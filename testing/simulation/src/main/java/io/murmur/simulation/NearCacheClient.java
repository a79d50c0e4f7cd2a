package io.murmur.simulation;

import io.murmur.model.Key;
import io.murmur.model.NodeId;
import java.util.List;
import java.util.function.Supplier;

/** A client with a near cache. The scenarios implement it with the Java client's rules. */
public interface NearCacheClient {

    /** The client name of the recorded cache hits. */
    String NAME = "near cache";

    /** Returns the last hit of each renewed copy, as a read that started at the time from which its age counted. */
    List<Operation> hits();

    /** Starts a client that reads the given keys of one cache continuously. */
    interface Factory {
        NearCacheClient start(World world, List<Key> keys, Supplier<NodeId> feedNodes, Supplier<NodeId> coordinators);
    }
}
