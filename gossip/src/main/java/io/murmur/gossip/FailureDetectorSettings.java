package io.murmur.gossip;

import java.time.Duration;

/**
 * Settings of the failure detector.
 *
 * @param phiThreshold the phi value at which a node becomes a suspect
 * @param window the number of heartbeat intervals from which phi is computed, at least 2
 * @param minSilence the minimum silence before a node can become a suspect
 * @param localPauseThreshold how late a local round may be; any further delay is a local pause and does not count as
 *     silence
 * @param helpers the number of peers asked to ping a suspect in each round
 * @param probeRounds rounds of failed indirect pings after which a suspect is marked dead
 * @param unansweredRounds rounds without a direct reply after which a node is marked unreachable
 * @param pingsPerRound the maximum number of nodes pinged directly per round
 * @param suspectsPerRound the maximum number of suspects pinged indirectly per round
 */
public record FailureDetectorSettings(
        double phiThreshold,
        int window,
        Duration minSilence,
        Duration localPauseThreshold,
        int helpers,
        int probeRounds,
        int unansweredRounds,
        int pingsPerRound,
        int suspectsPerRound) {

    public static final FailureDetectorSettings DEFAULT =
            new FailureDetectorSettings(8, 1000, Duration.ofSeconds(3), Duration.ofSeconds(1), 3, 3, 6, 100, 32);
}
