package io.murmur.spring.session;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.client.MurmurException.Effect;
import io.murmur.client.RequestTimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** Checks which failures of session updates are retried. */
class SessionCacheTest {

    @Test
    void retriesIndeterminateResultUpToLimit() {
        assertThat(attempts(2, 2, 2)).isEqualTo(3);
        assertThatThrownBy(() -> attempts(100, 2, 2)).isInstanceOf(RequestTimeoutException.class);
    }

    @Test
    void doesNotRetryWhenNodesAreSilent() {
        assertThatThrownBy(() -> attempts(1, 1, 2)).isInstanceOf(RequestTimeoutException.class);
        assertThatThrownBy(() -> attempts(1, 0, 0)).isInstanceOf(RequestTimeoutException.class);
    }

    private static int attempts(int failures, int received, int required) {
        AtomicInteger attempts = new AtomicInteger();
        return SessionCache.retryIfIndeterminate(() -> {
            if (attempts.incrementAndGet() <= failures) {
                throw new RequestTimeoutException("timeout", received, required, Effect.UNKNOWN);
            }
            return attempts.get();
        });
    }
}
