package io.murmur.redis.session;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Consistency;
import org.junit.jupiter.api.Test;

class LevelsTest {

    @Test
    void localSerialDoesNotWeakenDeletesInACacheThatWritesToEachRegion() {
        Levels local = new Levels(null, null, Consistency.LOCAL_SERIAL);

        assertThat(local.unconditional(Consistency.EACH_QUORUM)).isEqualTo(Consistency.EACH_QUORUM);
        assertThat(local.unconditional(Consistency.ALL)).isEqualTo(Consistency.ALL);
        assertThat(local.unconditional(Consistency.QUORUM)).isEqualTo(Consistency.LOCAL_SERIAL);
    }
}
