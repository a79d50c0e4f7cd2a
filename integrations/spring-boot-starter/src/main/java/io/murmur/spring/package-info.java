/**
 * Murmur behind Spring's {@code @Cacheable}. In reading order:
 *
 * <ul>
 *   <li>{@link io.murmur.spring.MurmurProperties}: what an application can say.
 *   <li>{@link io.murmur.spring.MurmurAutoConfiguration}: the beans that Spring Boot makes of it.
 *   <li>{@link io.murmur.spring.SpringCaches} and {@code SpringCache}: the caches.
 *   <li>{@code FailedEvictions}: keys that could not be evicted while the cluster was away.
 * </ul>
 */
@NullMarked
package io.murmur.spring;

import org.jspecify.annotations.NullMarked;
