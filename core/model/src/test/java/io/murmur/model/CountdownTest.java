package io.murmur.model;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

class CountdownTest {

    @Test
    void taskThatCompletesTwiceFailsCheck() {
        Runnable countdown = Countdown.of(1, () -> {});
        countdown.run();

        assertThatThrownBy(countdown::run).isInstanceOf(InvariantError.class);
    }
}
