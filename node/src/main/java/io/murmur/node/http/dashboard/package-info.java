/**
 * The web dashboard at {@code /}. {@link io.murmur.node.http.dashboard.DashboardFiles} serves its static files, and
 * {@link io.murmur.node.http.dashboard.DashboardEventsEndpoint} streams the updates that
 * {@link io.murmur.node.http.dashboard.DashboardFeed} builds.
 */
@NullMarked
package io.murmur.node.http.dashboard;

import org.jspecify.annotations.NullMarked;
