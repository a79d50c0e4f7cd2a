package io.murmur.antientropy;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.model.InvariantError;
import org.junit.jupiter.api.Test;

class CountdownTest {

    @Test
    void taskThatCompletesTwiceFailsCheck() {
        Countdown countdown = new Countdown(0, () -> {});
        countdown.countDown();

        assertThatThrownBy(countdown::countDown).isInstanceOf(InvariantError.class);
    }
}
