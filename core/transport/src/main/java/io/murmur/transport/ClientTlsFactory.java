package io.murmur.transport;

import io.netty.channel.Channel;
import io.netty.handler.ssl.SslHandler;

/** Creates the TLS handlers of outbound connections. */
@FunctionalInterface
public interface ClientTlsFactory {

    /**
     * Creates a handler with the current certificates. Called on the channel's event loop for each new connection.
     *
     * @param host the name that the server's certificate must contain
     * @param port the remote port, for logging
     */
    SslHandler handler(Channel channel, String host, int port);

    /** Returns whether to connect in plaintext if TLS fails. Connections with credentials never do so. */
    default boolean allowsPlaintext() {
        return false;
    }
}
