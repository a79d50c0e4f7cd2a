/**
 * Fault tests with six containerized nodes in three zones, on real networks.
 *
 * <ul>
 *   <li>{@link io.murmur.docker.ZonesTest}: the fault tests.
 *   <li>{@link io.murmur.docker.ComposeTest}: starts, scales and stops the cluster in {@code compose.yaml}.
 *   <li>{@link io.murmur.docker.OneNodeTest}: runs the one-node example of the README.
 *   <li>{@link io.murmur.docker.ClientInstallationTest} and {@link io.murmur.docker.PublishTest}: install and publish
 *       the client, which {@link io.murmur.docker.ConsumerProject} then uses.
 *   <li>{@link io.murmur.docker.MurmurContainerTest}: tests the Testcontainers module.
 *   <li>{@link io.murmur.docker.ChartTest}, {@link io.murmur.docker.KubernetesTest} and
 *       {@link io.murmur.docker.KubernetesUpgradeTest}: test the Helm chart.
 *   <li>{@link io.murmur.docker.ZoneCluster}: manages the networks and nodes, and checks their health.
 *   <li>{@link io.murmur.docker.NodeContainer}: controls one node's container.
 *   <li>{@link io.murmur.docker.LinkFaults}: injects packet loss and delay.
 *   <li>{@link io.murmur.docker.VerifyingLoad}: generates load and verifies every acknowledged write.
 *   <li>{@link io.murmur.docker.HostsFile}: resolves container names on the host.
 *   <li>{@link io.murmur.docker.FileServer}: a repository that accepts uploads.
 *   <li>{@link io.murmur.docker.Shell}: runs host commands.
 * </ul>
 */
@NullMarked
package io.murmur.docker;

import org.jspecify.annotations.NullMarked;
