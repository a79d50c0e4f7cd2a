package io.murmur.cli.admin;

import io.murmur.migration.check.TargetCluster;
import io.murmur.node.config.Setting;
import io.murmur.node.http.api.ClusterStatus;
import io.murmur.node.http.api.EffectiveConfig;
import io.murmur.node.http.api.NodeStatus;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import redis.clients.jedis.HostAndPort;

/** Describes a cluster for a migration or another bulk load, from the responses of its HTTP API. */
final class MigrationTargets {
    private MigrationTargets() {}

    /** Returns the Redis ports of the nodes in the contacted node's region, including those that are down. */
    static List<HostAndPort> redisAddresses(ClusterStatus status) throws IOException {
        Set<String> regions = status.nodes().stream()
                .filter(member -> member.name().equals(status.node()))
                .map(NodeStatus::region)
                .collect(Collectors.toSet());
        List<HostAndPort> addresses = new ArrayList<>();
        for (NodeStatus member : status.nodes()) {
            String address = member.gossip() == null ? "" : member.gossip().resp();
            if (!address.isEmpty() && member.share() > 0 && regions.contains(member.region())) {
                addresses.add(HostAndPort.from(address));
            }
        }
        if (addresses.isEmpty()) {
            throw new IOException("no member of the cluster has a Redis port; set resp.enabled");
        }
        return addresses;
    }

    static TargetCluster describe(AdminHttpClient node) throws IOException, InterruptedException {
        ClusterStatus status = node.cluster();
        EffectiveConfig config = node.config();
        double floor =
                Double.parseDouble(config.setting(Setting.FREE_DISK_FLOOR).value());
        List<TargetCluster.NodeResources> resources = new ArrayList<>();
        for (NodeStatus member : status.nodes()) {
            if (member.share() > 0) {
                double regionShare = status.nodes().stream()
                        .filter(other -> other.region().equals(member.region()))
                        .mapToDouble(NodeStatus::share)
                        .sum();
                String metrics = metrics(node, node.addressOf(status, member));
                resources.add(new TargetCluster.NodeResources(
                        member.id(), member.name(), member.share() / regionShare, floor, metrics));
            }
        }
        String byPrefix = config.setting(Setting.RESP_CACHE_BY_PREFIX).value();
        return new TargetCluster(node.ring().clusterId(), Boolean.parseBoolean(byPrefix), resources);
    }

    /** Returns an empty text if the node's HTTP port cannot be reached from here. */
    private static String metrics(AdminHttpClient node, String address) throws InterruptedException {
        try {
            return node.metrics(address);
        } catch (IOException e) {
            return "";
        }
    }
}
