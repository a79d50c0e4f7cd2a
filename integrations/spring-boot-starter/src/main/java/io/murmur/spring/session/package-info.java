/**
 * Stores the HTTP sessions of servlet and WebFlux applications in Murmur, through Spring Session. Both repositories use
 * {@code SessionStore}, so they can share a cache.
 */
@NullMarked
package io.murmur.spring.session;

import org.jspecify.annotations.NullMarked;
