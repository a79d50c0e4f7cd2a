package io.murmur.client.internal.cache;

import io.murmur.client.MurmurClient;
import io.murmur.model.Key;
import java.util.Set;

/**
 * The objects that all caches of one client share.
 *
 * @param client runs the transactions of operations on several keys
 * @param awaitedKeys the lists and queues that had waiters when this client last took from them; thread-safe
 */
public record ClientScope(
        MurmurClient client, ComputeQueue computeQueue, CommitSessions scriptSessions, Set<Key> awaitedKeys) {}
