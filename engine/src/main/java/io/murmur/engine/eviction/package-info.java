/**
 * Keeps caches within their size limits. {@link io.murmur.engine.eviction.ShardEviction} assembles the parts for one
 * shard. {@code EvictionScheduler} checks the sizes, {@code BoundedCache} decides when and where to evict, and
 * {@code EvictionChoice} selects the victims. {@code RangeEviction} and {@code IndividualEviction} remove them from all
 * replicas through {@code Evictor}. {@code SafeCutoffs} ensures that no range tombstone deletes a queue.
 * {@code HitRatioForecast} estimates the hit ratio with other limits.
 */
@NullMarked
package io.murmur.engine.eviction;

import org.jspecify.annotations.NullMarked;
