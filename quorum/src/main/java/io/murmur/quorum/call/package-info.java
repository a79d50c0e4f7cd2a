/**
 * Services that all coordinated operations share through {@link io.murmur.quorum.call.CallContext}: admission limits,
 * deadlines, requests to replicas, tracing, and hints for replicas that do not acknowledge. An operation that waits for
 * replies implements {@link io.murmur.quorum.call.PendingOperation}.
 */
@NullMarked
package io.murmur.quorum.call;

import org.jspecify.annotations.NullMarked;
