package io.murmur.benchmarks.failover;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.net.spi.InetAddressResolver;
import java.net.spi.InetAddressResolverProvider;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/**
 * Resolves the nodes' host names in this JVM. As in Docker and Kubernetes, a name stays the same when its address
 * changes. The JVM's DNS cache still applies. Thread-safe.
 */
public final class Names extends InetAddressResolverProvider {

    private static final Map<String, String> ADDRESSES = new ConcurrentHashMap<>();

    static void put(String name, String address) {
        ADDRESSES.put(name, address);
    }

    @Override
    public String name() {
        return "names of nodes";
    }

    @Override
    public InetAddressResolver get(Configuration configuration) {
        InetAddressResolver others = configuration.builtinResolver();
        return new InetAddressResolver() {
            @Override
            public Stream<InetAddress> lookupByName(String host, LookupPolicy policy) throws UnknownHostException {
                String address = ADDRESSES.get(host);
                return address == null
                        ? others.lookupByName(host, policy)
                        : Stream.of(InetAddress.getByAddress(
                                host, InetAddress.getByName(address).getAddress()));
            }

            @Override
            public String lookupByAddress(byte[] address) throws UnknownHostException {
                return others.lookupByAddress(address);
            }
        };
    }
}
