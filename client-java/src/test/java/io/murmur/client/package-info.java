/**
 * Tests the client against fake nodes on the loopback interface.
 *
 * <ul>
 *   <li>{@link io.murmur.client.FakeNode}, {@link io.murmur.client.FakeCluster}: scriptable nodes.
 *   <li>{@link io.murmur.client.CacheTest}, {@link io.murmur.client.BatchTest}: the results of operations.
 *   <li>{@link io.murmur.client.RoutingTest}: node selection.
 *   <li>{@link io.murmur.client.OutcomesTest}: retries, and the outcomes of failed operations.
 *   <li>{@link io.murmur.client.LifecycleTest}: connecting, reconnecting and closing.
 *   <li>{@link io.murmur.client.PublicApiTest}: the public API.
 * </ul>
 */
@NullMarked
package io.murmur.client;

import org.jspecify.annotations.NullMarked;
