/**
 * Services that all coordinated operations share through {@link io.murmur.quorum.call.CallContext}: admission limits,
 * deadlines, requests to replicas, tracing, and hints for replicas that do not acknowledge. Each round trip is a
 * {@link io.murmur.quorum.call.QuorumRound}, whose requests {@link io.murmur.quorum.call.ReplicaChannels} batches.
 */
@NullMarked
package io.murmur.quorum.call;

import org.jspecify.annotations.NullMarked;
