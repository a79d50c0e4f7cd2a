package io.murmur.transport;

import io.netty.channel.Channel;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import org.jspecify.annotations.Nullable;

/** Addresses of connections, for people. */
public final class Addresses {

    private Addresses() {}

    /** Returns where a connection comes from, without the port, which is another with each attempt. */
    public static String host(Channel channel) {
        return channel.remoteAddress() instanceof InetSocketAddress address
                ? address.getHostString()
                : "an unknown address";
    }

    /** Returns an address as {@code ip:port}. */
    public static String text(@Nullable SocketAddress address) {
        return address instanceof InetSocketAddress inet
                ? inet.getAddress().getHostAddress() + ":" + inet.getPort()
                : String.valueOf(address);
    }
}
