/**
 * Dashboard at {@code /}.
 *
 * <ul>
 *   <li>{@link io.murmur.node.http.dashboard.DashboardFiles}: the page, its script and its pictures.
 *   <li>{@link io.murmur.node.http.dashboard.DashboardPages}: the events that the page is drawn from;
 *       {@link io.murmur.node.http.dashboard.DashboardFeed}: what is in them.
 * </ul>
 */
@NullMarked
package io.murmur.node.http.dashboard;

import org.jspecify.annotations.NullMarked;
