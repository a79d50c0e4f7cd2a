/**
 * {@code bench peers}: Murmur compared with other caches. A {@code Contender} is a set of
 * {@code Servers} plus a client process, and a {@code Comparison} measures contenders in alternating turns. A
 * {@code Placement} puts them on the loopback address, or in three zones with a client in each.
 */
@NullMarked
package io.murmur.benchmarks.peers;

import org.jspecify.annotations.NullMarked;
