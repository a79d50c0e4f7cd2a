/** Connections to Redis and Valkey servers, and access to their keys. */
@NullMarked
package io.murmur.migration.redis;

import org.jspecify.annotations.NullMarked;
