/**
 * A complete node without sockets, threads or files, shared by the server and the simulator.
 * {@link io.murmur.engine.Engine} assembles the components, {@link io.murmur.engine.EngineShard} holds the state of one
 * event loop, {@link io.murmur.engine.ShardRouter} routes requests to shards, and {@link io.murmur.engine.Membership}
 * runs gossip and ring consensus. {@link io.murmur.engine.CacheShard} adds eviction, expiry and the change feed to one
 * shard of the quorum module.
 */
@NullMarked
package io.murmur.engine;

import org.jspecify.annotations.NullMarked;
