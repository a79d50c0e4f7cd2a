/**
 * The JCache (JSR-107, version 1.1) provider. In reading order:
 *
 * <ul>
 *   <li>{@link io.murmur.jcache.MurmurCachingProvider} and {@code JCacheManager}: manage connections and caches.
 *   <li>{@code JCache}: expresses each operation as an {@code EntryStep}, which {@code EntryUpdates} applies
 *       atomically.
 *   <li>{@code StoredEntries}: reads and writes entries in the cluster.
 *   <li>{@code ExpiryRules}, {@code EntryListeners}, {@code CacheCounters}, {@code LoaderAndWriter}: expiry, events,
 *       statistics, read-through and write-through.
 *   <li>{@code RemoteChangeConsumer} and {@code KnownEntries}: produce the events for expiries and remote changes.
 * </ul>
 */
@NullMarked
package io.murmur.jcache;

import org.jspecify.annotations.NullMarked;
