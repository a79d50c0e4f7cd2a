/**
 * {@code bench failover}: the requests that Murmur and Redis Cluster serve, and the writes that they lose, when a zone
 * fails. {@code FailoverCommand} injects the faults into a {@code Deployment}, and a {@code ClientMain} process in each
 * zone runs a {@code CheckedLoad}.
 */
@NullMarked
package io.murmur.benchmarks.failover;

import org.jspecify.annotations.NullMarked;
