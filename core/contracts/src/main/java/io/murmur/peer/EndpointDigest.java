package io.murmur.peer;

import io.murmur.model.NodeId;

/**
 * The version counters of a node's gossip state; about 27 bytes on the wire. Digests of the same generation are ordered
 * by heartbeat.
 *
 * @param node the node described
 * @param generation identifies one run of the node: its start time in milliseconds, always higher than that of the
 *     previous run
 * @param heartbeat incremented by each gossip round and each reply to a ping; starts at 0 in each generation
 * @param version the number of attribute changes in this generation
 * @param ringEpoch the epoch of the node's ring, or 0 if it has none
 */
public record EndpointDigest(NodeId node, long generation, long heartbeat, long version, long ringEpoch) {

    public EndpointDigest {
        if (generation < 0 || heartbeat < 0 || version < 0 || ringEpoch < 0) {
            throw new IllegalArgumentException("a digest with a negative number: generation " + generation
                    + ", heartbeat " + heartbeat + ", version " + version + ", ring epoch " + ringEpoch);
        }
    }
}
