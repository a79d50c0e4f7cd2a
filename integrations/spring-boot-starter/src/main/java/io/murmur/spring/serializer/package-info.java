/**
 * Serializes values whose type is not known in advance, such as the results of {@code @Cacheable} methods. Start with
 * {@link io.murmur.spring.serializer.Serializers}.
 */
@NullMarked
package io.murmur.spring.serializer;

import org.jspecify.annotations.NullMarked;
