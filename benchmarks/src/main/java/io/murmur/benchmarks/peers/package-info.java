/**
 * {@code bench peers} and {@code bench cacheable}: Murmur compared with other caches. A {@code Contender} is a set of
 * {@code Servers} plus a client process, and a {@code Comparison} measures contenders in alternating turns.
 */
@NullMarked
package io.murmur.benchmarks.peers;

import org.jspecify.annotations.NullMarked;
