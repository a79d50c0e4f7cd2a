/**
 * Serves the publish/subscribe requests of Java clients (decision 0071). They use the same
 * {@link io.murmur.redis.pubsub.Channels} as Redis clients.
 */
@NullMarked
package io.murmur.node.pubsub;

import org.jspecify.annotations.NullMarked;
