package io.murmur.transport;

import io.netty.channel.Channel;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import org.jspecify.annotations.Nullable;

/** Formats socket addresses for display. */
public final class Addresses {

    private Addresses() {}

    /** Returns a channel's remote host, without the ephemeral port. */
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
