/**
 * A small HTTP server on Netty, independent of the endpoints that it serves.
 * <ul>
 *   <li>{@link io.murmur.node.http.HttpServer} accepts connections and enforces limits;
 *       {@link io.murmur.node.http.HttpConnection} handles pipelining and timeouts.
 *   <li>{@link io.murmur.node.http.Routes} maps each request to an {@link io.murmur.node.http.HttpEndpoint}.
 *   <li>{@link io.murmur.node.http.HttpAccess} authorizes requests.
 *   <li>{@link io.murmur.node.http.HttpResponder} sends a complete {@link io.murmur.node.http.Response} or opens a
 *       {@link io.murmur.node.http.ResponseStream}.
 * </ul>
 */
@NullMarked
package io.murmur.node.http;

import org.jspecify.annotations.NullMarked;
