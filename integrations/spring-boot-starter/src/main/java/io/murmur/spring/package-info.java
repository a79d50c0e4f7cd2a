/**
 * The Spring Boot starter, which backs {@code @Cacheable} with Murmur. In reading order:
 *
 * <ul>
 *   <li>{@link io.murmur.spring.MurmurProperties}: the configuration properties.
 *   <li>{@link io.murmur.spring.MurmurAutoConfiguration}: the auto-configured beans.
 *   <li>{@link io.murmur.spring.MurmurCacheManager} and {@code SpringCache}: the cache manager and its caches.
 *   <li>{@code SpringKeys} and {@link io.murmur.spring.serializer}: the formats of keys and values.
 *   <li>{@code FailedEvictions}: retries evictions that failed during an outage.
 * </ul>
 */
@NullMarked
package io.murmur.spring;

import org.jspecify.annotations.NullMarked;
