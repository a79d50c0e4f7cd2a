package io.murmur.model.ring;

/**
 * The replication factor of a cache in one ring. The two numbers differ only during a {@link RingChange.SetReplicas}.
 *
 * @param current how many of a partition's current owners in each region store the cache
 * @param next how many of its next owners in each region will store the cache
 */
public record Replication(int current, int next) {}
