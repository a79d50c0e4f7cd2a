/**
 * Whole node on ports. {@link io.murmur.engine.Engine} puts the parts together; {@link io.murmur.engine.EngineShard} is what one of its threads owns;
 * {@link io.murmur.engine.ShardRouter} finds the shard of a key; {@link io.murmur.engine.Membership} is what goes on once for the whole node.
 */
@NullMarked
package io.murmur.engine;

import org.jspecify.annotations.NullMarked;
