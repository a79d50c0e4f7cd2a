/**
 * Redis clients against real server processes.
 *
 * <ul>
 *   <li>{@link io.murmur.testing.redis.ClientContract}: what an application may expect of any of them, a server killed included.
 *   <li>{@link io.murmur.testing.redis.Client}: a client in those terms, by {@link io.murmur.testing.redis.JedisCalls}, {@link io.murmur.testing.redis.LettuceCalls} and
 *       {@link io.murmur.testing.redis.SpringCalls}.
 *   <li>{@link io.murmur.testing.redis.JedisTest}, {@link io.murmur.testing.redis.JedisClusterTest}, {@link io.murmur.testing.redis.LettuceTest},
 *       {@link io.murmur.testing.redis.LettuceClusterTest}, {@link io.murmur.testing.redis.SpringDataRedisTest}: the clients.
 *   <li>{@link io.murmur.testing.redis.ProgramsTest}: the same of clients in other languages, each a program of its own.
 *   <li>{@link io.murmur.testing.redis.SentinelTest}: clients that know one node at a time, each a {@link io.murmur.testing.redis.SteadyWriter}.
 *   <li>{@link io.murmur.testing.redis.Writers}: who writes while a server is killed.
 *   <li>{@link io.murmur.testing.redis.Servers}: the processes, by {@link io.murmur.testing.redis.MurmurServers}, or {@link io.murmur.testing.redis.RedisServers} to see
 *       that the contract is Redis's; {@link io.murmur.testing.redis.SharedServers} gives them to tests, {@link io.murmur.testing.redis.Endpoint} is where one answers.
 *   <li>{@link io.murmur.testing.redis.Await}: waits on conditions.
 * </ul>
 */
@NullMarked
package io.murmur.testing.redis;

import org.jspecify.annotations.NullMarked;
