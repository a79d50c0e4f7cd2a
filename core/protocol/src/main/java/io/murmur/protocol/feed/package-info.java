/**
 * The state that change-feed consumers store in the cache that they consume. Clients update it with atomic operations,
 * and nodes display it.
 *
 * <ul>
 *   <li>{@link ConsumerStateEntry}: the keys and the text format of these entries.
 *   <li>{@link ConsumerGroupState}: which member of a consumer group reads which keys, and its position.
 *   <li>{@link WriteBehindRetry}: a key that write-behind failed to write.
 * </ul>
 */
@NullMarked
package io.murmur.protocol.feed;

import org.jspecify.annotations.NullMarked;
