package io.murmur.redis.session;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Level;
import org.junit.jupiter.api.Test;

class LevelsTest {

    @Test
    void localSerialDoesNotWeakenDeletesInACacheThatWritesToEachRegion() {
        Levels local = new Levels(null, null, Level.LOCAL_SERIAL);

        assertThat(local.unconditional(Level.EACH_QUORUM)).isEqualTo(Level.EACH_QUORUM);
        assertThat(local.unconditional(Level.ALL)).isEqualTo(Level.ALL);
        assertThat(local.unconditional(Level.QUORUM)).isEqualTo(Level.LOCAL_SERIAL);
    }
}
