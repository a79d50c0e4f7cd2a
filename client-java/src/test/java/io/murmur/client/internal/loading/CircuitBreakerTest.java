package io.murmur.client.internal.loading;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.client.CircuitOpenException;
import io.murmur.client.MurmurException.Effect;
import io.murmur.client.RequestTimeoutException;
import io.murmur.client.UnavailableException;
import io.murmur.client.internal.result.Failures;
import io.murmur.protocol.Failure;
import org.junit.jupiter.api.Test;

/** Tests which failures open the circuit breaker. */
class CircuitBreakerTest {

    private final CircuitBreaker breaker = new CircuitBreaker();

    private void unavailable(int... keys) {
        for (int key : keys) {
            breaker.recordFailure(new UnavailableException("unavailable", Effect.NONE), new byte[] {(byte) key}, 0);
        }
    }

    @Test
    void staysClosedForOneUnavailableKey() {
        unavailable(1, 1, 1, 1, 1, 1);

        assertThatCode(() -> breaker.throwIfOpen(0)).doesNotThrowAnyException();
    }

    @Test
    void opensOnlyForTimeoutThatNoCoordinatorHasReported() {
        Failure reported = new Failure.Timeout(0, 0, Failure.Effect.NONE);
        breaker.recordFailure(Failures.toException(reported, Effect.NONE, null), new byte[1], 0);
        assertThatCode(() -> breaker.throwIfOpen(0)).doesNotThrowAnyException();

        breaker.recordFailure(new RequestTimeoutException("no reply", 0, 0, Effect.NONE, null), new byte[1], 0);
        assertThatThrownBy(() -> breaker.throwIfOpen(0)).isInstanceOf(CircuitOpenException.class);
    }

    @Test
    void successResetsFailureCount() {
        unavailable(1, 2, 3, 4);
        breaker.recordSuccess();
        unavailable(5, 6, 7, 8);

        assertThatCode(() -> breaker.throwIfOpen(0)).doesNotThrowAnyException();
    }

    @Test
    void opensAfterFiveUnavailableKeysInARow() {
        unavailable(1, 2, 3, 4, 5);

        assertThatThrownBy(() -> breaker.throwIfOpen(0)).isInstanceOf(CircuitOpenException.class);
    }
}
