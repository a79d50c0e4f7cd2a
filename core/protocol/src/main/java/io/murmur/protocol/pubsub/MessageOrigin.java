package io.murmur.protocol.pubsub;

import io.murmur.protocol.schema.Wire.Fixed;

/**
 * Identifies a message that a Java client has published, or a keyspace notification of its write or of an expiry. A repetition has the same
 * origin.
 *
 * @param publisher identifies the client, or the write and its key
 * @param sequence the number of earlier messages of that publisher, on all channels
 */
public record MessageOrigin(@Fixed long publisher, long sequence) {}
