package io.murmur.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.client.AuthenticationException;
import io.murmur.client.Codec;
import io.murmur.client.InvalidRequestException;
import io.murmur.client.MurmurClient;
import io.murmur.client.MurmurException;
import io.murmur.client.MurmurException.Effect;
import io.murmur.client.UnauthorizedException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.assertj.core.api.Assertions;
import org.junit.jupiter.api.Test;

/** Tests which failed evictions are retried, and in which order. */
class FailedEvictionsTest {

    private final Queue<Runnable> retries = new ArrayDeque<>();
    private final List<Object> tried = new ArrayList<>();
    private final List<MurmurException> rejections = new ArrayList<>();

    @Test
    void failingKeysDoNotStarveOtherKeys() {
        MurmurException unreachable = failureOfAClosedClient();
        FailedEvictions evictions = new FailedEvictions(
                "cache",
                key -> {
                    tried.add(key);
                    if ((Integer) key < 6) {
                        throw unreachable;
                    }
                },
                () -> {},
                refused -> {},
                retries::add);
        for (int key = 0; key <= 6; key++) {
            evictions.add(key);
        }

        retries.remove().run();
        assertThat(tried).containsExactly(0, 1);
        for (int round = 0; round < 3; round++) {
            retries.remove().run();
        }

        assertThat(evictions.has(6)).isFalse();
        assertThat(evictions.has(0)).isTrue();
    }

    @Test
    void retriesAfterAuthenticationFailure() {
        FailedEvictions evictions = failingOnceWith(new AuthenticationException("rejected", Effect.NONE));
        evictions.add("key");

        retries.remove().run();
        assertThat(evictions.has("key")).isTrue();
        retries.remove().run();

        assertThat(evictions.has("key")).isFalse();
        assertThat(tried).containsExactly("key", "key");
        assertThat(rejections).isEmpty();
    }

    @Test
    void abandonsForbiddenEviction() {
        assertGivenUp(new UnauthorizedException("rejected", Effect.NONE, null));
    }

    @Test
    void abandonsInvalidEviction() {
        assertGivenUp(new InvalidRequestException("rejected", Effect.NONE));
    }

    private void assertGivenUp(MurmurException rejection) {
        FailedEvictions evictions = failingOnceWith(rejection);
        evictions.add("key");

        retries.remove().run();

        assertThat(evictions.has("key")).isFalse();
        assertThat(retries).isEmpty();
        assertThat(rejections).containsExactly(rejection);
    }

    private FailedEvictions failingOnceWith(MurmurException failure) {
        return new FailedEvictions(
                "cache",
                key -> {
                    tried.add(key);
                    if (tried.size() == 1) {
                        throw failure;
                    }
                },
                () -> {},
                rejections::add,
                retries::add);
    }

    private static MurmurException failureOfAClosedClient() {
        MurmurClient client =
                MurmurClient.builder().seed("127.0.0.1:1").connectInBackground().build();
        client.close();
        return Assertions.catchThrowableOfType(
                MurmurException.class,
                () -> client.cache("cache", Codec.string(), Codec.string()).get("key"));
    }
}
