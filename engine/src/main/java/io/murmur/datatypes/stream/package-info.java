/**
 * Streams with consumer groups, as in Redis. {@link io.murmur.datatypes.stream.EntryStream} is the value of a key, and
 * {@link io.murmur.datatypes.stream.ConsumerGroup} delivers its entries and tracks them until they are acknowledged.
 * Entries, groups, consumers and pending entries are all stored in paged trees, so the cost of an operation grows only
 * logarithmically with their numbers. All times are milliseconds since the Unix epoch, supplied by the caller.
 */
@NullMarked
package io.murmur.datatypes.stream;

import org.jspecify.annotations.NullMarked;
