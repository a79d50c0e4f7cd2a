/**
 * Event loops that share threads. A node has a fixed number of loops, and runs them on as few threads as its load
 * needs. Start with {@link io.murmur.node.loops.ElasticLoopGroup}.
 */
@NullMarked
package io.murmur.node.loops;

import org.jspecify.annotations.NullMarked;
