/**
 * Murmur as a provider of JCache (JSR-107, version 1.1). In reading order:
 *
 * <ul>
 *   <li>{@link io.murmur.jcache.MurmurCachingProvider} and {@code JCacheManager}: which clusters and caches there are.
 *   <li>{@code JCache}: what the calls of a cache mean; each is an {@code EntryStep} on one entry, which {@code EntryChanges} takes.
 *   <li>{@code StoredEntries}: entries as the cluster has them.
 *   <li>{@code ExpiryRules}, {@code Listeners}, {@code CacheCounters}, {@code Integration}: what else a cache's configuration asks for.
 *   <li>{@code ChangeFollower} and {@code KnownEntries}: how listeners hear of other processes and of expiries.
 * </ul>
 */
@NullMarked
package io.murmur.jcache;

import org.jspecify.annotations.NullMarked;
