/**
 * Serves the publish/subscribe requests of Java clients (docs/design/changes.md#topics). They use the same
 * {@link io.murmur.redis.pubsub.Channels} as Redis clients.
 */
@NullMarked
package io.murmur.node.pubsub;

import org.jspecify.annotations.NullMarked;
