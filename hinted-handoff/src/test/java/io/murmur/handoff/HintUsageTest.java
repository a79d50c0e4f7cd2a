package io.murmur.handoff;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.model.InvariantError;
import org.junit.jupiter.api.Test;

class HintUsageTest {

    @Test
    void secondReleaseFailsCheck() {
        HintUsage usage = new HintUsage();
        usage.addFileBytes(1_000);
        usage.reserve(100);
        usage.unreserve(100);

        assertThatThrownBy(() -> usage.unreserve(100)).isInstanceOf(InvariantError.class);
    }
}
