/**
 * The server process: connects the engine to sockets, threads, files and the system clock.
 *
 * <p>{@link io.murmur.node.Node} creates the parts of a node and closes them in reverse order. The command line
 * (the module {@code cli}) starts it. Dependencies point one way, from {@code Node} down this list:
 *
 * <ul>
 *   <li>{@code http.dashboard} and {@code http.endpoints}: the dashboard and the HTTP API, served by {@code http}.
 *   <li>{@code inspect}: questions about the data that all nodes answer.
 *   <li>{@code control}: membership, readiness and cache administration.
 *   <li>{@code net}: the port for Java clients and other nodes, and the outgoing connections to other nodes.
 *   <li>{@code config}: the settings.
 * </ul>
 *
 * <p>The other classes here serve only {@code Node}. {@link io.murmur.node.EngineConfiguration} and
 * {@link io.murmur.node.NettyLoop} provide the engine's settings and event loops.
 * {@link io.murmur.node.RequestDispatcher} dispatches incoming messages, and {@link io.murmur.node.Drain} and
 * {@link io.murmur.node.Teardown} implement shutdown.
 */
@NullMarked
package io.murmur.node;

import org.jspecify.annotations.NullMarked;
