package io.murmur.scenarios.gossip;

import io.murmur.gossip.GossipSettings;

/**
 * The parameters of a {@link GossipSimulation}. Messages take 0.2 to 2 ms, and one in 500 takes up to 200 ms. Each
 * node's wall clock is skewed by up to one second.
 *
 * @param nodes the number of nodes
 * @param settings the gossip settings of every node
 * @param loss the fraction of messages that are lost, from 0 to 1
 * @param pauseMillis the length of a process pause, during which timers and messages are queued
 * @param secondsBetweenPauses the mean of the exponentially distributed time between a node's pauses, or 0 for no
 *     pauses
 */
record GossipConditions(
        int nodes, GossipSettings settings, double loss, long pauseMillis, double secondsBetweenPauses) {

    static GossipConditions withoutFaults(int nodes) {
        return new GossipConditions(nodes, GossipSettings.DEFAULT, 0, 0, 0);
    }

    GossipConditions withLoss(double fraction) {
        return new GossipConditions(nodes, settings, fraction, pauseMillis, secondsBetweenPauses);
    }

    GossipConditions withPauses(long millis, double secondsBetween) {
        return new GossipConditions(nodes, settings, loss, millis, secondsBetween);
    }
}
