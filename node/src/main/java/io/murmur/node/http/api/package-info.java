/**
 * The HTTP responses that a node writes and the command line reads. Each record component is a JSON property of the
 * same name, so do not rename one that has been released. {@link io.murmur.node.http.api.ApiJson} converts them.
 */
@NullMarked
package io.murmur.node.http.api;

import org.jspecify.annotations.NullMarked;
