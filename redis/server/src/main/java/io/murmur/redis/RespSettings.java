package io.murmur.redis;

import io.murmur.model.CacheSettings;

/**
 * The port for Redis clients.
 *
 * @param port 0 picks a free one
 * @param cache that of clients that have not chosen another
 * @param maxConnections at once
 * @param choosesByPrefix whether a key that begins with a cache's name and a colon is in that cache
 * @param holdsSockets whether a second process holds the clients' sockets as well
 */
public record RespSettings(
        int port, CacheSettings cache, int maxConnections, boolean choosesByPrefix, boolean holdsSockets) {}
