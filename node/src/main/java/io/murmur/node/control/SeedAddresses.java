package io.murmur.node.control;

import com.google.common.collect.Sets;
import io.murmur.model.NodeId;
import io.murmur.node.config.NodeConfiguration;
import io.murmur.transport.Addresses;
import java.net.InetAddress;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * The addresses to which the seeds resolve. For a node that {@code seeds} does not list by its own address, a name may
 * stand for several nodes, including this one, like that of a headless Kubernetes Service.
 *
 * <p>Nodes may get different parts of such a name's addresses. A node therefore creates a cluster only if the name
 * leads to at least {@code initial-nodes} nodes, and all of them accept. If that is more than half of all nodes, any
 * two proposals have an acceptor in common.
 *
 * @param others the addresses to connect to, in the syntax of {@link io.murmur.transport.Connection}
 * @param isSeed whether this node may create a cluster
 * @param minSeeds the number of seeds below which it must not
 */
record SeedAddresses(Set<String> others, boolean isSeed, int minSeeds) {

    /** Takes each seed for one node, without a DNS lookup. */
    static SeedAddresses asListed(NodeConfiguration configuration) {
        return new SeedAddresses(new LinkedHashSet<>(configuration.otherSeeds()), configuration.isSeed(), 0);
    }

    /**
     * Resolves the seeds of a node that is not listed among them.
     *
     * @param resolver returns the addresses of a host, or none if it is unknown; may block
     */
    static SeedAddresses resolve(NodeConfiguration configuration, Function<String, List<InetAddress>> resolver) {
        List<InetAddress> bound = resolver.apply(configuration.host());
        List<InetAddress> advertised = resolver.apply(configuration.advertisedHost());
        Predicate<InetAddress> isOwn = address -> advertised.contains(address)
                || bound.contains(address)
                || (bound.stream().anyMatch(InetAddress::isAnyLocalAddress) && Addresses.isLocal(address));
        Set<String> others = new LinkedHashSet<>();
        boolean includesSelf = false;
        for (String seed : configuration.seeds()) {
            String host = Addresses.hostOf(seed);
            String port = seed.substring(host.length());
            List<InetAddress> addresses = resolver.apply(host);
            if (addresses.isEmpty()) {
                others.add(seed);
            }
            for (InetAddress address : addresses) {
                if (port.equals(":" + configuration.port()) && isOwn.test(address)) {
                    includesSelf = true;
                } else {
                    others.add(addresses.size() == 1 ? seed : host + "/" + address.getHostAddress() + port);
                }
            }
        }
        boolean isSeed = includesSelf && configuration.hasInitialNodes();
        return new SeedAddresses(others, isSeed, isSeed ? configuration.initialNodes() : 0);
    }

    /**
     * Returns how many seeds must accept the first ring. An address that has not answered counts as another node.
     *
     * @param met the node at each address that has answered
     */
    int requiredSeeds(Map<String, NodeId> met) {
        int unanswered = Sets.difference(others, met.keySet()).size();
        return Math.max(minSeeds, new HashSet<>(met.values()).size() + unanswered + (isSeed ? 1 : 0));
    }
}
