/**
 * Measures caches. {@link io.murmur.engine.size.ShardSizes} applies every write of a shard to the cache's
 * {@code ThresholdSample}, and publishes a {@link io.murmur.engine.size.CacheSize} for the other shards in
 * {@link io.murmur.engine.size.NodeSizes}.
 */
@NullMarked
package io.murmur.engine.size;

import org.jspecify.annotations.NullMarked;
