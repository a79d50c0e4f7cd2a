/** Runs the production Redis server on simulated sockets, with clients and checks for the order of their commands. */
@NullMarked
package io.murmur.scenarios.redis;

import org.jspecify.annotations.NullMarked;
