package io.murmur.redis.backend;

/** Everything that the Redis server needs from the node that hosts it. */
public record Backend(
        DataBackend data, ChangeBackend changes, ClusterBackend cluster, PubSubBackend pubSub, NodeInfo node) {}
