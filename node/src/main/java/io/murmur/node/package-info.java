/**
 * The process: what binds the protocol to sockets, threads, files and the system's clocks.
 *
 * <p>In reading order:
 *
 * <ul>
 *   <li>{@link io.murmur.node.cli.Main}: the command line; {@link io.murmur.node.cli.NodeCommand} and its siblings: the commands.
 *   <li>{@link io.murmur.node.Node}: a running node, put together and taken apart.
 *   <li>{@link io.murmur.node.EngineConfiguration}, {@link io.murmur.node.NettyLoop}: what its {@link io.murmur.engine.Engine} runs on.
 *   <li>{@link io.murmur.node.Server}, {@link io.murmur.node.ServerConnection}: the port for nodes and clients.
 *   <li>{@link io.murmur.node.PeerLinks}: connections to the other nodes, and who is believed to be alive.
 *   <li>{@link io.murmur.node.Control}: the control loop's links, and what clients wait for; {@link io.murmur.storage.identity.Identity}: who this node is.
 *   <li>{@link io.murmur.node.http.pages.NodePages}: what operators see over HTTP ({@link io.murmur.node.http}): {@link io.murmur.node.http.pages.HealthPages},
 *       {@link io.murmur.node.http.pages.ClusterPages} (their content: {@link io.murmur.node.http.pages.ClusterJson}), {@link io.murmur.node.http.pages.RepairPages} ({@link
 *       io.murmur.node.http.pages.RepairJson}), {@link io.murmur.node.http.pages.RequestPages} ({@link io.murmur.node.http.pages.TraceJson}), {@link
 *       io.murmur.node.http.pages.MetricsPages} ({@link io.murmur.node.http.pages.Metrics}), {@link io.murmur.node.http.pages.ConfigPages}, {@link
 *       io.murmur.node.http.pages.ConnectionPages}, {@link io.murmur.node.http.pages.ProcessPages}; {@link
 *       io.murmur.node.http.pages.ChangeRequest}, {@link io.murmur.node.http.pages.RepairRequest}: what they may ask for.
 *   <li>{@link io.murmur.node.http.pages.RequestedRepairs}: partitions compared because an operator asked; {@link io.murmur.node.http.pages.TracedRead}: how a read of a key goes; {@link io.murmur.node.cli.TraceText}: that in words.
 * </ul>
 */
@NullMarked
package io.murmur.node;

import org.jspecify.annotations.NullMarked;
