package io.murmur.node.config;

import com.google.common.net.InetAddresses;
import java.net.InetAddress;

/**
 * A range of IPv4 or IPv6 addresses.
 *
 * @param prefixBits the number of leading bits that the addresses share with {@code base}
 */
public record Subnet(InetAddress base, int prefixBits) {

    /** Parses CIDR notation, without a DNS lookup. */
    static Subnet parse(String text) {
        String[] parts = text.split("/", -1);
        if (parts.length == 2 && InetAddresses.isInetAddress(parts[0]) && parts[1].matches("[0-9]{1,3}")) {
            Subnet subnet = new Subnet(InetAddresses.forString(parts[0]), Integer.parseInt(parts[1]));
            if (subnet.hostBits() >= 0) {
                return subnet;
            }
        }
        throw new IllegalArgumentException(
                "a network is an IP address and a prefix length, such as 10.244.0.0/16, not '" + text + "'");
    }

    boolean contains(InetAddress address) {
        return address.getAddress().length == base.getAddress().length
                && InetAddresses.toBigInteger(address)
                                .xor(InetAddresses.toBigInteger(base))
                                .bitLength()
                        <= hostBits();
    }

    private int hostBits() {
        return base.getAddress().length * Byte.SIZE - prefixBits;
    }
}
