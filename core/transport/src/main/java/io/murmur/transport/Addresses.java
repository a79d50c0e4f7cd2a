package io.murmur.transport;

import io.netty.channel.Channel;
import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.SocketAddress;
import java.net.SocketException;
import java.net.UnknownHostException;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Formats, classifies and resolves network addresses. */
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

    /** Returns the host of {@code host:port}. */
    public static String hostOf(String address) {
        return address.substring(0, address.lastIndexOf(':'));
    }

    /** Returns whether a host is written as a wildcard address, such as 0.0.0.0 or ::. */
    public static boolean isWildcard(String host) {
        InetAddress literal = NetUtil.createInetAddressFromIpAddressString(host);
        return literal != null && literal.isAnyLocalAddress();
    }

    /** Returns whether a host is written as a loopback address or as localhost. */
    public static boolean isLoopback(String host) {
        InetAddress literal = NetUtil.createInetAddressFromIpAddressString(host);
        return literal == null ? host.equalsIgnoreCase("localhost") : literal.isLoopbackAddress();
    }

    /** Returns whether an address belongs to this machine. */
    public static boolean isLocal(InetAddress address) {
        try {
            return address.isLoopbackAddress() || NetworkInterface.getByInetAddress(address) != null;
        } catch (SocketException e) {
            return false;
        }
    }

    /** Returns all addresses of a host, or none if it is unknown. Blocks. */
    public static List<InetAddress> resolve(String host) {
        try {
            return Stream.of(InetAddress.getAllByName(host)).distinct().toList();
        } catch (UnknownHostException e) {
            return List.of();
        }
    }
}
