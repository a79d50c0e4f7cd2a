package io.murmur.model;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class CacheSettingsTest {

    @Test
    void copiesAndTheSystemCacheKeepTheReadLeaseSetting() {
        assertThat(CacheSettings.named("c").hasReadLeases()).isTrue();
        for (boolean isOn : List.of(true, false)) {
            CacheSettings copy = CacheSettings.named("c")
                    .withReadLeases(isOn)
                    .withName("d")
                    .withReplicas(2)
                    .withLevels(null, Consistency.ALL);

            assertThat(copy.hasReadLeases()).isEqualTo(isOn);
            assertThat(SystemCache.settings(copy).hasReadLeases()).isEqualTo(isOn);
        }
    }
}
