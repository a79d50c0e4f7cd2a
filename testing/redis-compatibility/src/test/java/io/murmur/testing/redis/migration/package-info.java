/** Tests migrations and exports between real Redis or Valkey servers and Murmur. See the README of this module. */
@NullMarked
package io.murmur.testing.redis.migration;

import org.jspecify.annotations.NullMarked;
