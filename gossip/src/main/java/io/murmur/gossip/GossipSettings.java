package io.murmur.gossip;

import java.time.Duration;

/**
 * Settings of the gossip protocol.
 *
 * @param interval the time between rounds
 * @param messageBytes the payload limit of a message, 1 KiB to 1 MiB; remaining entries go in later messages
 * @param quarantine how long gossip about a removed node is ignored
 * @param loadInterval the minimum time between load updates; grows proportionally in clusters of more than
 *     {@code loadUpdatesPerInterval} nodes
 * @param loadUpdatesPerInterval the target number of load updates per interval, across the cluster
 * @param detection the failure detector settings
 */
public record GossipSettings(
        Duration interval,
        int messageBytes,
        Duration quarantine,

        Duration loadInterval,
        int loadUpdatesPerInterval,
        FailureDetectorSettings detection) {

    public static final GossipSettings DEFAULT = new GossipSettings(
            Duration.ofSeconds(1),
            8 << 10,
            Duration.ofSeconds(60),
            // Shorter than the 5 s between two measurements, so that none is skipped.
            Duration.ofSeconds(4),
            100,
            FailureDetectorSettings.DEFAULT);
}
