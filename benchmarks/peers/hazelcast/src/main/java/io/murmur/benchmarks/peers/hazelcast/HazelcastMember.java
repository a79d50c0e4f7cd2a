package io.murmur.benchmarks.peers.hazelcast;

import com.hazelcast.config.Config;
import com.hazelcast.config.InMemoryFormat;
import com.hazelcast.config.JoinConfig;
import com.hazelcast.config.MapConfig;
import com.hazelcast.config.PartitionGroupConfig.MemberGroupType;
import com.hazelcast.core.Hazelcast;
import com.hazelcast.core.HazelcastInstance;
import com.hazelcast.spi.partitiongroup.PartitionGroupMetaData;
import io.murmur.benchmarks.peers.server.PeerServer;
import java.util.List;

/** A Hazelcast member. Arguments: its address, the comma-separated addresses of all, and optionally its zone. */
public final class HazelcastMember {

    public static final String CLUSTER = "benchmark";
    public static final String MAP = "cells";

    /** The synchronous backups: a write is acknowledged once all three members have it. */
    static final int BACKUPS = 2;

    private HazelcastMember() {}

    public static void main(String[] arguments) throws InterruptedException {
        PeerServer.endWithStandardInput();
        List<String> members = List.of(arguments[1].split(",", -1));
        Config config = new Config();
        config.setClusterName(CLUSTER);
        config.setProperty("hazelcast.phone.home.enabled", "false");
        config.setProperty("hazelcast.socket.bind.any", "false");
        // By default, the invalidation of a near cache may wait ten seconds for a batch.
        config.setProperty("hazelcast.map.invalidation.batch.enabled", "false");
        // Uses fixed addresses, because automatic discovery would add seconds to each start.
        String[] hostAndPort = arguments[0].split(":", -1);
        config.getNetworkConfig().setPort(Integer.parseInt(hostAndPort[1])).setPortAutoIncrement(false);
        config.getNetworkConfig().setPublicAddress(arguments[0]);
        config.getNetworkConfig().getInterfaces().setEnabled(true).addInterface(hostAndPort[0]);
        JoinConfig join = config.getNetworkConfig().getJoin();
        join.getAutoDetectionConfig().setEnabled(false);
        join.getMulticastConfig().setEnabled(false);
        join.getTcpIpConfig().setEnabled(true).setMembers(members);
        if (arguments.length > 2) {
            config.getMemberAttributeConfig().setAttribute(PartitionGroupMetaData.PARTITION_GROUP_ZONE, arguments[2]);
            config.getPartitionGroupConfig().setEnabled(true).setGroupType(MemberGroupType.ZONE_AWARE);
        }
        config.addMapConfig(new MapConfig("default")
                .setInMemoryFormat(InMemoryFormat.BINARY)
                .setBackupCount(BACKUPS)
                .setAsyncBackupCount(0)
                .setStatisticsEnabled(false));
        config.getSetConfig("default").setBackupCount(BACKUPS);
        config.getQueueConfig("default").setBackupCount(BACKUPS);
        HazelcastInstance member = Hazelcast.newHazelcastInstance(config);
        PeerServer.tellProgress(() -> member.getCluster().getMembers().size() == members.size()
                && member.getPartitionService().isClusterSafe());
    }
}
