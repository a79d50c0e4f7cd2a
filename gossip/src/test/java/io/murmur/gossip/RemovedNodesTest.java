package io.murmur.gossip;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.NodeId;
import org.junit.jupiter.api.Test;

class RemovedNodesTest {

    private static final NodeId REMOVED = new NodeId(1, 1);

    private final RemovedNodes quarantine = new RemovedNodes(60);

    @Test
    void quarantinesRemovedAndOlderGenerationsUntilExpiry() {
        quarantine.remove(REMOVED, 7, 1000);

        assertThat(quarantine.isQuarantined(REMOVED, 7, 1059)).isTrue();
        assertThat(quarantine.isQuarantined(REMOVED, 6, 1059)).isTrue();
        assertThat(quarantine.isQuarantined(REMOVED, 7, 1060)).isFalse();
    }

    @Test
    void allowsNewerGenerationAndOtherNodes() {
        quarantine.remove(REMOVED, 7, 1000);

        assertThat(quarantine.isQuarantined(REMOVED, 8, 1001)).isFalse();
        assertThat(quarantine.isQuarantined(new NodeId(1, 2), 7, 1001)).isFalse();
    }

    @Test
    void doesNotExpireEntriesEarly() {
        quarantine.remove(REMOVED, 7, 1000);

        quarantine.expire(1059);
        assertThat(quarantine.isQuarantined(REMOVED, 7, 1059)).isTrue();
        quarantine.expire(1060);
        assertThat(quarantine.isQuarantined(REMOVED, 7, 1059)).isFalse();
    }

    @Test
    void secondRemovalRestartsQuarantine() {
        quarantine.remove(REMOVED, 7, 1000);
        quarantine.remove(REMOVED, 9, 1050);

        assertThat(quarantine.isQuarantined(REMOVED, 9, 1109)).isTrue();
    }
}
