package io.murmur.security;

import io.netty.channel.embedded.EmbeddedChannel;
import java.net.InetSocketAddress;
import java.net.SocketAddress;

/** An open connection from a given host. */
final class RemoteChannel extends EmbeddedChannel {

    private final String host;

    RemoteChannel(String host) {
        this.host = host;
    }

    @Override
    protected SocketAddress remoteAddress0() {
        return InetSocketAddress.createUnresolved(host, 1);
    }
}
