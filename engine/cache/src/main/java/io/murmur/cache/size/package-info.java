/**
 * Measures caches. {@link io.murmur.cache.size.ShardSizes} applies every write of a shard to the cache's
 * {@code ThresholdSample}, and publishes a {@link io.murmur.cache.size.CacheSize} for the other shards in
 * {@link io.murmur.cache.size.NodeSizes}.
 */
@NullMarked
package io.murmur.cache.size;

import org.jspecify.annotations.NullMarked;
