/** The Cassandra node process of {@code bench peers}. {@code CassandraServers} writes its configuration. */
@NullMarked
package io.murmur.benchmarks.peers.cassandra.server;

import org.jspecify.annotations.NullMarked;
