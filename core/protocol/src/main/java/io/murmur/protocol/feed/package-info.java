/**
 * What followers of a cache keep in that cache. Clients change it by atomic operations, and nodes show it.
 *
 * <ul>
 *   <li>{@link io.murmur.protocol.feed.FollowerEntry}: the entries, with their keys and their text.
 *   <li>{@link io.murmur.protocol.feed.FollowerGroup}: which member of a group follows which keys, and how far.
 *   <li>{@link io.murmur.protocol.feed.SetAsideKey}: a key that could not be written behind.
 * </ul>
 */
@NullMarked
package io.murmur.protocol.feed;

import org.jspecify.annotations.NullMarked;
