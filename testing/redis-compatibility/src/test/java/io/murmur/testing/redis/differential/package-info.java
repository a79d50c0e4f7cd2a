/** A differential test of Murmur's data commands against Redis and Valkey. See the README of this module. */
@NullMarked
package io.murmur.testing.redis.differential;

import org.jspecify.annotations.NullMarked;
