package io.murmur.client;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.protocol.Failure.Effect;
import org.junit.jupiter.api.Test;

/** Which failures count as an outage of the whole cluster. */
class OutageMemoryTest {

    private final OutageMemory outage = new OutageMemory();

    private void unavailable(int... keys) {
        for (int key : keys) {
            outage.note(new MurmurException.Unavailable("unavailable", Effect.NONE), new byte[] {(byte) key}, 0);
        }
    }

    @Test
    void oneUnavailableKeyIsNoOutage() {
        unavailable(1, 1, 1, 1, 1, 1);

        assertThatCode(() -> outage.throwIfOn(0)).doesNotThrowAnyException();
    }

    @Test
    void unavailableKeysBetweenAnswersAreNoOutage() {
        unavailable(1, 2, 3, 4);
        outage.over();
        unavailable(5, 6, 7, 8);

        assertThatCode(() -> outage.throwIfOn(0)).doesNotThrowAnyException();
    }

    @Test
    void fiveUnavailableKeysInARowAreAnOutage() {
        unavailable(1, 2, 3, 4, 5);

        assertThatThrownBy(() -> outage.throwIfOn(0)).isInstanceOf(MurmurException.Skipped.class);
    }
}
