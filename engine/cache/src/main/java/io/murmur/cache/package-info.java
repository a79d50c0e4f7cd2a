/**
 * Makes a replicated store a cache: eviction, expiry and the change feed. {@link io.murmur.cache.CacheShard} adds them
 * to one shard of the quorum module, which does not depend on this module.
 */
@NullMarked
package io.murmur.cache;

import org.jspecify.annotations.NullMarked;
