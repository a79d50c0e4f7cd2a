package io.murmur.protocol.pubsub;

/**
 * Identifies a message that a Java client has published. A retry has the same origin.
 *
 * @param publisher identifies the client
 * @param sequence the number of messages that the client has published before, on all channels
 */
public record MessageOrigin(long publisher, long sequence) {}
