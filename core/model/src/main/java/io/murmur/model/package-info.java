/**
 * The data model that clients and nodes share. Nothing here performs I/O, reads the system clock or starts a thread.
 *
 * <ul>
 *   <li>{@link Key}, {@link Slots}, {@link KeyHash}: a key, its hash slot and its hash. {@link KeyKind}: entry or
 *       internal record.
 *   <li>{@link Version}, {@link HybridClock}, {@link NodeId}: the total order of writes. {@link Clock}: the source of
 *       time.
 *   <li>{@link Cell}: a value or a tombstone, and how two of them merge. {@link Digest}: a cell's fingerprint.
 *   <li>{@link TypedValue}: a value and its kind. {@link RangeTombstone}, {@link ExpiredStub}: special cells.
 *   <li>{@link CacheSettings} with {@link Consistency}, {@link Durability}, {@link CacheSizeLimit} and
 *       {@link KeyEvent}: the definition of a cache. {@link Limits}: the maximum sizes of keys and values.
 *   <li>{@link Counters}: the statistics of a component.
 * </ul>
 */
@NullMarked
package io.murmur.model;

import org.jspecify.annotations.NullMarked;
