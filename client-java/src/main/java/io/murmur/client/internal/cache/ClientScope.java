package io.murmur.client.internal.cache;

import io.murmur.client.MurmurClient;

/**
 * The objects that all caches of one client share.
 *
 * @param client runs the transactions of operations on several keys
 */
public record ClientScope(MurmurClient client, ComputeQueue computeQueue) {}
