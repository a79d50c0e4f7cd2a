/**
 * The HTTP API of a node, for operators, Prometheus and orchestrators.
 * {@link io.murmur.node.http.endpoints.NodeEndpoints} lists all endpoint groups. They access the node through
 * {@link io.murmur.node.http.endpoints.NodeView}. A class named {@code ...Request} parses a request body, and one named
 * {@code ...Json} builds a response.
 *
 * <ul>
 *   <li>{@link io.murmur.node.http.endpoints.ClusterEndpoints}: the ring, its nodes and membership changes.
 *   <li>{@link io.murmur.node.http.endpoints.CacheEndpoints}, {@link io.murmur.node.http.endpoints.FeedEndpoints}:
 *       caches and their change feeds.
 *   <li>{@link io.murmur.node.http.endpoints.RepairEndpoints}, {@link io.murmur.node.http.endpoints.DigestsEndpoint}:
 *       hints and anti-entropy repair.
 *   <li>{@link io.murmur.node.http.endpoints.InspectEndpoints}, {@link io.murmur.node.http.endpoints.KeyEndpoint}:
 *       questions about the data of all nodes, and the details of one key.
 *   <li>{@link io.murmur.node.http.endpoints.BackupEndpoints}: snapshots for backups.
 *   <li>{@link io.murmur.node.http.endpoints.RequestEndpoints}: traces of the requests in flight.
 *   <li>{@link io.murmur.node.http.endpoints.SlowRequestsQuery}: the slow logs of all nodes.
 *   <li>{@link io.murmur.node.http.endpoints.Metrics}: Prometheus metrics.
 *   <li>{@link io.murmur.node.http.endpoints.HealthEndpoints}, {@link io.murmur.node.http.endpoints.ProcessEndpoints},
 *       {@link io.murmur.node.http.endpoints.ConfigEndpoints},
 *       {@link io.murmur.node.http.endpoints.ConnectionEndpoints}: the process itself.
 * </ul>
 */
@NullMarked
package io.murmur.node.http.endpoints;

import org.jspecify.annotations.NullMarked;
