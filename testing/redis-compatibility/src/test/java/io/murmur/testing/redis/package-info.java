/**
 * Tests Redis client libraries against real server processes.
 * <ul>
 *   <li>{@link io.murmur.testing.redis.ClientContract} defines the tests that every client must pass, including one
 *       that kills a server. It has a subclass for each Jedis, Lettuce and Spring Data Redis client.
 *   <li>{@link io.murmur.testing.redis.RedisClientAdapter} adapts each library for those tests.
 *   <li>{@link io.murmur.testing.redis.NonJavaClientsTest} runs the same checks for Node.js and Python clients.
 *   <li>{@link io.murmur.testing.redis.SentinelTest} tests the failover of Sentinel clients.
 *   <li>{@link io.murmur.testing.redis.JobQueuesTest} and {@link io.murmur.testing.redis.JobBacklogTest} run job queue
 *       libraries.
 *   <li>{@link io.murmur.testing.redis.Writers} and {@link io.murmur.testing.redis.SteadyWriter} generate load during
 *       faults.
 *   <li>{@link io.murmur.testing.redis.SharedServers} provides {@link io.murmur.testing.redis.MurmurServers}, or
 *       {@link io.murmur.testing.redis.RedisServers} to validate the contract against Redis itself.
 * </ul>
 */
@NullMarked
package io.murmur.testing.redis;

import org.jspecify.annotations.NullMarked;
