/** Connections to the nodes, request routing and retries. */
@NullMarked
package io.murmur.client.internal.connection;

import org.jspecify.annotations.NullMarked;
