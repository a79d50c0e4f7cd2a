/**
 * Hibernate's second-level cache, shared by several JVMs. Applications use only
 * {@link io.murmur.hibernate.MurmurRegionFactory}.
 *
 * <p>Writers never touch cached entries. They lock a {@code Guard} until their transaction ends, and then stamp it with
 * the next value of a counter in the cluster ({@code Guards}). An entry carries a counter value that was known before
 * its transaction began ({@code SessionLocks}), and is valid only while its guards are unlocked and have older stamps
 * ({@code CachedEntries}). An entry may therefore be written late, overwritten or evicted without becoming stale.
 */
@NullMarked
package io.murmur.hibernate;

import org.jspecify.annotations.NullMarked;
