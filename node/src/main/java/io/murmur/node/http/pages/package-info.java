/**
 * The HTTP API of a node, for operators, Prometheus and orchestrators. {@link io.murmur.node.http.pages.NodePages} lists
 * all groups of pages. They access the node through {@link io.murmur.node.http.pages.NodeView}. A class named
 * {@code ...Request} parses a request body, and one named {@code ...Json} builds a response.
 *
 * <ul>
 *   <li>{@link io.murmur.node.http.pages.ClusterPages}: the ring, its nodes and membership changes.
 *   <li>{@link io.murmur.node.http.pages.CachePages},
 *       {@link io.murmur.node.http.pages.FeedPages}: caches and their change feeds.
 *   <li>{@link io.murmur.node.http.pages.RepairPages},
 *       {@link io.murmur.node.http.pages.DigestsPage}: hints and anti-entropy repair.
 *   <li>{@link io.murmur.node.http.pages.BackupPages}: snapshots for backups.
 *   <li>{@link io.murmur.node.http.pages.RequestPages}: traces of slow requests.
 *   <li>{@link io.murmur.node.http.pages.Metrics}: Prometheus metrics.
 *   <li>{@link io.murmur.node.http.pages.HealthPages},
 *       {@link io.murmur.node.http.pages.ProcessPages},
 *       {@link io.murmur.node.http.pages.ConfigPages},
 *       {@link io.murmur.node.http.pages.ConnectionPages}: the process itself.
 * </ul>
 */
@NullMarked
package io.murmur.node.http.pages;

import org.jspecify.annotations.NullMarked;
